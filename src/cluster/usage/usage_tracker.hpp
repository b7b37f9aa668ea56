// SPDX-License-Identifier: Apache-2.0
// Records the usage that local shards report, for as long as their collection exists on this peer.
// It keeps at most kSlowRequestsMax requests of each kind and kUnindexedFieldsMax fields per
// collection.
// How to use: give each collection the observer from observer_for(). ClusterUsageService reports
// the results.
// Thread safety: all methods.
// Ownership: collections own their observers; the tracker holds weak references.
#pragma once

#include <map>
#include <memory>
#include <string>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/services/usage_service.hpp>
#include <qdrantd/collection/usage_observer.hpp>

namespace qdrantd::cluster {

class UsageTracker {
  public:
    static constexpr std::size_t kSlowRequestsMax = 32;
    static constexpr std::size_t kUnindexedFieldsMax = 64;
    /// Requests that take at least this long are recorded.
    static constexpr Duration kSlowThreshold = std::chrono::milliseconds(50);

    /// A request that takes at least `slow_query` reports the unindexed fields of its filter.
    explicit UsageTracker(Duration slow_query, const Clock& clock = SystemClock::instance())
        : slow_query_(slow_query), clock_(clock) {}

    [[nodiscard]] std::shared_ptr<collection::UsageObserver> observer_for(
        const std::string& collection);

    [[nodiscard]] std::map<std::string, model::HardwareUsage> usage() const;
    /// Returns the slowest request first.
    [[nodiscard]] std::vector<SlowRequest> slow_requests() const;
    [[nodiscard]] std::vector<UnindexedField> unindexed_fields() const;
    void clear_unindexed_fields();

  private:
    class CollectionObserver;
    [[nodiscard]] std::vector<std::shared_ptr<CollectionObserver>> observers() const;

    const Duration slow_query_;
    const Clock& clock_;
    Guarded<std::map<std::string, std::weak_ptr<CollectionObserver>>> observers_;  // by collection
};

}  // namespace qdrantd::cluster
