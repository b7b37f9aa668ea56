// SPDX-License-Identifier: Apache-2.0
// Whether a copy has anything to do but to say that it is there (docs/replication.md, over a
// shard's disk).
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

namespace {

/// To signs of life that carried the last confirmed mark: one may have been on its way before that.
constexpr std::uint32_t kAnswersToRest = 2;

}  // namespace

bool Core::is_quiescent() const {
    const bool settled = applied_ == log_.last().seq && !inflight_apply_ && !write_inflight_ &&
                         changes_ == changes_written_ && awaiting_sync_.empty() && !disk_failing_;
    const bool usual = !hard_state_.fenced && !hard_state_.divergence && !degraded_ && !installing_ && !rebuild_;
    if (!settled || !usual || wants_commit_updates()) return false;
    return !primary_term_ || primary_is_quiescent();
}

bool Core::primary_is_quiescent() const {
    const bool nobody_waits = primary_term_->waiters.all().empty() && primary_term_->waiting.empty() &&
                              primary_term_->pending.empty() && primary_term_->pins.empty() &&
                              !primary_term_->transfer_leadership && !keeps_adopted_log();
    const bool waits_for_lease = std::any_of(lease_waits_.begin(), lease_waits_.end(),
                                    [&](const LeaseWait& fence) { return ticks_ < fence.until; });
    if (!nobody_waits || waits_for_lease || primary_term_->exposed != log_.last().seq) return false;
    return std::all_of(primary_term_->replicas.begin(), primary_term_->replicas.end(), [&](const auto& one) {
        const auto& [peer, progress] = one;
        const auto state = set_.find(peer)->state;
        if (state == ReplicaState::kDead || state == ReplicaState::kDropped) return true;
        return progress.match == log_.last().seq && !progress.commit_update_due &&
               progress.caught_up_responses >= kAnswersToRest && is_responsive(progress);
    });
}

/// It answered lately, or, where signs of life are seldom, the last one.
bool Core::is_responsive(const Progress& progress) const {
    return ticks_ - progress.last_response_tick < 3UL * config_.heartbeat_ticks ||
           progress.last_response_tick >= primary_term_->heartbeat;
}

}  // namespace qdrantd::replication
