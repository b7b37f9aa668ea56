// SPDX-License-Identifier: Apache-2.0
// Catch-up for replicas that the log no longer reaches: a snapshot, followed by the log after it.
#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

void Core::enter_transfer(PeerId peer, Progress& progress, bool rebuild) {
    const bool recently_requested =
        progress.state == ProgressState::kTransfer && progress.rebuild == rebuild &&
        ticks_ - progress.resync_requested_tick < config_.transfer_request_ticks;
    progress.state = ProgressState::kTransfer;
    progress.rebuild = rebuild;
    progress.inflight.clear();
    if (recently_requested) return;
    progress.resync_requested_tick = ticks_;
    transfers_.push_back({peer, progress.incarnation, rebuild});
}

/// Checks the primary's claim that this replica has applied entries that the primary's log lacks.
void Core::maybe_request_rebuild(const Message& message) {
    // The primary's log may have grown since it sent the message, but only by entries of its own
    // epoch, and any local entries of that epoch came from it.
    const auto end = std::max(message.previous.seq, log_.last().seq);
    const auto common_seq =
        last_common_seq(log_.history(), log_.last().seq, EpochHistory(message.history), end);
    if (!common_seq || *common_seq < applied_floor()) {
        rebuild_ = message.epoch;
    } else {
        rebuild_.reset();
    }
}

std::optional<SnapshotPosition> Core::pin(PeerId target) {
    if (!primary_term_ || inflight_apply_ || apply_with_write_through_) return std::nullopt;
    const auto epoch = log_.history().epoch_at(applied_);
    QD_ASSERT(epoch.has_value());
    auto history = log_.history();
    history.truncate_after(applied_);
    primary_term_->pins[target] = applied_;
    return SnapshotPosition{
        primary_term_->epoch, {*epoch, applied_}, history.starts(), latest_write_time_};
}

void Core::unpin(PeerId target) {
    if (primary_term_) primary_term_->pins.erase(target);
}

Status Core::begin_install(const SnapshotPosition& position) {
    const auto reject = [](const char* reason) {
        return Error{ErrorCode::kPreconditionFailed, reason};
    };
    const EpochHistory history(position.history);
    if (history.epoch_at(position.at.seq) != position.at.epoch ||
        position.at.epoch > position.primary_term ||
        (!history.starts().empty() && history.starts().front().first.value != 1))
        return Error{ErrorCode::kBadInput, "the snapshot has an invalid epoch history"};
    if (hard_state_.fenced) return reject("this replica is fenced");
    if (primary_term_) return reject("this replica is the primary");
    if (has_divergent_log() && !mutant(Mutant::kDivergedAcceptsSnapshot))
        return reject("this replica has unmerged writes accepted without quorum");
    if (position.primary_term < hard_state_.epoch)
        return reject("the snapshot was taken in an older epoch");
    if (!mutant(Mutant::kOldStateInstalled)) {
        if (self_in_sync() && !rebuild_) return reject("this replica is already in sync");
        // Acknowledgements of local entries may be in flight, so the log must never move back.
        if (log_.holds(position.at) && !rebuild_)
            return reject("the log already covers the snapshot");
        if (position.at.seq <= applied_floor() && rebuild_ != position.primary_term)
            return reject("the applied state is newer than the snapshot");
    }
    // If a crash restored the old divergence marker, it would wrongly refer to the new log.
    const bool has_marker =
        durable_hard_state_.divergence && !mutant(Mutant::kDivergedAcceptsSnapshot);
    if (write_inflight_ || inflight_apply_ || installing_ || has_marker)
        return Error{ErrorCode::kUnavailable, "this replica has a disk write in progress"};
    dirty_ = true;
    learn_epoch(position.primary_term);
    awaiting_sync_.clear();
    fail_reads();
    installing_ = position;
    return {};
}

void Core::end_install(bool done) {
    QD_ASSERT(installing_);
    dirty_ = true;
    const auto position = *std::exchange(installing_, std::nullopt);
    if (!done) return;
    log_.reset(position.at, EpochHistory(position.history));
    latest_write_time_ = std::max(latest_write_time_, position.latest);
    applied_ = position.at.seq;
    commit_seq_ = position.at.seq;
    rebuild_.reset();
    learn_epoch(position.at.epoch);
    // Changes to the old log no longer need writing, but the hard state still may.
    if (hard_state_ == durable_hard_state_) changes_written_ = changes_;
    maybe_become_primary();
}

}  // namespace qdrantd::replication
