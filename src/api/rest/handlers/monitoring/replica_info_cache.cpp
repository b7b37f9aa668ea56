// SPDX-License-Identifier: Apache-2.0
#include "api/rest/handlers/monitoring/replica_info_cache.hpp"

namespace qdrantd::rest {

namespace {

/// What takes less is asked anew each time.
constexpr Duration kQuick = std::chrono::milliseconds(50);
constexpr int kKeptFor = 20;

}  // namespace

void ReplicaInfoCache::ask(Deadline deadline, Reply<std::shared_ptr<const ReplicasByCollection>> reply) {
    const auto began = clock_.now();
    std::shared_ptr<const ReplicasByCollection> kept;
    {
        const std::lock_guard lock(mutex_);
        if (began >= until_) last_.reset();
        kept = last_;
    }
    if (kept) return reply(std::move(kept));
    fetch_all_replicas(collections_, false, deadline,
                      [self = shared_from_this(), began,
                       reply = std::move(reply)](Result<ReplicasByCollection> replicas) mutable {
                          if (!replicas.ok()) return reply(std::move(replicas).error());
                          auto found = std::make_shared<const ReplicasByCollection>(*std::move(replicas));
                          const auto now = self->clock_.now();
                          if (now - began >= kQuick) {
                              const std::lock_guard lock(self->mutex_);
                              self->last_ = found;
                              self->until_ = now + kKeptFor * (now - began);
                          }
                          reply(std::move(found));
                      });
}

}  // namespace qdrantd::rest
