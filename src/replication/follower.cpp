// SPDX-License-Identifier: Apache-2.0
// The follower role: validating and appending the primary's entries. See
// docs/internals/replication.md.
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

Status Core::check_append(const Message& message) const {
    auto before = message.previous;
    if ((before.seq.value == 0) != (before.epoch.value == 0))
        return Error{ErrorCode::kBadInput, "the append has an invalid previous position"};
    for (const auto& entry : message.entries) {
        if (entry.position.seq != next(before.seq) || entry.position.epoch < before.epoch)
            return Error{ErrorCode::kBadInput, "the append's entries are not contiguous"};
        before = entry.position;
    }
    if (before.epoch > message.epoch)
        return Error{ErrorCode::kBadInput,
                     "the append has entries of a later epoch than its sender"};
    if (message.fill_through.value != 0)
        return Error{ErrorCode::kBadInput, "the sender did not fill in the append's entries"};
    return {};
}

Status Core::handle_append(const Message& message) {
    QD_TRY(check_append(message));
    auto sender = message.epoch;
    if (mutant(Mutant::kEpochOfEntries) && !message.entries.empty())
        sender = message.entries.back().position.epoch;
    if (sender < hard_state_.epoch && !mutant(Mutant::kStaleAppendTaken)) {
        send_when_durable(make(MessageKind::kStale, message.from));
        return {};
    }
    if (primary_term_ && primary_term_->epoch == message.epoch)
        return Error{ErrorCode::kInternal,
                     "received an append from another primary of the same epoch"};
    learn_epoch(message.epoch);
    if (installing_) return {};
    if (has_divergent_log() && !mutant(Mutant::kDivergedAcceptsEntries)) {
        // The error gets this replica removed, so that no write waits for it. Its divergent log is
        // merged afterwards.
        messages_.push_back(make(MessageKind::kFailed, message.from));
        return {};
    }
    if (!message.history.empty()) maybe_request_rebuild(message);
    if (disk_failing_) {
        messages_.push_back(make(MessageKind::kFailed, message.from));
        // The primary's limit on uncommitted bytes also bounds what is buffered here.
        if (log_.memory_bytes() > config_.uncommitted_bytes_max) return {};
    }
    if (!log_.holds(message.previous) && !mutant(Mutant::kPreviousNotChecked)) {
        send_mismatch(message);
        return {};
    }
    if (message.previous.seq > log_.last().seq) {
        send_mismatch(message);
        return {};
    }
    append_received_entries(message);
    return {};
}

void Core::append_received_entries(const Message& message) {
    for (const auto& entry : message.entries) {
        if (entry.position.seq <= log_.last().seq) {
            if (log_.holds(entry.position) || mutant(Mutant::kConflictKept)) continue;
            if (entry.position.seq <= applied_floor()) {
                // Only a forced promotion can produce a log that lacks entries applied here.
                send_mismatch(message);
                return;
            }
            truncate_after(previous(entry.position.seq));
        }
        // Epochs can decrease only under the mutant that skips the check of the previous entry.
        if (entry.position.epoch < log_.last().epoch) return;
        latest_write_time_ = std::max(latest_write_time_, entry.time);
        log_.append(entry);
        ++changes_;
    }
    const auto end = OpSeq(message.previous.seq.value + message.entries.size());
    const auto covered = mutant(Mutant::kCommitUnbounded) ? log_.last().seq : end;
    commit_seq_ = std::max(commit_seq_, std::min(message.committed, covered));
    auto response = make(MessageKind::kAppended, message.from);
    response.match = mutant(Mutant::kAckNamesLogEnd) ? log_.last().seq : end;
    if (mutant(Mutant::kAckBeforeDurable)) {
        messages_.push_back(std::move(response));
    } else {
        send_when_durable(std::move(response));
    }
}

void Core::send_mismatch(const Message& message) {
    auto response = make(MessageKind::kMismatch, message.from);
    response.match = message.previous.seq;
    response.last = log_.last().seq;
    response.applied = applied_floor();
    response.history = log_.history().newest(config_.reported_epochs_max);
    send_when_durable(std::move(response));
}

}  // namespace qdrantd::replication
