// SPDX-License-Identifier: Apache-2.0
// Copies points from one shard key to another while both receive writes (`replicate_points`), and
// activates the target once it has them all; see docs/internals/replication.md. After a full scan,
// the source's log names the points that changed, and their current state is copied until none is
// left. Writes for the target are held for a few round trips during the final changes. A target
// that was already active keeps its own points, receives only those that it lacks, and holds no
// writes. How to use: on the transfer's source peer, call run() on a dedicated thread. After an
// error, call it again on the same object, which remembers its progress. Thread safety: run() on
// one thread; stage() on any. Ownership: borrows the Dependencies. Errors: kCancelled once the
// transfer is no longer listed; other errors are worth a retry.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/cluster/replicas/migration/migration_base.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>

namespace qdrantd::cluster {

class PointMigration : private MigrationBase {
  public:
    struct Dependencies : MigrationBase::Dependencies {
        /// Calls back once the reachable peers have applied the given metadata.
        std::function<void(const consensus::MetaSnapshot&, Deadline, UniqueFunction<void()>)>
            when_applied_on_peers;
    };
    /// `shard` is the source.
    PointMigration(const Dependencies& dependencies, const GlobalShardId& shard,
                   const meta::TransferKey& key)
        : MigrationBase(dependencies), deps_(dependencies), shard_(shard), key_(key) {}

    /// Runs until the transfer has finished.
    Status run();
    /// The progress, in which `done` and `all` count points.
    [[nodiscard]] TransferStage stage() const { return *stage_.read(); }

  private:
    struct CurrentState;
    using Client = std::shared_ptr<collection::ShardClient>;

    [[nodiscard]] Result<CurrentState> current_state() const;
    Status fill();
    Status copy_all(const CurrentState& current);
    /// Copies the points that the next part of the source's log changed, and returns their number.
    Result<std::size_t> follow(const CurrentState& current);
    /// Follows the source up to its current end. Returns the number of changed points.
    Result<std::size_t> catch_up();
    /// Starts over if the source replica has left the in-sync set since the points were read.
    Status check_source(const CurrentState& current);
    Status recopy_points(const CurrentState& current, const std::vector<model::PointId>& ids);
    Status put(const CurrentState& current, std::vector<model::Record> records);
    Status cut_over();
    Status copy_final_changes(std::uint64_t& fence_version);
    Status wait_for_stale_writes(std::uint64_t keys_version, std::uint64_t index,
                                 Deadline deadline);
    Status step(meta::ShardStage before, meta::ShardStage stage,
                std::uint64_t min_keys_version = 0);

    const Dependencies deps_;
    const GlobalShardId shard_;
    const meta::TransferKey key_;
    /// The target has every point as of this operation of the source, or of a later one.
    OpSeq covered_;
    bool copied_ = false;                   // the scan is complete; the rest comes from the log
    replication::Incarnation incarnation_;  // of the source replica when the scan began
    MigrationCatchUp catch_up_;
    Guarded<TransferStage> stage_;
};

}  // namespace qdrantd::cluster
