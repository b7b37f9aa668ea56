// SPDX-License-Identifier: Apache-2.0
// One named collection as this peer serves it: routes writes by the hash ring, fans reads out to
// its shards, here or elsewhere, and merges their answers. How to use: make(), then any method from
// any thread; stop() before destroying. Shards here open on first use, and may be closed while
// idle. Thread safety: all methods; changes (set_…, place, open, stop) one at a time. A shard here
// is made when it was not yet; one that was must be there (`<folder>.shards`,
// shard/made_shards.hpp). Ownership: owns its folder and that record, and its shards here, shares
// the clients of those elsewhere; borrows the pools. Errors: those of the shards; one failing shard
// fails the request, an answer is never partial.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/collection/shard_map.hpp>
#include <qdrantd/collection/open_shard_cache.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/collection/shard_replica.hpp>
#include <qdrantd/collection/usage_observer.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/model/report/memory_report.hpp>
#include <qdrantd/model/point/point_key.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/shard/shard.hpp>

namespace qdrantd::collection {

using FieldSchemas = model::FieldSchemas;
using ShardDirectories = std::map<ShardId, std::string>;
/// The shards of the collection, and who answers for each.
struct ShardLayout {
    std::set<ShardId> here;  // on this disk
    /// Requests for these shards go to the client, which may wrap the one here; for others to the
    /// one here.
    std::map<ShardId, std::shared_ptr<ShardClient>> clients;
    /// Of all shards of a collection with custom sharding.
    std::map<ShardId, model::ShardKey> keys;
    std::set<ShardId> must_exist;  // of those here: never made empty
    /// With files on this disk that stay closed; the client answers for what is here of them.
    std::map<ShardId, std::shared_ptr<ShardClient>> closed;
    /// Without a copy in sync anywhere, nor any here: what is here of them may be on its way back,
    /// and is kept.
    std::set<ShardId> lost;
    ShardAvailabilityMap uses;                  // of a collection with custom sharding
    std::optional<RingChange> ring;  // while the number of shards changes
    std::uint64_t keys_version = 0;  // grows with every change of the above; writes tell it
    /// Copies here refuse writes that were routed by older versions.
    std::map<ShardId, std::uint64_t> min_keys_version;
};

struct CollectionOptions {
    std::string name;    // for messages
    std::string directory;  // of this collection alone
    model::CollectionConfig config;
    FieldSchemas schema;
    ShardLayout layout;
    Executor* searchers = nullptr;  // runs reads
    /// Making a shard is a dozen syncs, one after another; the disk does those of several at once.
    std::size_t open_concurrency = 4;
    /// Closes idle shards here for others; null: they stay open.
    std::shared_ptr<OpenShardCache> open_shards = nullptr;
    shard::ShardOptions
        shard;  // pools, durability and limits; folder, config and schema are filled in here
    /// Asked where a shard is opened, for what it knows of its other copies; null: it has none.
    std::function<std::optional<shard::ReplicationOptions>(ShardId)> replication;
    std::shared_ptr<UsageObserver> watch = nullptr;  // told of the work of the shards here; may be null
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

    /// `keys`: of a collection with custom sharding. Those of reads are in their options.
    virtual void update(model::UpdateOperation operation, const model::ShardKeySelector& keys,
                        WriteOptions options, Reply<model::UpdateResult> reply) = 0;
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply) {
        update(std::move(operation), {}, options, std::move(reply));
    }
    /// REQUIRES: the request is valid for the collection, and names no point instead of its vector.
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
    /// kBadInput where no index of the field tells its values.
    virtual void facet(model::FacetRequest request, ReadOptions options,
                       Reply<std::vector<model::FacetHit>> reply) = 0;

    /// Deletes points of a shard that has a copy here which, by their ids, belong to another one.
    /// Without `wait` it goes on after the answer.
    virtual void clean_up(ShardId shard, WriteOptions options,
                          Reply<model::UpdateResult> reply) = 0;

