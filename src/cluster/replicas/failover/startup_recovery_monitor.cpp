// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>

#include <algorithm>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>

namespace qdrantd::cluster {

namespace {

/// The number of concurrent probes.
constexpr std::size_t kPendingProbesMax = 256;

}  // namespace

/// False for a replica that was dropped, is a listener, or recovers only on request.
bool StartupRecoveryMonitor::is_awaited(const GlobalShardId& shard) const {
    const auto set = deps_.set_of(shard);
    const auto* replica = set ? set->find(deps_.self) : nullptr;
    if (replica == nullptr) return false;
    switch (replica->state) {
        case replication::ReplicaState::kDropped:
        case replication::ReplicaState::kListener:
            return false;
        case replication::ReplicaState::kDead:
            return deps_.auto_recovery;
        default:
            return true;
    }
}

/// The state that clients see, which alone does not prove that the replica is healthy.
bool StartupRecoveryMonitor::is_active(const GlobalShardId& shard) const {
    const auto set = deps_.set_of(shard);
    const auto* replica = set ? set->find(deps_.self) : nullptr;
    return replica != nullptr && replica->state == replication::ReplicaState::kActive;
}

bool StartupRecoveryMonitor::can_recover(const GlobalShardId& shard) const {
    const auto set = deps_.set_of(shard);
    if (!set) return false;
    // A full replica recovers within moments if it lacks little, and otherwise not at all.
    if (!set->in_sync(deps_.self) && deps_.is_full(shard)) return false;
    return std::any_of(set->replicas.begin(), set->replicas.end(), [&](const auto& replica) {
        return replica.in_sync && replica.peer != deps_.self &&
               !deps_.is_unreachable(replica.peer) && !deps_.is_corrupt(replica.peer, shard);
    });
}

void StartupRecoveryMonitor::probe(Deadline deadline, UniqueFunction<void()> done) {
    std::erase_if(pending_, [&](const auto& shard) { return !is_awaited(shard); });
    const auto count = std::min(pending_.size(), kPendingProbesMax);
    auto gather =
        Gather<bool>::make(count, [self = shared_from_this(), count, done = std::move(done)](
                                      const Result<std::vector<bool>>& healthy) mutable {
            auto& pending = self->pending_;
            // Rotate, so that the next call probes other replicas first.
            std::vector<GlobalShardId> probed(pending.begin(),
                                              pending.begin() + static_cast<std::ptrdiff_t>(count));
            pending.erase(pending.begin(), pending.begin() + static_cast<std::ptrdiff_t>(count));
            for (std::size_t i = 0; i < count; ++i) {
                if ((*healthy)[i]) {
                    self->unrecoverable_since_.reset();
                } else {
                    pending.push_back(probed[i]);
                }
            }
            done();
        });
    for (std::size_t i = 0; i < count; ++i) {
        const auto replica = is_active(pending_[i]) ? deps_.local_replica(pending_[i]) : nullptr;
        auto part = TimedReply<bool>::make(gather->part(i), deadline, false);
        if (!replica) {
            part(false);
            continue;
        }
        // This read is cheap, and succeeds only if the replica has every acknowledged write.
        replica->sizes({.deadline = deadline, .stale_allowed = false},
                       [part = std::move(part)](const Result<model::StoredSizes>& sizes) mutable {
                           part(sizes.ok());
                       });
    }
}

/// Whether the pending replicas have been without a source to recover from for long enough.
bool StartupRecoveryMonitor::is_unrecoverable() {
    // A partitioned peer serves stale reads, so there is nothing to wait for.
    if (deps_.is_partitioned()) return true;
    const bool has_source = std::any_of(pending_.begin(), pending_.end(),
                                        [&](const auto& shard) { return can_recover(shard); });
    const auto now = SystemClock::instance().now();
    if (has_source) {
        unrecoverable_since_.reset();
    } else if (!unrecoverable_since_) {
        unrecoverable_since_ = now;
    }
    return unrecoverable_since_ && now - *unrecoverable_since_ >= deps_.give_up_after;
}

bool StartupRecoveryMonitor::is_complete() {
    if (pending_.empty()) return true;
    if (!is_unrecoverable()) return false;
    log_warn("cluster", "ready_without_copies",
             "peer={} shards={} reason=\"no reachable replica can resync them\"", deps_.self.value,
             pending_.size());
    return true;
}

}  // namespace qdrantd::cluster
