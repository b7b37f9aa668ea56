// SPDX-License-Identifier: Apache-2.0
// Looks at this peer: its disk, its memory, and the shards here, none of which it opens. How to
// use: run_check() now and then, on one thread. Thread safety: none. Ownership: borrows what Parts
// names. Errors: what cannot be found out is left out.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/cluster/health/peer_diagnostics.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

/// For how long nothing has come for copies that are to be filled. Thread safety: none.
class StallDetector {
  public:
    /// Of a look: copies that the one before did not ask for are forgotten.
    void begin() { previous_ = std::exchange(current_, {}); }
    Duration of(const ShardAddress& shard, std::uint64_t has, TimePoint now);

  private:
    struct LastProgress {
        std::uint64_t has = 0;
        TimePoint since{};
    };
    using Name = std::tuple<std::uint64_t, std::uint64_t, ShardId>;
    std::map<Name, LastProgress> previous_, current_;  // at the last look, and at this one
};

class LocalHealthProbe {
  public:
    struct ResyncProgress {
        std::uint64_t bytes = 0;  // that have come
        std::string failure;      // of the last try; empty: it went well, or there was none
    };
    struct Dependencies {
        PeerId self;
        std::string storage_path;
        const CollectionRegistry* registry = nullptr;
        std::function<std::shared_ptr<const consensus::MetaSnapshot>()> published;
        std::function<bool()> opened;  // the collections of the start
        std::optional<std::string> recovery_mode = {};
        /// Of files on their way to a copy here; null: none ever are.
        std::function<ResyncProgress(const ShardAddress&)> filling = nullptr;
        const Clock* clock = &SystemClock::instance();
        /// A copy that is to be filled, and gets nothing for so long, is stuck.
        Duration stall_timeout = std::chrono::minutes(1);
        const UnmergedTracker* unmerged = nullptr;  // null on a single node
    };
    explicit LocalHealthProbe(Dependencies parts) : deps_(std::move(parts)) {}

    /// Blocks on the disk.
    [[nodiscard]] PeerDiagnostics run_check();

  private:
    void check_unmerged_writes(PeerDiagnostics& diagnostics) const;
    void check_shard(const meta::CollectionRecord& record, const meta::ShardPlacement& placement,
                       collection::ShardReplica* copy, PeerDiagnostics& diagnostics);

    const Dependencies deps_;
    StallDetector stall_detector_;
};

}  // namespace qdrantd::cluster
