// SPDX-License-Identifier: Apache-2.0
// Keeps what the shards here tell of their work, for each collection as long as it is here. How to
// use: give every collection its watch(); ClusterUsageService tells of it. Thread safety: all methods.
// Ownership: collections own their watches, the book knows them. Bounds: kSlowRequestsMax requests of each
// kind and kUnindexedFieldsMax fields of each collection.
#pragma once

#include <map>
#include <memory>
#include <string>

#include <qdrantd/cluster/services/usage_service.hpp>
#include <qdrantd/collection/usage_observer.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>

namespace qdrantd::cluster {

class UsageTracker {
  public:
    static constexpr std::size_t kSlowRequestsMax = 32;
    static constexpr std::size_t kUnindexedFieldsMax = 64;
    /// From this time on a request is worth a look.
    static constexpr Duration kSlowThreshold = std::chrono::milliseconds(50);

    /// `slow_query`: from this time on a filter without an index is one to be told.
    explicit UsageTracker(Duration slow_query, const Clock& clock = SystemClock::instance())
        : slow_query_(slow_query), clock_(clock) {}

    [[nodiscard]] std::shared_ptr<collection::UsageObserver> watch(const std::string& collection);

    [[nodiscard]] std::map<std::string, model::HardwareUsage> usage() const;
    /// The slowest first.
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
