// SPDX-License-Identifier: Apache-2.0
// One named collection as this peer serves it. It routes writes by the hash ring, fans reads out to
// its local and remote shards, and merges their responses. Local shards open on first use and may
// be closed while idle. A local shard is created only if it never existed; one that the shard
// registry (`<directory>.shards`) lists must be on disk.
// How to use: call make(), then any method, and stop() before destroying the collection.
// Thread safety: all methods. Run changes (set_…, place, open, stop) one at a time.
// Ownership: owns its directory, the registry and the local shards; shares the clients of remote
// shards; borrows the pools.
// Errors: those of the shards. One failing shard fails the request; a response is never partial.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/collection/open_shard_cache.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/collection/shard_map.hpp>
#include <qdrantd/collection/shard_replica.hpp>
#include <qdrantd/collection/usage_observer.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/point_key.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/shard/shard.hpp>

namespace qdrantd::collection {

using FieldSchemas = model::FieldSchemas;
using ShardDirectories = std::map<ShardId, std::string>;
/// The shards of a collection, and the client that serves each of them.
struct ShardLayout {
    std::set<ShardId> local;  // the shards with a local replica
    /// Requests for these shards go to the client, which may wrap the local replica. Requests for
    /// other shards go straight to the local replica.
    std::map<ShardId, std::shared_ptr<ShardClient>> clients;
    /// The key of every shard, if the collection uses custom sharding.
    std::map<ShardId, model::ShardKey> keys;
    std::set<ShardId> must_exist;  // local shards that must never be created empty
    /// Shards whose local files stay closed. The client responds in place of the local replica.
    std::map<ShardId, std::shared_ptr<ShardClient>> closed;
    /// Shards with neither an in-sync replica anywhere nor a local replica. Their local files are
    /// kept, because a recovery may be about to use them.
    std::set<ShardId> lost;
    ShardAvailabilityMap shard_availability;  // only with custom sharding
    std::optional<RingChange> ring;           // set during resharding
    /// Increases with every change of the fields above; writes carry it.
    std::uint64_t keys_version = 0;
    /// Local replicas reject writes that were routed by an older version than this.
    std::map<ShardId, std::uint64_t> min_keys_version;
};

struct CollectionOptions {
    std::string name;       // for messages
    std::string directory;  // not shared with other collections
    model::CollectionConfig config;
    FieldSchemas schema;
    ShardLayout layout;
    Executor* searchers = nullptr;  // runs reads
    /// Creating a shard takes a dozen sequential fsyncs, and the disk can overlap those of several
    /// shards.
    std::size_t open_concurrency = 4;
    /// Closes idle shards to free capacity for others. If null, shards stay open.
    std::shared_ptr<OpenShardCache> open_shards = nullptr;
    /// Pools, durability and limits. The collection fills in `directory`, `config` and `schema`.
    shard::ShardOptions shard;
    /// Called when a shard opens, to learn about its other replicas. Null if there is no
    /// replication.
    std::function<std::optional<shard::ReplicationOptions>(ShardId)> replication;
    /// Observes the work of local shards; may be null.
    std::shared_ptr<UsageObserver> observer = nullptr;
};

/// Restricts a query to certain points. A `has_id` condition cannot do that, because it matches its
/// ids under every shard key.
struct PointScope {
    std::optional<model::IdsByShardKey> only;  // absent: all points
    model::IdsByShardKey excluded;
};

class Collection {
  public:
    static std::shared_ptr<Collection> make(CollectionOptions options);
    virtual ~Collection() = default;

    /// `keys` applies to collections with custom sharding. Reads pass theirs in ReadOptions.
    virtual void update(model::UpdateOperation operation, const model::ShardKeySelector& keys,
                        WriteOptions options, Reply<model::UpdateResult> reply) = 0;
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply) {
        update(std::move(operation), {}, options, std::move(reply));
    }
    /// REQUIRES: the request is valid for the collection, and point ids in it have been resolved to
    /// vectors.
    virtual void query(model::QueryRequest request, const PointScope& scope, ReadOptions options,
                       Reply<std::vector<model::ScoredPoint>> reply) = 0;
    void query(model::QueryRequest request, ReadOptions options,
               Reply<std::vector<model::ScoredPoint>> reply) {
        query(std::move(request), {}, std::move(options), std::move(reply));
    }
    /// An id that exists under several of the selected shard keys yields a record for each.
    virtual void retrieve(model::RetrieveRequest request, ReadOptions options,
                          Reply<std::vector<model::Record>> reply) = 0;
    virtual void scroll(model::ScrollRequest request, ReadOptions options,
                        Reply<model::ScrollPage> reply) = 0;
    virtual void count(model::CountRequest request, ReadOptions options,
                       Reply<std::uint64_t> reply) = 0;
    /// Fails with kBadInput if the field has no index that can list its values.
    virtual void facet(model::FacetRequest request, ReadOptions options,
                       Reply<std::vector<model::FacetHit>> reply) = 0;

    /// Deletes the points of a shard with a local replica that the hash ring assigns to another
    /// shard. Without `wait`, the cleanup continues after the reply.
    virtual void clean_up(ShardId shard, WriteOptions options,
                          Reply<model::UpdateResult> reply) = 0;

