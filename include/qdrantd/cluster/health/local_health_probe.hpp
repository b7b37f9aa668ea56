// SPDX-License-Identifier: Apache-2.0
// Collects the diagnostics of this peer: its disk, its memory and its shards. It opens no shard.
// How to use: call run_check() periodically, on one thread.
// Thread safety: none.
// Ownership: borrows the Dependencies.
// Errors: a value that cannot be determined is omitted.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/health/peer_diagnostics.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>

namespace qdrantd::cluster {

/// Measures how long each resyncing replica has made no progress. Thread safety: none.
class StallDetector {
  public:
    /// Starts a check. Replicas that the previous check did not query are forgotten.
    void begin() { previous_ = std::exchange(current_, {}); }
    Duration of(const ShardAddress& shard, std::uint64_t progress, TimePoint now);

  private:
    struct LastProgress {
        std::uint64_t progress = 0;
        TimePoint since{};
    };
    using Name = std::tuple<std::uint64_t, std::uint64_t, ShardId>;
    std::map<Name, LastProgress> previous_, current_;  // of the previous check and of this one
};

class LocalHealthProbe {
  public:
    struct Dependencies {
        ClusterContext cluster;
        std::string storage_path;
        const CollectionRegistry* registry = nullptr;
        std::function<bool()> opened;  // whether the collections present at start-up are open
        std::optional<std::string> recovery_mode = {};
        const ResyncManager* resyncs = nullptr;     // null without replication
        const UnmergedTracker* unmerged = nullptr;  // likewise
    };
    explicit LocalHealthProbe(Dependencies dependencies) : deps_(std::move(dependencies)) {}

    /// Blocks on disk I/O.
    [[nodiscard]] PeerDiagnostics run_check();

  private:
    void check_unmerged_writes(PeerDiagnostics& diagnostics) const;
    void check_shard(const meta::CollectionRecord& record, const meta::ShardPlacement& placement,
                     collection::ShardReplica* replica, PeerDiagnostics& diagnostics);

    const Dependencies deps_;
    StallDetector stall_detector_;
};

}  // namespace qdrantd::cluster
