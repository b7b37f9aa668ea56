// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>

#include <algorithm>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Asked at once.
constexpr std::size_t kPendingProbesMax = 256;

}  // namespace

/// Not one that was dropped meanwhile, listens only, or is filled only when somebody asks for it.
bool StartupRecoveryMonitor::is_awaited(const GlobalShardId& shard) const {
    const auto set = deps_.set_of(shard);
    const auto* copy = set ? set->find(deps_.self) : nullptr;
    if (copy == nullptr) return false;
    switch (copy->state) {
        case replication::ReplicaState::kDropped:
        case replication::ReplicaState::kListener:
            return false;
        case replication::ReplicaState::kDead:
            return deps_.auto_recovery;
        default:
            return true;
    }
}

/// As it is shown to clients. That alone is not believed.
bool StartupRecoveryMonitor::is_active(const GlobalShardId& shard) const {
    const auto set = deps_.set_of(shard);
    const auto* copy = set ? set->find(deps_.self) : nullptr;
    return copy != nullptr && copy->state == replication::ReplicaState::kActive;
}

bool StartupRecoveryMonitor::can_recover(const GlobalShardId& shard) const {
    const auto set = deps_.set_of(shard);
    if (!set) return false;
    // A full replica recovers within moments if it lacks little, and otherwise not at all.
    if (!set->in_sync(deps_.self) && deps_.is_full(shard)) return false;
    return std::any_of(set->replicas.begin(), set->replicas.end(), [&](const auto& copy) {
        return copy.in_sync && copy.peer != deps_.self && !deps_.away(copy.peer) &&
               !deps_.is_corrupt(copy.peer, shard);
    });
}

void StartupRecoveryMonitor::look(Deadline deadline, UniqueFunction<void()> done) {
    std::erase_if(pending_, [&](const auto& shard) { return !is_awaited(shard); });
    const auto count = std::min(pending_.size(), kPendingProbesMax);
    auto gather =
        Gather<bool>::make(count, [self = shared_from_this(), count, done = std::move(done)](
                                      const Result<std::vector<bool>>& healthy) mutable {
            auto& pending = self->pending_;
            // Others come first at the next look.
            std::vector<GlobalShardId> asked(pending.begin(),
                                         pending.begin() + static_cast<std::ptrdiff_t>(count));
            pending.erase(pending.begin(), pending.begin() + static_cast<std::ptrdiff_t>(count));
            for (std::size_t i = 0; i < count; ++i) {
                if ((*healthy)[i]) {
                    self->unrecoverable_since_.reset();
                } else {
                    pending.push_back(asked[i]);
                }
            }
            done();
        });
    for (std::size_t i = 0; i < count; ++i) {
        const auto copy = is_active(pending_[i]) ? deps_.local_replica(pending_[i]) : nullptr;
        auto part = TimedReply<bool>::make(gather->part(i), deadline, false);
        if (!copy) {
            part(false);
            continue;
        }
        // Cheap to answer, and only once the copy can show that it has every acknowledged write.
        copy->sizes({.deadline = deadline, .stale_allowed = false},
                    [part = std::move(part)](const Result<model::StoredSizes>& sizes) mutable {
                        part(sizes.ok());
                    });
    }
}

/// Whether nobody was there for long enough who could fill one of them.
bool StartupRecoveryMonitor::is_unrecoverable() {
    // Then reads are answered from what is there, too.
    if (deps_.cut_off()) return true;
    const bool source = std::any_of(pending_.begin(), pending_.end(),
                                    [&](const auto& shard) { return can_recover(shard); });
    const auto now = SystemClock::instance().now();
    if (source) {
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
             "shards={} reason=\"nobody is there who could fill them\"", pending_.size());
    return true;
}

}  // namespace qdrantd::cluster
