// SPDX-License-Identifier: Apache-2.0
// How a copy follows the primary's log (docs/replication.md, writing).
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

Status Core::check_append(const Message& message) const {
    auto before = message.previous;
    if ((before.seq.value == 0) != (before.epoch.value == 0))
        return Error{ErrorCode::kBadInput, "an append without a proper previous entry"};
    for (const auto& entry : message.entries) {
        if (entry.position.seq != next(before.seq) || entry.position.epoch < before.epoch)
            return Error{ErrorCode::kBadInput, "entries that do not follow each other"};
        before = entry.position;
    }
    if (before.epoch > message.epoch)
        return Error{ErrorCode::kBadInput, "entries of a later epoch than their sender's"};
    if (message.fill_through.value != 0)
        return Error{ErrorCode::kBadInput, "an append that was not filled"};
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
        return Error{ErrorCode::kInternal, "another primary of the same epoch"};
    learn_epoch(message.epoch);
    if (installing_) return {};
    if (has_divergent_log() && !mutant(Mutant::kDivergedAcceptsEntries)) {
        // It is removed for it, so that nobody waits, and then has its branch merged.
        messages_.push_back(make(MessageKind::kFailed, message.from));
        return {};
    }
    if (!message.history.empty()) maybe_request_rebuild(message);
    if (disk_failing_) {
        messages_.push_back(make(MessageKind::kFailed, message.from));
        // The limit of what a primary may have under way also bounds what is kept here.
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
                // Only a forced promotion makes a line without what is applied here.
                send_mismatch(message);
                return;
            }
            truncate_after(previous(entry.position.seq));
        }
        // Without the check of the previous entry (a planted bug) epochs might even fall.
        if (entry.position.epoch < log_.last().epoch) return;
        latest_write_time_ = std::max(latest_write_time_, entry.time);
        log_.append(entry);
        ++changes_;
    }
    const auto end = OpSeq(message.previous.seq.value + message.entries.size());
    const auto covered = mutant(Mutant::kCommitUnbounded) ? log_.last().seq : end;
    commit_seq_ = std::max(commit_seq_, std::min(message.committed, covered));
    auto answer = make(MessageKind::kAppended, message.from);
    answer.match = mutant(Mutant::kAckNamesLogEnd) ? log_.last().seq : end;
    if (mutant(Mutant::kAckBeforeDurable)) {
        messages_.push_back(std::move(answer));
    } else {
        send_when_durable(std::move(answer));
    }
}

void Core::send_mismatch(const Message& message) {
    auto answer = make(MessageKind::kMismatch, message.from);
    answer.match = message.previous.seq;
    answer.last = log_.last().seq;
    answer.applied = applied_floor();
    answer.history = log_.history().newest(config_.reported_epochs_max);
    send_when_durable(std::move(answer));
}

}  // namespace qdrantd::replication