    /// Sums over all shards; the first failure if any failed. Opens shards. One that cannot be
    /// asked until `deadline` is left out, and shows as failed; those here are waited for.
    virtual void info(Deadline deadline, Reply<shard::ShardInfo> reply) = 0;
    [[nodiscard]] virtual std::shared_ptr<const model::CollectionConfig> config() const = 0;
    [[nodiscard]] virtual FieldSchemas schema() const = 0;
    [[nodiscard]] virtual bool has_shard_key(const model::ShardKey& key) const = 0;
    /// Null unless strict mode is enabled.
    [[nodiscard]] virtual std::shared_ptr<const model::StrictMode> strict_mode() const = 0;
    /// Sums over the shards, as estimates.
    virtual void sizes(Deadline deadline, Reply<model::StoredSizes> reply) = 0;
    /// What the shards here take; the first failure if any failed. Opens them.
    virtual void local_memory_usage(Deadline deadline, Reply<model::MemoryReport> reply) = 0;
    virtual void set_config(const model::CollectionConfig& config) = 0;
    /// The payload indexes from now on. Building goes on in the background.
    virtual void set_field_indexes(const FieldSchemas& fields) = 0;
    /// Replies once every shard has indexed `path` as `schema`, or should not any more. Elsewhere,
    /// one known to be away is not waited for; one that does not answer makes it kWaitTimeout.
    virtual void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                              Deadline deadline, Reply<model::UpdateResult> reply) = 0;
    /// Changes which shards there are and where. One that was here and is not any more is closed;
    /// its files stay, and may be removed from now on. Blocks on the disk.
    virtual void place(ShardLayout layout) = 0;
    /// The shard on this disk, or who answers for it while it stays closed, for requests of other
    /// peers; null when it is not here. Never routes on to other peers.
    [[nodiscard]] virtual std::shared_ptr<ShardClient> here(ShardId shard) const = 0;
    /// All copies of the shard, whatever its key may be used for; null when there is none of them.
    [[nodiscard]] virtual std::shared_ptr<ShardClient> shard(ShardId shard) const = 0;
    /// No write that was routed before `keys_version` is under way at the copy here, nor will be.
    [[nodiscard]] virtual bool stale_writes_drained(ShardId shard, std::uint64_t keys_version) const = 0;
    /// By which keys requests are routed here.
    struct RoutingVersions {
        std::uint64_t newest = 0;  // those that come from now on
        std::uint64_t oldest = 0;  // of all that are under way
    };
    [[nodiscard]] virtual RoutingVersions routing_versions() const = 0;
    /// The same as one of the shard's copies.
    [[nodiscard]] virtual std::shared_ptr<ShardReplica> replica(ShardId shard) const = 0;

    [[nodiscard]] virtual std::set<ShardId> local_shards() const = 0;
    /// A copy of the shard here, as of one operation, in a new folder beside the collection's.
    /// Opens it; blocks on the disk.
    virtual Result<shard::SnapshotFileList> snapshot(
        ShardId shard, const std::string& directory,
        const std::function<Status()>& check_cancelled = {}) = 0;
    /// The steps of Shard of that name, on the shard here.
    virtual Status checkpoint_for_snapshot(ShardId shard) = 0;
    virtual Status link_snapshot(ShardId shard, const std::string& directory, Deadline deadline) = 0;
    /// Verifies the snapshots in these folders, beside the collection's, and opens each once as
    /// what it is to be here, while the old ones serve. Asks `check_cancelled` often, and ends with its
    /// error. Blocks on the disk.
    /// `epochs`: in which they begin anew, where it is not the first.
    virtual Status prepare(const ShardDirectories& snapshots, const std::map<ShardId, Epoch>& epochs,
                           const std::function<Status()>& check_cancelled) = 0;
    /// Lets prepared snapshots take the places of shards here, all or none; those answer
    /// kUnavailable while folders are exchanged. `agree` is asked while they are and could still be
    /// put back; its error does that. Folders that are left are the caller's to remove. Blocks on
    /// the disk.
    virtual Status restore(const ShardDirectories& snapshots,
                           const std::function<Status()>& agree = {}) = 0;
    /// The same for shards that are not here yet, before they are placed here.
    virtual Status add_restored_shards(const ShardDirectories& snapshots) = 0;
    /// Lets `snapshot`, a state of another copy at `mark`, take the place of the copy here, which
    /// goes on from it. Refused as Shard::begin_install() says; then the copy is as it was. The
    /// folder is the caller's to remove. Asks `check_cancelled` until that begins. Blocks on the disk,
    /// and on reads that are under way.
    virtual Status install(ShardId shard, const std::string& snapshot,
                           const replication::SnapshotPosition& mark,
                           const std::function<Status()>& check_cancelled = {}) = 0;

    /// Opens every shard here, some at a time on the writers' pool; asks `check_cancelled` before each,
    /// on the caller's thread, and ends with its error. Blocks on the disk. Not from that pool.
    virtual Status open(const std::function<Status()>& check_cancelled) = 0;
    /// Refuses new work, waits for what runs, closes the shards.
    virtual void stop() = 0;
    /// stop() where the folder is removed next: keeps nothing that is not on the disk, and not the
    /// record of what was made. Who removes a folder without this removes
    /// ShardRegistry::path_of(folder), too.
    virtual void abandon() = 0;
};

}  // namespace qdrantd::collection
