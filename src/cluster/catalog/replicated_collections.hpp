// SPDX-License-Identifier: Apache-2.0
// Implements CollectionService on the replicated metadata, both standalone and in a cluster. A
// change is validated and proposed. The reply follows once the change is applied, the local shards
// match it, and the reachable peers have applied it too.
// Thread safety: all methods.
// Ownership: borrows the dependencies until the control executor has stopped.
// Errors: the state machine decides identically on every peer. The wait for shards and peers does
// not fail a committed change, except for a creation whose local shards cannot be created.
#pragma once

#include <atomic>
#include <memory>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/node.hpp>
#include <qdrantd/cluster/routing/metadata_fence.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/consensus/change_barrier.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/catalog/control_strand.hpp"
#include "cluster/catalog/peer_catch_up.hpp"
#include "cluster/catalog/reconciler.hpp"
#include "cluster/sharding/collection_cluster.hpp"

namespace qdrantd::cluster {

class ReplicatedCollections final : public CollectionService {
  public:
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        Reconciler* reconciler = nullptr;
        const CollectionRegistry* registry = nullptr;
        Executor* control = nullptr;  // runs validation and proposals; may block on disk I/O
        Executor* searchers = nullptr;
        consensus::Transport* transport = nullptr;  // null in standalone mode
        CollectionDefaults defaults;
        std::uint32_t max_collections = 0;  // 0: no limit
        bool transfers_enabled = false;     // shards can be replicated and moved on request
        meta::TransferMethod default_method = meta::TransferMethod::kSnapshot;
        std::function<std::optional<TransferStage>(const GlobalShardId&, PeerId to)> stage_of =
            nullptr;
        std::shared_ptr<const collection::OpenShardCache> open_shards = nullptr;  // null: no limit
        std::function<std::optional<TransferStage>(const GlobalShardId&, ShardId to)>
            points_stage_of = nullptr;
        PeerCalls* calls = nullptr;
        /// Returns the last anti-entropy check of the local replica. Null without replication.
        std::function<std::optional<ScrubResult>(const GlobalShardId&)> scrub_result_of = nullptr;
        ReplicaReportCollector* reports = nullptr;
        bool resharding_enabled = true;
        std::function<std::uint64_t(std::uint64_t uid)> failed_transfers_of = nullptr;
        /// Returns the health findings of a collection, most severe first. May be null.
        std::function<std::vector<Finding>(const std::string& name)> findings_of = nullptr;
        /// Returns further warnings for the collection with the given uid. May be null.
        std::function<std::vector<std::string>(std::uint64_t)> warnings_of = nullptr;
        /// Checked before an index or a named vector is created. If null, there is no limit.
        std::shared_ptr<shard::ResourceQuota> growth = nullptr;
        /// Both are null on a standalone server.
        MetadataFence* fence = nullptr;
        PeerCatchUp::LeaseRemaining lease_remaining = nullptr;
    };
    explicit ReplicatedCollections(const Dependencies& deps);

    void create(std::string name, model::CreateCollection request, Deadline deadline,
                Reply<bool> reply) override;
    void patch(std::string name, model::CollectionPatch patch, Deadline deadline,
               Reply<bool> reply) override;
    void remove(std::string name, Deadline deadline, Reply<bool> reply) override;
    void get(std::string name, Reply<CollectionInfo> reply) override;
    void list(Reply<std::vector<std::string>> reply) override;
    void exists(std::string name, Reply<bool> reply) override;
    void update_aliases(std::vector<AliasAction> actions, Deadline deadline,
                        Reply<bool> reply) override;
    void list_aliases(Reply<std::vector<AliasInfo>> reply) override;
    void list_collection_aliases(std::string collection,
                                 Reply<std::vector<AliasInfo>> reply) override;
    void create_field_index(std::string collection, model::JsonPath path, model::FieldSchema schema,
                            bool wait, Deadline deadline,
                            Reply<model::UpdateResult> reply) override;
    void delete_field_index(std::string collection, model::JsonPath path, bool wait,
                            Deadline deadline, Reply<model::UpdateResult> reply) override;
    void create_vector(std::string collection, std::string name, model::NewVector vector, bool wait,
                       Deadline deadline, Reply<model::UpdateResult> reply) override;
    void delete_vector(std::string collection, std::string name, bool wait, Deadline deadline,
                       Reply<model::UpdateResult> reply) override;
    void cluster_info(std::string name, bool digests, Deadline deadline,
                      Reply<CollectionClusterInfo> reply) override {
        if (!digests) return shards_.info(name, deadline, std::move(reply));
        shards_.info(name, deadline, shards_.with_digests(name, deadline, std::move(reply)));
    }
    void cluster_info_from_all_peers(std::string name, Deadline deadline,
                                     Reply<CollectionClusterInfo> reply) override {
        shards_.info_from_all_peers(name, deadline, std::move(reply));
    }
    /// Handles the RPC that cluster_info_from_all_peers() sends to other peers.
    void handle_replica_stats(const std::string& body, Deadline deadline,
                              Reply<std::string> reply) const {
        const auto incarnation = decode_collection_incarnation(body);
        if (!incarnation.ok()) return reply(incarnation.error());
        shards_.report_local_replicas(
            *incarnation, deadline,
            [reply = std::move(reply)](const Result<ReplicaStatsReport>& report) mutable {
                if (!report.ok()) return reply(report.error());
                reply(encode(*report));
            });
    }
    void change_cluster(std::string name, CollectionClusterOperation operation, Deadline deadline,
                        Reply<bool> reply) override;
    void shard_keys(std::string name,
                    Reply<std::optional<std::vector<model::ShardKey>>> reply) override {
        read_metadata([this, name, reply = std::move(reply)]() mutable {
            shards_.keys(name, std::move(reply));
        });
    }
    void shard_optimizations(std::string name, Deadline deadline,
                             Reply<std::vector<ShardOptimizationInfo>> reply) override;
    void memory(std::string name, Deadline deadline, Reply<model::MemoryReport> reply) override;
    [[nodiscard]] bool ready() const override { return deps_.reconciler->ready(); }