    /// Replies with the sums over all shards, or with the first failure. Opens shards. A remote
    /// shard that does not respond by `deadline` is omitted and reported as failed; local shards
    /// are always waited for.
    virtual void info(Deadline deadline, Reply<shard::ShardInfo> reply) = 0;
    [[nodiscard]] virtual std::shared_ptr<const model::CollectionConfig> config() const = 0;
    [[nodiscard]] virtual FieldSchemas schema() const = 0;
    [[nodiscard]] virtual bool has_shard_key(const model::ShardKey& key) const = 0;
    /// Null unless strict mode is enabled.
    [[nodiscard]] virtual std::shared_ptr<const model::StrictMode> strict_mode() const = 0;
    /// Replies with estimated sums over all shards.
    virtual void sizes(Deadline deadline, Reply<model::StoredSizes> reply) = 0;
    /// Replies with the memory usage of the local shards, or with the first failure. Opens them.
    virtual void local_memory_usage(Deadline deadline, Reply<model::MemoryReport> reply) = 0;
    virtual void set_config(const model::CollectionConfig& config) = 0;
    /// Replaces the set of payload indexes. New indexes are built in the background.
    virtual void set_field_indexes(const FieldSchemas& fields) = 0;
    /// Replies once every shard has indexed `path` as `schema`, or the index is no longer defined.
    /// A remote shard that is known to be unreachable is skipped; one that does not respond makes
    /// the status kWaitTimeout.
    virtual void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                              Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// Changes the set of shards and their location. A shard that is no longer local is closed; its
    /// files remain, and the caller may then remove them. Blocks on disk I/O.
    virtual void place(ShardLayout layout) = 0;
    /// Returns the local replica (or its substitute while it stays closed) to serve requests from
    /// other peers, or null if there is none. The client never forwards to other peers.
    [[nodiscard]] virtual std::shared_ptr<ShardClient> here(ShardId shard) const = 0;
    /// Returns the client for all replicas of the shard, regardless of the availability of its key,
    /// or null if the shard does not exist.
    [[nodiscard]] virtual std::shared_ptr<ShardClient> shard(ShardId shard) const = 0;
    /// True if the local replica has no write in flight that was routed before `keys_version`, and
    /// will accept none.
    [[nodiscard]] virtual bool stale_writes_drained(ShardId shard,
                                                    std::uint64_t keys_version) const = 0;
    /// The layout versions (`keys_version`) by which this peer routes requests.
    struct RoutingVersions {
        std::uint64_t newest = 0;  // used by new requests
        std::uint64_t oldest = 0;  // the oldest that a request in flight uses
    };
    [[nodiscard]] virtual RoutingVersions routing_versions() const = 0;
    /// Returns the replication interface of the local replica, or null if there is none.
    [[nodiscard]] virtual std::shared_ptr<ShardReplica> replica(ShardId shard) const = 0;

    [[nodiscard]] virtual std::set<ShardId> local_shards() const = 0;
    /// Writes a snapshot of the local replica, as of one operation, to a new directory beside the
    /// collection's. Opens the shard. Blocks on disk I/O.
    virtual Result<shard::SnapshotFileList> snapshot(
        ShardId shard, const std::string& directory,
        const std::function<Status()>& check_cancelled = {}) = 0;
    /// These two call the methods of the same name on the local shard::Shard.
    virtual Status checkpoint_for_snapshot(ShardId shard) = 0;
    virtual Status link_snapshot(ShardId shard, const std::string& directory,
                                 Deadline deadline) = 0;
    /// Verifies the snapshots in these directories, which lie beside the collection's, and opens
    /// each once with its future configuration while the old shards keep serving. Calls
    /// `check_cancelled` often and returns its error. `epochs` gives the starting epoch of the
    /// shards that do not start in the first one. Blocks on disk I/O.
    /// `source_generations` is that of shard::SnapshotTarget.
    virtual Status prepare(const ShardDirectories& snapshots,
                           const std::optional<model::VectorGenerations>& source_generations,
                           const std::map<ShardId, Epoch>& epochs,
                           const std::function<Status()>& check_cancelled) = 0;
    /// Atomically replaces local shards with prepared snapshots. The shards reply kUnavailable
    /// while their directories are swapped. `agree` is called while the swap can still be rolled
    /// back, and an error from it rolls the swap back. The caller removes leftover directories.
    /// Blocks on disk I/O.
    virtual Status restore(const ShardDirectories& snapshots,
                           const std::function<Status()>& agree = {}) = 0;
    /// Like restore(), for shards that are not local yet. Call it before place() adds them.
    virtual Status add_restored_shards(const ShardDirectories& snapshots) = 0;
    /// Replaces the local replica with `snapshot`, the state of another replica at `position`. If
    /// Shard::begin_install() rejects the snapshot, the replica is unchanged. Calls
    /// `check_cancelled` until the replacement begins. The caller removes the directory. Blocks on
    /// disk I/O and on reads in flight.
    virtual Status install(ShardId shard, const std::string& snapshot,
                           const replication::SnapshotPosition& position,
                           const std::function<Status()>& check_cancelled = {}) = 0;

    /// Opens all local shards, several at a time on the writer pool. Calls `check_cancelled` on the
    /// caller's thread before each shard and returns its error. Blocks on disk I/O. Must not be
    /// called from the writer pool.
    virtual Status open(const std::function<Status()>& check_cancelled) = 0;
    /// Rejects new work, waits for running work, and closes the shards.
    virtual void stop() = 0;
    /// Like stop(), for a collection whose directory is about to be removed: it flushes nothing and
    /// deletes the shard registry. A caller that removes the directory without this call must also
    /// remove ShardRegistry::path_of(directory).
    virtual void abandon() = 0;
};

}  // namespace qdrantd::collection
