// SPDX-License-Identifier: Apache-2.0
// Counts the snapshot jobs of each collection, and admits one partial recovery per shard at a time.
// Thread safety: all methods. Ownership: borrows the registry; a Token borrows this object.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>

namespace qdrantd::cluster {

class SnapshotActivity {
  public:
    /// The activity lasts until its token is released.
    using Token = std::shared_ptr<const void>;

    explicit SnapshotActivity(const CollectionRegistry& registry) : registry_(registry) {}

    Token begin(const SnapshotScope& scope, std::uint64_t SnapshotCounts::*counter) {
        auto name = registry_.resolve(scope.collection);
        if (name.empty()) name = scope.collection;
        ++((*counts_.lock())[name].*counter);
        return {this, [this, name, counter](const void*) { --((*counts_.lock())[name].*counter); }};
    }
    /// Returns null if the shard already has a partial recovery. REQUIRES: `scope` is resolved.
    Token begin_partial_recovery(const SnapshotScope& scope) {
        const std::pair shard(scope.collection, *scope.shard);
        if (!partial_.lock()->insert(shard).second) return nullptr;
        return {this, [this, shard, counted = begin(scope, &SnapshotCounts::recovering)](
                          const void*) { partial_.lock()->erase(shard); }};
    }
    void count_created(const SnapshotScope& scope) {
        ++(*counts_.lock())[scope.collection].created;
    }

    std::map<std::string, SnapshotCounts> counts() {
        const auto table = registry_.table();
        const auto all = counts_.lock();
        std::erase_if(*all, [&](const auto& entry) {
            return entry.second.creating + entry.second.recovering == 0 &&
                   !table->collections.contains(entry.first);
        });
        auto named = *all;
        named.erase("");  // full snapshots
        return named;
    }

  private:
    const CollectionRegistry& registry_;
    Guarded<std::map<std::string, SnapshotCounts>> counts_;
    Guarded<std::set<std::pair<std::string, ShardId>>> partial_;
};

}  // namespace qdrantd::cluster
