// SPDX-License-Identifier: Apache-2.0
// The service for collections, aliases and payload indexes, with one method per API operation.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: the same classes and texts as Qdrant's.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/model/config/collection_patch.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/shard/shard_info.hpp>

namespace qdrantd::cluster {

struct CreateAlias {
    std::string collection_name, alias_name;
};
struct DeleteAlias {
    std::string alias_name;
};
struct RenameAlias {
    std::string old_alias_name, new_alias_name;
};
using AliasAction = std::variant<CreateAlias, DeleteAlias, RenameAlias>;

struct AliasInfo {
    std::string alias_name, collection_name;
};

enum class CollectionStatus : std::uint8_t { kGreen, kYellow, kGrey, kRed };

struct CollectionInfo {
    CollectionStatus status = CollectionStatus::kGreen;
    std::string optimizer_error;  // empty: "ok"
    /// Problems with the replicas, most severe first. Configuration warnings are not included.
    std::vector<std::string> warnings;
    std::uint64_t indexed_vectors_count = 0;
    std::uint64_t points_count = 0;
    std::uint64_t segments_count = 0;
    std::uint64_t update_queue_length = 0;
    /// The highest sequence number that any of the shards has applied.
    std::optional<std::uint64_t> last_operation;
    /// The time that this peer spent opening the collection's shards at its start or at creation.
    std::uint64_t init_time_ms = 0;
    /// The number of points that wait to be indexed; nullopt unless the configuration defers
    /// points.
    std::optional<std::uint64_t> deferred_points;
    model::CollectionConfig config;
    struct FieldInfo {
        model::FieldSchema schema;
        std::uint64_t points = 0;
    };
    std::map<model::JsonPath, FieldInfo> payload_schema;
};

/// A local shard with its running and pending optimizations.
struct ShardOptimizationInfo {
    model::PointId id;  // a UUID that is stable for the life of the shard
    ShardId shard = {};
    shard::ShardInfo info = {};
};

class CollectionService {
  public:
    virtual ~CollectionService() = default;

    virtual void create(std::string name, model::CreateCollection request, Deadline deadline,
                        Reply<bool> reply) = 0;
    virtual void patch(std::string name, model::CollectionPatch patch, Deadline deadline,
                       Reply<bool> reply) = 0;
    /// Replies false if the collection did not exist. Does not resolve aliases.
    virtual void remove(std::string name, Deadline deadline, Reply<bool> reply) = 0;
    virtual void get(std::string name, Reply<CollectionInfo> reply) = 0;
    /// Replies with the names in sorted order.
    virtual void list(Reply<std::vector<std::string>> reply) = 0;
    /// Resolves aliases.
    virtual void exists(std::string name, Reply<bool> reply) = 0;
    /// Applies the actions in order. A failure does not roll back earlier actions.
    virtual void update_aliases(std::vector<AliasAction> actions, Deadline deadline,
                                Reply<bool> reply) = 0;
    virtual void list_aliases(Reply<std::vector<AliasInfo>> reply) = 0;
    /// Replies with an empty list if the collection does not exist.
    virtual void list_collection_aliases(std::string collection,
                                         Reply<std::vector<AliasInfo>> reply) = 0;
    virtual void create_field_index(std::string collection, model::JsonPath path,
                                    model::FieldSchema schema, bool wait, Deadline deadline,
                                    Reply<model::UpdateResult> reply) = 0;
    virtual void delete_field_index(std::string collection, model::JsonPath path, bool wait,
                                    Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// Adds a named vector. Replies once all reachable peers accept writes that use the name.
    virtual void create_vector(std::string collection, std::string name, model::NewVector vector,
                               bool wait, Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// Removes the named vector from all points. An unknown name is not an error.
    virtual void delete_vector(std::string collection, std::string name, bool wait,
                               Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// Replies with the replicas of all shards, and with the point counts of the local replicas
    /// that respond by `deadline`. With `digests`, it also scans every local point so that replicas
    /// can be compared.
    virtual void cluster_info(std::string name, bool digests, Deadline deadline,
                              Reply<CollectionClusterInfo> reply) = 0;
    /// Like cluster_info(), with the statistics and transfer progress that each replica's peer
    /// reports.
    virtual void cluster_info_from_all_peers(std::string name, Deadline deadline,
                                             Reply<CollectionClusterInfo> reply) = 0;
    /// Replies once the change is committed and visible on this peer. Data may keep moving long
    /// after that.
    virtual void change_cluster(std::string name, CollectionClusterOperation operation,
                                Deadline deadline, Reply<bool> reply) = 0;
    /// Replies nullopt for a collection without custom sharding.
    virtual void shard_keys(std::string name,
                            Reply<std::optional<std::vector<model::ShardKey>>> reply) = 0;
    /// Covers only the local shards.
    virtual void shard_optimizations(std::string name, Deadline deadline,
                                     Reply<std::vector<ShardOptimizationInfo>> reply) = 0;
    /// Replies with the memory usage of the local shards. Inspects all their files.
    virtual void memory(std::string name, Deadline deadline, Reply<model::MemoryReport> reply) = 0;
    /// True once every collection can serve requests.
    [[nodiscard]] virtual bool ready() const = 0;
};

}  // namespace qdrantd::cluster
