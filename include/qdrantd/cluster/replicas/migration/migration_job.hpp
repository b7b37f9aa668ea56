// SPDX-License-Identifier: Apache-2.0
// Drives one operation in the metadata that moves points, from whatever stage it is in, with a
// PointMigration. This base class connects that migration to the shards and peers of a collection.
// How to use: call run() on a thread that may block. After an error, call it again on the same
// object, which remembers its progress.
// Thread safety: run() on one thread; progress() on any.
// Ownership: borrows the Dependencies and the stop flag.
// Errors: kCancelled once there is nothing left to do on this peer; other errors are worth a retry.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>
#include <qdrantd/cluster/replicas/migration/point_migration.hpp>
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class MigrationJob : protected MigrationContext {
  public:
    struct Dependencies {
        PeerId self;
        consensus::Consensus* consensus = nullptr;
        const CollectionRegistry* registry = nullptr;
        PeerCalls* calls = nullptr;
        UnmergedTracker* unmerged = nullptr;
        ReplicaControlLoop* control_loop = nullptr;
        /// Replies once the collection's local shards are reconciled with metadata entry `index`.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline, Reply<bool>)>
            when_reconciled;
        /// Calls back once the reachable peers have applied the given metadata.
        std::function<void(const consensus::MetaSnapshot&, Deadline, UniqueFunction<void()>)>
            when_applied_on_peers;
    };

    virtual Status run() = 0;
    [[nodiscard]] virtual std::optional<TransferStage> progress() const { return std::nullopt; }

  protected:
    static constexpr Duration kProposalTimeout = std::chrono::seconds(10);

    /// The collection according to one version of the metadata.
    struct State {
        std::shared_ptr<const consensus::MetaSnapshot> published;
        meta::CollectionPtr record;
        CollectionRegistry::CollectionPtr collection;
    };

    MigrationJob(const Dependencies& dependencies, const std::atomic<bool>& stopping,
                 std::string name, const meta::CollectionRecord& record)
        : deps_(dependencies),
          name_(std::move(name)),
          uid_(record.uid),
          incarnation_(record.incarnation),
          stopping_(stopping) {}

    /// Whether the metadata still lists the operation, and this peer is to drive it.
    [[nodiscard]] virtual bool is_responsible(const meta::CollectionRecord& record) const = 0;
    /// Fails with kCancelled unless is_responsible().
    [[nodiscard]] Result<State> current_state() const;
    /// Fails if the change is void, because another change of the stage came first.
    Status propose(meta::Change change) const;

    [[nodiscard]] std::string collection_name() const override { return name_; }
    [[nodiscard]] Status check_cancelled() const override;
    [[nodiscard]] Result<Client> client_of(ShardId shard) const override;
    [[nodiscard]] bool defers_points() const override;
    [[nodiscard]] Status check_merged() const override;
    [[nodiscard]] Result<bool> stale_writes_drained(ShardId shard) const override;

    const Dependencies& deps_;
    const std::string name_;
    const std::uint64_t uid_;
    const std::uint64_t incarnation_;
    /// The routing version of the last fence. A primary that has applied the fence rejects writes
    /// with an older version, and so does every later primary.
    std::uint64_t fence_version_ = 0;

  private:
    const std::atomic<bool>& stopping_;
};

/// The points that the local replica's operations after `seq` changed. Blocks on disk I/O.
Result<shard::ChangedPoints> changes_of_local_replica(
    const MigrationJob::Dependencies& dependencies, const GlobalShardId& shard, OpSeq seq);

/// Copies points from one shard key to another (`replicate_points`) on the transfer's source peer,
/// and activates the target once it has them all; see decision 0014.
std::shared_ptr<MigrationJob> make_shard_key_job(const MigrationJob::Dependencies& dependencies,
                                                 const std::atomic<bool>& stopping,
                                                 const std::string& name,
                                                 const meta::CollectionRecord& record,
                                                 const meta::Transfer& transfer);

/// Drives the collection's resharding (meta/resharding.hpp) on the Raft leader; see decision 0027.
std::shared_ptr<MigrationJob> make_resharding_job(const MigrationJob::Dependencies& dependencies,
                                                  const std::atomic<bool>& stopping,
                                                  const std::string& name,
                                                  const meta::CollectionRecord& record);

}  // namespace qdrantd::cluster
