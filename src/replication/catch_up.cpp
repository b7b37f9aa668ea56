// SPDX-License-Identifier: Apache-2.0
// Copies that the log does not reach: whole states, read at one position, and then the log.
#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

void Core::enter_transfer(PeerId peer, Progress& progress, bool rebuild) {
    const bool told = progress.state == ProgressState::kTransfer && progress.rebuild == rebuild &&
                      ticks_ - progress.resync_requested_tick < config_.transfer_request_ticks;
    progress.state = ProgressState::kTransfer;
    progress.rebuild = rebuild;
    progress.inflight.clear();
    if (told) return;
    progress.resync_requested_tick = ticks_;
    transfers_.push_back({peer, progress.incarnation, rebuild});
}

/// The primary believes that entries are applied here that its log does not hold.
void Core::maybe_request_rebuild(const Message& message) {
    // Its log may have grown since, by entries of its own epoch: what is here of that epoch came
    // from there.
    const auto end = std::max(message.previous.seq, log_.last().seq);
    const auto log_matches =
        last_common_seq(log_.history(), log_.last().seq, EpochHistory(message.history), end);
    if (!log_matches || *log_matches < applied_floor()) {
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
    return SnapshotPosition{primary_term_->epoch, {*epoch, applied_}, history.starts(), latest_write_time_};
}

void Core::unpin(PeerId target) {
    if (primary_term_) primary_term_->pins.erase(target);
}

Status Core::begin_install(const SnapshotPosition& mark) {
    const auto refuse = [](const char* why) { return Error{ErrorCode::kPreconditionFailed, why}; };
    const EpochHistory history(mark.history);
    if (history.epoch_at(mark.at.seq) != mark.at.epoch || mark.at.epoch > mark.primary_term ||
        (!history.starts().empty() && history.starts().front().first.value != 1))
        return Error{ErrorCode::kBadInput, "a state without a proper epoch history"};
    if (hard_state_.fenced) return refuse("this copy doubts");
    if (primary_term_) return refuse("this copy is the primary");
    if (has_divergent_log() && !mutant(Mutant::kDivergedAcceptsSnapshot))
        return refuse("this copy took writes alone that are not merged yet");
    if (mark.primary_term < hard_state_.epoch) return refuse("the state was read in an older epoch");
    if (!mutant(Mutant::kOldStateInstalled)) {
        if (self_in_sync() && !rebuild_) return refuse("this copy is in the set");
        // A primary's answers to what is logged here may be under way: never behind them.
        if (log_.holds(mark.at) && !rebuild_) return refuse("the log already covers the state");
        if (mark.at.seq <= applied_floor() && rebuild_ != mark.primary_term)
            return refuse("more than the state is applied");
    }
    // A mark that a crash brought back would be one of the new log.
    const bool marked = durable_hard_state_.divergence && !mutant(Mutant::kDivergedAcceptsSnapshot);
    if (write_inflight_ || inflight_apply_ || installing_ || marked)
        return Error{ErrorCode::kUnavailable, "the disk is busy with this copy"};
    dirty_ = true;
    learn_epoch(mark.primary_term);
    awaiting_sync_.clear();
    fail_reads();
    installing_ = mark;
    return {};
}

void Core::end_install(bool done) {
    QD_ASSERT(installing_);
    dirty_ = true;
    const auto mark = *std::exchange(installing_, std::nullopt);
    if (!done) return;
    log_.reset(mark.at, EpochHistory(mark.history));
    latest_write_time_ = std::max(latest_write_time_, mark.latest);
    applied_ = mark.at.seq;
    commit_seq_ = mark.at.seq;
    rebuild_.reset();
    learn_epoch(mark.at.epoch);
    // Changes of the old log need no write any more; the hard state still may.
    if (hard_state_ == durable_hard_state_) changes_written_ = changes_;
    maybe_become_primary();
}

}  // namespace qdrantd::replication
