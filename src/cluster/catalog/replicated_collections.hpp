// SPDX-License-Identifier: Apache-2.0
// CollectionService on the replicated metadata: a change is validated, proposed, and answered once
// it is applied, the shards here match it, and reachable peers show it. Equal in a process alone
// and in a cluster. Thread safety: all methods. Ownership: borrows what Parts names, until the
// control executor has ended. Errors: what the state machine decides is the same on every peer;
// waiting for shards and peers after that fails no change but a creation whose shards cannot be
// made here.
#pragma once

#include <atomic>
#include <memory>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/node.hpp>
#include <qdrantd/cluster/routing/metadata_fence.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/consensus/change_barrier.hpp>
#include <qdrantd/consensus/meta_log.hpp>

#include "cluster/sharding/collection_cluster.hpp"
#include "cluster/catalog/control_strand.hpp"
#include "cluster/catalog/peer_catch_up.hpp"
#include "cluster/catalog/reconciler.hpp"

namespace qdrantd::cluster {

class ReplicatedCollections final : public CollectionService {
  public:
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        Reconciler* reconciler = nullptr;
        const CollectionRegistry* registry = nullptr;
        Executor* control = nullptr;  // validation and proposals; may block on the disk
        Executor* searchers = nullptr;
        consensus::Transport* transport = nullptr;  // null in a process that stands alone
        CollectionDefaults defaults;
        std::uint32_t max_collections = 0;  // 0: no limit
        bool transfers_enabled = false;          // shards are replicated and moved on request
        meta::TransferMethod default_method = meta::TransferMethod::kSnapshot;
        std::function<std::optional<TransferStage>(const GlobalShardId&, PeerId to)> stage_of = nullptr;
        std::shared_ptr<const collection::OpenShardCache> open_shards = nullptr;  // null: no limit
        std::function<std::optional<TransferStage>(const GlobalShardId&, ShardId to)> points_stage_of =
            nullptr;
        PeerCalls* calls = nullptr;
        /// The last comparison of the copy here with the others; null: there are no others.
        std::function<std::optional<ScrubResult>(const GlobalShardId&)> scrub_result_of = nullptr;
        ReplicaReportCollector* reports = nullptr;
        bool resharding_enabled = true;
        std::function<std::uint64_t(std::uint64_t uid)> failed_transfers_of = nullptr;
        /// What is the matter with a collection, the worst first; null: nobody looks.
        std::function<std::vector<Finding>(const std::string& name)> findings_of = nullptr;
        /// What else is worth a word to who looks at the collection of that uid; null: nothing.
        std::function<std::vector<std::string>(std::uint64_t)> warnings_of = nullptr;
        /// Asked before indexes and vector names are made; null: no limit.
        std::shared_ptr<shard::ResourceQuota> growth = nullptr;
        /// Both are null on a standalone server.
        MetadataFence* fence = nullptr;
        PeerCatchUp::LeaseRemaining lease_remaining = nullptr;
    };
    explicit ReplicatedCollections(const Dependencies& parts);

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
    /// What answers the calls of that of other peers.
    void handle_replica_stats(const std::string& body, Deadline deadline, Reply<std::string> reply) const {
        const auto life = decode_collection_incarnation(body);
        if (!life.ok()) return reply(life.error());
        shards_.report_local_replicas(*life, deadline,
                     [reply = std::move(reply)](const Result<ReplicaStatsReport>& told) mutable {
                         if (!told.ok()) return reply(told.error());
                         reply(encode(*told));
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
    [[nodiscard]] Status check_open_shard_capacity(const std::vector<meta::ShardPlacement>& shards) const;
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
        std::optional<model::FieldSchema> schema;  // none: removes it
        bool wait = false;
        Deadline deadline;
    };
    void change_field_index(IndexChange change, Reply<model::UpdateResult> reply);
    void propose_field_index(const IndexChange& change, Reply<model::UpdateResult> reply);
    struct VectorChange {
        std::string collection, name;
        std::optional<model::NewVector> vector;  // none: removes it
        bool wait = false;
        Deadline deadline;
    };
    void change_vector(VectorChange change, Reply<model::UpdateResult> reply);
    void propose_vector(const VectorChange& change, Reply<model::UpdateResult> reply);
    /// Once what the metadata says now holds for the shards of all peers that can be reached.
    void when_reconciled_everywhere(std::uint64_t uid, const VectorChange& change,
                                 Reply<model::UpdateResult> reply);
    /// Refuses what some member of the cluster cannot read yet.
    [[nodiscard]] Status check_feature_version(std::uint32_t needed) const;
    [[nodiscard]] Status check_quota() const {
        return deps_.growth ? deps_.growth->admit() : Status();
    }
    /// Runs `read` once the metadata is current, or after a second with the metadata that this peer
    /// has: operators must be able to inspect a peer that has lost its quorum.
    void read_metadata(Task read) const;
    void describe_collection(const std::string& name, Reply<CollectionInfo> reply);
    /// Runs `work(reply)` on the control lane after a read barrier. Every change that is validated
    /// or placed by this peer's metadata begins here, so that it sees all earlier changes.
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
    /// Once the shards here of collection `uid` match, and then other peers have applied the same.
    void when_applied_on_peers(std::uint64_t uid, const MetaSnapshotPtr& now, Deadline deadline,
                    Reply<bool> reply);

    const Dependencies deps_;
    ControlStrand strand_;
    const std::shared_ptr<PeerCatchUp> others_;
    CollectionCluster shards_;
};

}  // namespace qdrantd::cluster
