// SPDX-License-Identifier: Apache-2.0
// Caches the replica statistics that GET /metrics collects from every local shard. If collecting
// them is slow, the result is reused for 20 times as long as the collection took.
// Thread safety: all methods are thread-safe.
// Ownership: borrows the service, which must outlive it. A pending request keeps the cache alive.
#pragma once

#include <memory>
#include <mutex>

#include <qdrantd/base/clock.hpp>

#include "api/rest/handlers/monitoring/replica_info.hpp"

namespace qdrantd::rest {

class ReplicaInfoCache : public std::enable_shared_from_this<ReplicaInfoCache> {
  public:
    explicit ReplicaInfoCache(cluster::CollectionService& collections,
                              const Clock& clock = SystemClock::instance())
        : collections_(collections), clock_(clock) {}

    void get(Deadline deadline, Reply<std::shared_ptr<const ReplicasByCollection>> reply);

  private:
    cluster::CollectionService& collections_;
    const Clock& clock_;
    std::mutex mutex_;                                    // guards what follows
    std::shared_ptr<const ReplicasByCollection> cached_;  // null: nothing is cached
    TimePoint expires_at_{};
};

}  // namespace qdrantd::rest
