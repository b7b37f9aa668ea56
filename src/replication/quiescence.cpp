// SPDX-License-Identifier: Apache-2.0
// Decides whether a replica is idle except for heartbeats. See docs/internals/replication.md.
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

namespace {

/// Two responses are needed, because the first may predate the heartbeat with the latest commit
/// index.
constexpr std::uint32_t kResponsesToQuiesce = 2;

}  // namespace

bool Core::is_quiescent() const {
    const bool drained = applied_ == log_.last().seq && !inflight_apply_ && !write_inflight_ &&
                         changes_ == changes_written_ && awaiting_sync_.empty() && !disk_failing_;
    const bool normal =
        !hard_state_.fenced && !hard_state_.divergence && !degraded_ && !installing_ && !rebuild_;
    if (!drained || !normal || wants_commit_updates()) return false;
    return !primary_term_ || primary_is_quiescent();
}

bool Core::primary_is_quiescent() const {
    const bool idle = primary_term_->waiters.all().empty() && primary_term_->waiting.empty() &&
                      primary_term_->pending.empty() && primary_term_->pins.empty() &&
                      !primary_term_->leadership_transfer && !keeps_adopted_log();
    const bool waits_for_lease =
        std::any_of(lease_waits_.begin(), lease_waits_.end(),
                    [&](const LeaseWait& lease_wait) { return ticks_ < lease_wait.until; });
    if (!idle || waits_for_lease || primary_term_->exposed != log_.last().seq) return false;
    return std::all_of(
        primary_term_->replicas.begin(), primary_term_->replicas.end(), [&](const auto& item) {
            const auto& [peer, progress] = item;
            const auto state = set_.find(peer)->state;
            if (state == ReplicaState::kDead || state == ReplicaState::kDropped) return true;
            return progress.match == log_.last().seq && !progress.commit_update_due &&
                   progress.caught_up_responses >= kResponsesToQuiesce && is_responsive(progress);
        });
}

/// A replica is responsive if it responded recently or, when heartbeats are rare, to the last one.
bool Core::is_responsive(const Progress& progress) const {
    return ticks_ - progress.last_response_tick < 3UL * config_.heartbeat_ticks ||
           progress.last_response_tick >= primary_term_->heartbeat;
}

}  // namespace qdrantd::replication
