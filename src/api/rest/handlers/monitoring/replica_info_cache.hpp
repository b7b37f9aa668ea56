// SPDX-License-Identifier: Apache-2.0
// What GET /metrics asks every shard here. Where that takes long it is not done for each reader:
// the answer is kept for twenty times as long as it took. Thread safety: all methods. Ownership:
// borrows the service, which must outlive it; answers on their way hold it by themselves.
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

    void ask(Deadline deadline, Reply<std::shared_ptr<const ReplicasByCollection>> reply);

  private:
    cluster::CollectionService& collections_;
    const Clock& clock_;
    std::mutex mutex_;                         // guards what follows
    std::shared_ptr<const ReplicasByCollection> last_;  // null: none is kept
    TimePoint until_{};
};

}  // namespace qdrantd::rest
