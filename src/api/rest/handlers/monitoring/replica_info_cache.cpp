// SPDX-License-Identifier: Apache-2.0
#include "api/rest/handlers/monitoring/replica_info_cache.hpp"

namespace qdrantd::rest {

namespace {

/// A result that is collected faster than this is not cached.
constexpr Duration kCacheThreshold = std::chrono::milliseconds(50);
constexpr int kCacheTimeFactor = 20;

}  // namespace

void ReplicaInfoCache::get(Deadline deadline,
                           Reply<std::shared_ptr<const ReplicasByCollection>> reply) {
    const auto start = clock_.now();
    std::shared_ptr<const ReplicasByCollection> cached;
    {
        const std::lock_guard lock(mutex_);
        if (start >= expires_at_) cached_.reset();
        cached = cached_;
    }
    if (cached) return reply(std::move(cached));
    fetch_all_replicas(collections_, false, deadline,
                       [self = shared_from_this(), start,
                        reply = std::move(reply)](Result<ReplicasByCollection> replicas) mutable {
                           if (!replicas.ok()) return reply(std::move(replicas).error());
                           auto fetched =
                               std::make_shared<const ReplicasByCollection>(*std::move(replicas));
                           const auto now = self->clock_.now();
                           if (now - start >= kCacheThreshold) {
                               const std::lock_guard lock(self->mutex_);
                               self->cached_ = fetched;
                               self->expires_at_ = now + kCacheTimeFactor * (now - start);
                           }
                           reply(std::move(fetched));
                       });
}

}  // namespace qdrantd::rest
