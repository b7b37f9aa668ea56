// SPDX-License-Identifier: Apache-2.0
// The facade for collections, aliases and payload indexes: one method per public operation (spec
// data.md §2, §4.1). Thread safety: all methods. Replies come exactly once, on any thread, and must
// not block. Errors: classes and texts of spec data.md §1.3 and §2.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/config/collection_patch.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/update.hpp>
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
    /// What is the matter with its copies, the worst first; without what its configuration lacks.
    std::vector<std::string> warnings;
    std::uint64_t indexed_vectors_count = 0;
    std::uint64_t points_count = 0;
    std::uint64_t segments_count = 0;
    std::uint64_t update_queue_length = 0;
    /// The highest sequence number that any of the shards has applied.
    std::optional<std::uint64_t> last_operation;
    /// The time that this peer spent opening the collection's shards at its start or at creation.
    std::uint64_t init_time_ms = 0;
    /// Points that wait for their index; nothing where the configuration does not ask for that.
    std::optional<std::uint64_t> deferred_points;
    model::CollectionConfig config;
    struct FieldInfo {
        model::FieldSchema schema;
        std::uint64_t points = 0;
    };
    std::map<model::JsonPath, FieldInfo> payload_schema;
};

/// One shard of a collection on this peer, and what is done, or is to be done, for it.
struct ShardOptimizationInfo {
    model::PointId id;  // a UUID, the same as long as the shard lives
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
    /// False when there was none. Does not resolve aliases.
    virtual void remove(std::string name, Deadline deadline, Reply<bool> reply) = 0;
    virtual void get(std::string name, Reply<CollectionInfo> reply) = 0;
    /// Names, sorted.
    virtual void list(Reply<std::vector<std::string>> reply) = 0;
    /// Resolves aliases.
    virtual void exists(std::string name, Reply<bool> reply) = 0;
    /// In order; earlier actions stay when a later one fails.
    virtual void update_aliases(std::vector<AliasAction> actions, Deadline deadline,
                                Reply<bool> reply) = 0;
    virtual void list_aliases(Reply<std::vector<AliasInfo>> reply) = 0;
    /// Empty for a missing collection.
    virtual void list_collection_aliases(std::string collection,
                                         Reply<std::vector<AliasInfo>> reply) = 0;
    virtual void create_field_index(std::string collection, model::JsonPath path,
                                    model::FieldSchema schema, bool wait, Deadline deadline,
                                    Reply<model::UpdateResult> reply) = 0;
    virtual void delete_field_index(std::string collection, model::JsonPath path, bool wait,
                                    Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// Adds a vector that points may have. Replies once all peers that can be reached take writes
    /// with the name.
    virtual void create_vector(std::string collection, std::string name, model::NewVector vector,
                               bool wait, Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// Takes it from all points. A name that no vector has is no mistake.
    virtual void delete_vector(std::string collection, std::string name, bool wait,
                               Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// The copies of its shards and their counts here, which are asked until `deadline`. `digests`:
    /// with a walk over every point here, so that copies can be compared.
    virtual void cluster_info(std::string name, bool digests, Deadline deadline,
                              Reply<CollectionClusterInfo> reply) = 0;
    /// The same, with what every copy's own peer tells of it and of the transfers.
    virtual void cluster_info_from_all_peers(std::string name, Deadline deadline,
                                   Reply<CollectionClusterInfo> reply) = 0;
    /// Replies once the change is made and shows here; data may move for long after that.
    virtual void change_cluster(std::string name, CollectionClusterOperation operation,
                                Deadline deadline, Reply<bool> reply) = 0;
    /// Nothing for a collection without custom sharding.
    virtual void shard_keys(std::string name,
                            Reply<std::optional<std::vector<model::ShardKey>>> reply) = 0;
    /// Of its shards on this peer.
    virtual void shard_optimizations(std::string name, Deadline deadline,
                            Reply<std::vector<ShardOptimizationInfo>> reply) = 0;
    /// What its shards on this peer take. Looks at all their files.
    virtual void memory(std::string name, Deadline deadline, Reply<model::MemoryReport> reply) = 0;
    /// True once every collection can serve.
    [[nodiscard]] virtual bool ready() const = 0;
};

}  // namespace qdrantd::cluster
