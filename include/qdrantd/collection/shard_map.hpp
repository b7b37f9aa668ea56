// SPDX-License-Identifier: Apache-2.0
// Maps a request to shards. With custom sharding these are the shards of the keys that it names,
// and each key has its own hash ring; otherwise they are all the shards of the collection.
// Thread safety: immutable after construction.
// Errors: for an unknown key, kBadInput (writes) or kBadRequest (reads); kNotFound if its fallback
// is unknown too; kInternal for a key that is still the target of a point migration.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/collection/update_router.hpp>
#include <qdrantd/model/point/shard_key.hpp>

namespace qdrantd::collection {

/// The requests that a shard can serve, from most to least available. A shard key is as available
/// as its least available shard.
enum class ShardAvailability : std::uint8_t {
    kAll,
    kMirroredToFallback,  // all requests; writes are mirrored to the fallback key
    kClosing,             // no requests; writes that would go to the fallback key wait
    kPopulating,          // points are still being migrated to the shard
    kLost,                // no replica is readable; requests that name the key fail
};
using ShardAvailabilityMap = std::map<ShardId, ShardAvailability>;  // omits shards with kAll

/// A resharding in progress, of one shard key or of a collection without shard keys.
struct RingChange {
    std::optional<model::ShardKey> key;
    /// The shard being added or removed, while it serves no requests.
    std::optional<ShardId> excluded_shard = {};
    bool held = false;  // writes must wait
    /// The shards hold points that belong to one another, which reads must filter out.
    bool mixed = false;
    bool migrating = false;  // those points must not be cleaned up yet
};

class ShardMap {
  public:
    ShardMap() = default;
    /// `keys` has the key of every shard if `custom` is set, and is empty otherwise.
    ShardMap(std::vector<ShardId> shards, std::map<ShardId, model::ShardKey> keys, bool custom,
             const ShardAvailabilityMap& shard_availability = {},
             const std::optional<RingChange>& change = {});

    [[nodiscard]] bool custom() const { return custom_; }
    /// True while points migrate between shards, so that writes may have to be rerouted.
    [[nodiscard]] bool moving() const { return moving_; }
    /// True if the write must wait, because a key that it affects is being cut over.
    [[nodiscard]] bool is_held(const model::ShardKeySelector& selector) const;
    /// Returns null for a shard without a key.
    [[nodiscard]] const model::ShardKey* key_of(ShardId shard) const;
    [[nodiscard]] bool has_key(const model::ShardKey& key) const { return find(key) != nullptr; }

    /// Returns the shards to read, in ascending order. A read that names no key skips lost shards,
    /// unless all shards are lost.
    [[nodiscard]] Result<std::vector<ShardId>> for_read(
        const model::ShardKeySelector& selector) const;
    /// Groups `ids` by the shards that own them. An id may occur under several keys.
    [[nodiscard]] Result<std::map<ShardId, std::vector<model::PointId>>> owners(
        const model::ShardKeySelector& selector, const std::vector<model::PointId>& ids) const;
    /// True if the ring of the shard's key assigns the point to the shard.
    [[nodiscard]] bool owns(ShardId shard, const model::PointId& id) const;
    /// Returns the filter that reads must add while the shard holds points that other shards own,
    /// and null otherwise.
    [[nodiscard]] std::shared_ptr<const model::Filter> ownership_filter(ShardId shard) const;
    /// False for a shard that resharding is still filling or is about to remove.
    [[nodiscard]] bool serves(ShardId shard) const {
        return !change_ || change_->excluded_shard != shard;
    }
    /// True if points that the shard does not own may be deleted from it.
    [[nodiscard]] bool may_clean_up(ShardId shard) const;
    /// Splits a write into parts, in ascending order of shard. Each key gets the whole operation.
    [[nodiscard]] Result<RoutedUpdate> route(const model::ShardKeySelector& selector,
                                             model::UpdateOperation operation) const;
    /// Like route(), for a write that may have to be routed again; see route_batch().
    [[nodiscard]] Result<RoutedUpdate> route_shared(const model::ShardKeySelector& selector,
                                                    const model::WriteBatch& batch) const;

  private:
    struct Group {
        std::vector<ShardId> shards;  // in ascending order
        std::optional<HashRing> ring;
        ShardAvailability availability = ShardAvailability::kAll;
        [[nodiscard]] bool usable() const {
            return availability <= ShardAvailability::kMirroredToFallback;
        }
        [[nodiscard]] bool unready() const {
            return availability == ShardAvailability::kClosing ||
                   availability == ShardAvailability::kPopulating;
        }
    };
    using Groups = std::vector<const Group*>;
    enum class Purpose : std::uint8_t { kRead, kWrite };

    [[nodiscard]] bool excludes(const model::ShardKeySelector& selector, ShardId shard) const;
    [[nodiscard]] bool is_held_by_resharding(const model::ShardKeySelector& selector) const;
    [[nodiscard]] const Group* find(const model::ShardKey& key) const;
    [[nodiscard]] Result<Groups> groups_of(const model::ShardKeySelector& selector,
                                           Purpose purpose) const;
    [[nodiscard]] Result<Groups> groups_to_write(const model::ShardKeySelector& selector,
                                                 const model::UpdateOperation& operation) const;
    [[nodiscard]] Result<Groups> target_or_fallback(const model::ShardKey& target,
                                                    const model::ShardKey& fallback,
                                                    Purpose purpose) const;

    bool custom_ = false;
    bool moving_ = false;
    /// Without custom sharding, one group under nullopt.
    std::map<std::optional<model::ShardKey>, Group> groups_;
    std::map<ShardId, model::ShardKey> keys_;
    std::set<ShardId> lost_;  // only shards with a key
    std::optional<RingChange> change_;
    /// Set while RingChange::mixed holds.
    std::map<ShardId, std::shared_ptr<const model::Filter>> ownership_filters_;
};

}  // namespace qdrantd::collection
