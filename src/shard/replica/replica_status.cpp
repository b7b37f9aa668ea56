// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replica_status.hpp"

namespace qdrantd::shard {

namespace {

/// A strand without a step for this long is stalled. Steps come with every tick, or every two
/// seconds while the replica is quiescent.
constexpr Duration kStallTimeout = std::chrono::seconds(5);

}  // namespace

void PublishedReplicaStatus::update(const replication::Replica& replica, bool disk_low,
                                    std::optional<DegradedStatus> degraded) {
    ReplicaStatus status{replica.report(), degraded, replica.divergence(), {}};
    status.report->full = disk_low;
    std::vector<OpSeq> starts;
    const std::lock_guard lock(mutex_);
    updated_at_ = SystemClock::instance().now();
    is_primary_ = replica.role() == replication::Role::kPrimary;
    for (const auto& [peer, match, last] : replica.catching_up_replicas()) {
        auto since = updated_at_;
        auto start = match;
        for (std::size_t i = 0; i < catch_up_starts_.size(); ++i) {
            if (status_.catching_up[i].peer != peer || catch_up_starts_[i] > match) continue;
            since = status_.catching_up[i].since;
            start = catch_up_starts_[i];
        }
        status.catching_up.push_back(
            {peer, since, match.value - start.value, last.value - start.value});
        starts.push_back(start);
    }
    status_ = std::move(status);
    catch_up_starts_ = std::move(starts);
}

void PublishedReplicaStatus::clear() {
    const std::lock_guard lock(mutex_);
    status_ = {};
    catch_up_starts_.clear();
}

ReplicaStatus PublishedReplicaStatus::get() const {
    const auto now = SystemClock::instance().now();
    const std::lock_guard lock(mutex_);
    auto status = status_;
    if (status.report && is_primary_ && now - updated_at_ >= kStallTimeout)
        status.report->resigning = true;
    return status;
}

}  // namespace qdrantd::shard
