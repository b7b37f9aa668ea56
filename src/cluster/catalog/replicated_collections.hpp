// SPDX-License-Identifier: Apache-2.0
// Implements CollectionService on the replicated metadata, both standalone and in a cluster. A
// change is validated and proposed. The reply follows once the change is applied, the local shards
// match it, and the reachable peers have applied it too.
// Thread safety: all methods.
// Ownership: borrows the dependencies until the control executor has stopped.
// Errors: the state machine decides identically on every peer. The wait for shards and peers does
// not fail a committed change, except for a creation whose local shards cannot be created.
#pragma once

#include <qdrantd/cluster/node.hpp>
#include <qdrantd/cluster/routing/metadata_fence.hpp>

#include "cluster/catalog/schema_changes.hpp"
#include "cluster/sharding/cluster_info_reader.hpp"
#include "cluster/sharding/collection_cluster.hpp"

namespace qdrantd::cluster {

class HealthMonitor;

class ReplicatedCollections final : public CollectionService {
  public:
    struct Dependencies {
        ClusterContext cluster;
        const NodeOptions* options = nullptr;
        Reconciler* reconciler = nullptr;
        const CollectionRegistry* registry = nullptr;
        Executor* control = nullptr;  // the strand of the ChangeSequencer
        // Each of the following may be null.
        const collection::OpenShardCache* open_shards = nullptr;
        shard::ResourceQuota* quota = nullptr;
        const HealthMonitor* health = nullptr;
        ReplicationSubsystem* replication = nullptr;
        const ReplicaReportCollector* reports = nullptr;
        MetadataFence* fence = nullptr;
    };
    explicit ReplicatedCollections(const Dependencies& deps);

    void register_handlers(CallTable& table) { cluster_info_.register_handlers(table); }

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
                            Deadline deadline, Reply<model::UpdateResult> reply) override {
        schema_.change_index({std::move(collection), std::move(path), std::nullopt, wait, deadline},
                             std::move(reply));
    }
    void create_vector(std::string collection, std::string name, model::NewVector vector, bool wait,
                       Deadline deadline, Reply<model::UpdateResult> reply) override {
        schema_.change_vector(
            {std::move(collection), std::move(name), std::move(vector), wait, deadline},
            std::move(reply));
    }
    void delete_vector(std::string collection, std::string name, bool wait, Deadline deadline,
                       Reply<model::UpdateResult> reply) override {
        schema_.change_vector(
            {std::move(collection), std::move(name), std::nullopt, wait, deadline},
            std::move(reply));
    }
    void cluster_info(std::string name, bool digests, Deadline deadline,
                      Reply<CollectionClusterInfo> reply) override {
        cluster_info_.read(name, digests, deadline, std::move(reply));
    }
    void cluster_info_from_all_peers(std::string name, Deadline deadline,
                                     Reply<CollectionClusterInfo> reply) override {
        cluster_info_.read_from_all_peers(name, deadline, std::move(reply));
    }
    void change_cluster(std::string name, CollectionClusterOperation operation, Deadline deadline,
                        Reply<bool> reply) override {
        shards_.change(name, std::move(operation), deadline, std::move(reply));
    }
    void shard_keys(std::string name,
                    Reply<std::optional<std::vector<model::ShardKey>>> reply) override;
    void shard_optimizations(std::string name, Deadline deadline,
                             Reply<std::vector<ShardOptimizationInfo>> reply) override;
    void memory(std::string name, Deadline deadline, Reply<model::MemoryReport> reply) override;
    [[nodiscard]] bool ready() const override { return deps_.reconciler->ready(); }

  private:
    [[nodiscard]] Result<ResolvedCollection> find(const std::string& name) const {
        return resolve_collection(*deps_.cluster.log, *deps_.registry, name);
    }
    [[nodiscard]] Status check_new_name(const meta::State& state, const std::string& name) const;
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
    /// Runs `read` once the metadata is current, or after a second with the metadata that this peer
    /// has: operators must be able to inspect a peer that has lost its quorum.
    void read_metadata(Task read) const;
    void describe_collection(const std::string& name, Reply<CollectionInfo> reply);

    const Dependencies deps_;
    ChangeSequencer changes_;
    SchemaChanges schema_;
    CollectionCluster shards_;
    ClusterInfoReader cluster_info_;
};

}  // namespace qdrantd::cluster