  private:
    using MetaSnapshotPtr = std::shared_ptr<const consensus::MetaSnapshot>;

    [[nodiscard]] Result<meta::CreateCollection> plan(const std::string& name,
                                                      const model::CreateCollection& request) const;
    [[nodiscard]] Status check_open_shard_capacity(
        const std::vector<meta::ShardPlacement>& shards) const;
    void propose_creation(const std::string& name, const model::CreateCollection& request,
                          Deadline deadline, Reply<bool> reply);
    void finish_creation(const std::string& name, std::uint64_t incarnation, Deadline deadline,
                         Reply<bool> reply);
    void undo_creation(const std::string& name, std::uint64_t incarnation, const Error& reason,
                       Deadline deadline, Reply<bool> reply);
    void propose_patch(const std::string& name, const model::CollectionPatch& patch,
                       Deadline deadline, Reply<bool> reply);
    void propose_removal(const std::string& name, Deadline deadline, Reply<bool> reply);
    struct IndexChange {
        std::string collection;
        model::JsonPath path;
        std::optional<model::FieldSchema> schema;  // nullopt removes the index
        bool wait = false;
        Deadline deadline;
    };
    void change_field_index(IndexChange change, Reply<model::UpdateResult> reply);
    void propose_field_index(const IndexChange& change, Reply<model::UpdateResult> reply);
    struct VectorChange {
        std::string collection, name;
        std::optional<model::NewVector> vector;  // nullopt removes the vector
        bool wait = false;
        Deadline deadline;
    };
    void change_vector(VectorChange change, Reply<model::UpdateResult> reply);
    void propose_vector(const VectorChange& change, Reply<model::UpdateResult> reply);
    /// Replies once the shards on all reachable peers reflect the current metadata.
    void when_reconciled_everywhere(std::uint64_t uid, const VectorChange& change,
                                    Reply<model::UpdateResult> reply);
    /// Rejects a change that some member of the cluster cannot read yet.
    [[nodiscard]] Status check_feature_version(std::uint32_t needed) const;
    [[nodiscard]] Status check_quota() const {
        return deps_.growth ? deps_.growth->admit() : Status();
    }
    /// Runs `read` once the metadata is current, or after a second with the metadata that this peer
    /// has: operators must be able to inspect a peer that has lost its quorum.
    void read_metadata(Task read) const;
    void describe_collection(const std::string& name, Reply<CollectionInfo> reply);
    /// Runs `work(reply)` on the control strand after a read barrier. Every change that is
    /// validated or placed with this peer's metadata starts here, so that it sees all earlier
    /// changes.
    template <typename T, typename Work>
    void after_read_barrier(Deadline deadline, Reply<T> reply, Work work) {
        consensus::barrier_before_change(*deps_.log, deadline,
                                         [this, deadline, reply = std::move(reply),
                                          work = std::move(work)](const Status& current) mutable {
                                             if (!current.ok()) return reply(current.error());
                                             strand_.run_async<T>(deadline, std::move(reply),
                                                                  std::move(work));
                                         });
    }
    /// Replies once the local shards of collection `uid` match `metadata` and the other peers have
    /// applied it.
    void when_applied_on_peers(std::uint64_t uid, const MetaSnapshotPtr& metadata,
                               Deadline deadline, Reply<bool> reply);

    const Dependencies deps_;
    ControlStrand strand_;
    const std::shared_ptr<PeerCatchUp> others_;
    CollectionCluster shards_;
};

}  // namespace qdrantd::cluster
