// SPDX-License-Identifier: Apache-2.0
// Copies points of one shard key to another while both are written to (spec cluster.md §4.5), and
// lets the target take over once it has them all. The source's log says which points were touched;
// of those the state of now is copied, until nothing is left. For the last ones, writes in the
// target's place wait some round trips. A target that was active before keeps its own points: those
// that it lacks are added to it, and nobody waits.
// How to use: on the peer that the transfer comes from, run() on a thread of its own; again after
// an error, with the same object, which knows how far it was. Thread safety: run() by one thread;
// stage() by any. Ownership: borrows Parts. Errors: kCancelled once the transfer is not listed any
// more; others are worth another try. Source: docs/replication.md.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>
#include <qdrantd/cluster/replicas/migration/migration_base.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>

namespace qdrantd::cluster {

class PointMigration : private MigrationBase {
  public:
    struct Dependencies : MigrationBase::Dependencies {
        /// Calls back once the other peers that answer have applied the same.
        std::function<void(const consensus::MetaSnapshot&, Deadline, UniqueFunction<void()>)>
            when_applied_on_peers;
    };
    /// `shard`: the source.
    PointMigration(const Dependencies& parts, const GlobalShardId& shard, const meta::TransferKey& key)
        : MigrationBase(parts), deps_(parts), shard_(shard), key_(key) {}

    /// Until the transfer is over.
    Status run();
    /// `done` and `all` count points.
    [[nodiscard]] TransferStage stage() const { return *stage_.read(); }

  private:
    struct CurrentState;
    using Client = std::shared_ptr<collection::ShardClient>;

    [[nodiscard]] Result<CurrentState> current_state() const;
    Status fill();
    Status copy_all(const CurrentState& now);
    /// Returns how many points were touched.
    Result<std::size_t> follow(const CurrentState& now);
    /// Follows the source up to its current end. Returns how many points were touched.
    Result<std::size_t> catch_up();
    /// Starts over if the source replica has left the in-sync set since the points were read.
    Status check_source(const CurrentState& now);
    Status recopy_points(const CurrentState& now, const std::vector<model::PointId>& ids);
    Status put(const CurrentState& now, std::vector<model::Record> records);
    Status cut_over();
    Status copy_final_changes(std::uint64_t& closed_by);
    Status wait_for_stale_writes(std::uint64_t keys_version, std::uint64_t index, Deadline deadline);
    Status step(meta::ShardStage before, meta::ShardStage stage, std::uint64_t min_keys_version = 0);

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
