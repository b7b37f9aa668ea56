// SPDX-License-Identifier: Apache-2.0
// Which shards a request is for: those of the keys that it names, each key with a ring of its own
// (spec cluster.md §4.2-4.3), or all of a collection without custom sharding. Pure.
// Thread safety: immutable after construction. Ownership: values. Errors: kBadInput of writes and
// kBadRequest of reads for a key that there is not; kNotFound where a fallback is not there either;
// kInternal for a key whose points are still copied to it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/collection/update_router.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/shard_key.hpp>

namespace qdrantd::collection {

/// What requests may use a shard for. From the best to the worst: a key is what its worst shard is.
enum class ShardAvailability : std::uint8_t {
    kAll,
    kMirroredToFallback,  // all; what is written by it is written to its fallback as well
    kClosing,         // nothing, and writes that its fallback takes wait until this is over
    kFilling,         // points are still copied to it
    kLost,            // no copy can be read: who names its key is told so
};
using ShardAvailabilityMap = std::map<ShardId, ShardAvailability>;  // of others than kAll

/// The number of shards of one key, or of a collection without keys, is being changed.
struct RingChange {
    std::optional<model::ShardKey> key;
    std::optional<ShardId> excluded_shard = {};  // takes no requests yet, or none any more
    bool held = false;                     // writes wait
    /// Its shards have points of each other, which reads leave out.
    bool mixed = false;
    bool filling = false;  // ... and which must stay
};

class ShardMap {
  public:
    ShardMap() = default;
    /// `keys`: of every shard where `custom`; else empty.
    ShardMap(std::vector<ShardId> shards, std::map<ShardId, model::ShardKey> keys, bool custom,
                const ShardAvailabilityMap& uses = {}, const std::optional<RingChange>& change = {});

    [[nodiscard]] bool custom() const { return custom_; }
    /// Points are copied from one shard to another: writes may have to be routed again.
    [[nodiscard]] bool moving() const { return moving_; }
    /// The write is to wait, for a key that it is about is being closed.
    [[nodiscard]] bool is_held(const model::ShardKeySelector& selector) const;
    /// Null for a shard without a key.
    [[nodiscard]] const model::ShardKey* key_of(ShardId shard) const;
    [[nodiscard]] bool has_key(const model::ShardKey& key) const { return find(key) != nullptr; }

    /// The shards that a read asks, in ascending order. One that names no key does without lost
    /// ones, unless all are lost.
    [[nodiscard]] Result<std::vector<ShardId>> for_read(
        const model::ShardKeySelector& selector) const;
    /// The points that each shard is asked for. An id may be under several keys.
    [[nodiscard]] Result<std::map<ShardId, std::vector<model::PointId>>> owners(
        const model::ShardKeySelector& selector, const std::vector<model::PointId>& ids) const;
    /// Whether the ring of the shard's key gives it the point.
    [[nodiscard]] bool owns(ShardId shard, const model::PointId& id) const;
    /// What reads ask the shard for besides, while it has points that others answer for; else null.
    [[nodiscard]] std::shared_ptr<const model::Filter> ownership_filter(ShardId shard) const;
    /// Whether it takes requests: not while its points are copied to it, or from it to the others.
    [[nodiscard]] bool serves(ShardId shard) const {
        return !change_ || change_->excluded_shard != shard;
    }
    /// Whether points that the shard does not own may be removed from it.
    [[nodiscard]] bool may_clean_up(ShardId shard) const;
    /// The parts of a write, in ascending order of shard; each key gets the whole operation.
    [[nodiscard]] Result<RoutedUpdate> route(const model::ShardKeySelector& selector,
                                             model::UpdateOperation operation) const;

  private:
    struct Group {
        std::vector<ShardId> shards;  // in ascending order
        std::optional<HashRing> ring;
        ShardAvailability use = ShardAvailability::kAll;
        [[nodiscard]] bool usable() const { return use <= ShardAvailability::kMirroredToFallback; }
        [[nodiscard]] bool unready() const {
            return use == ShardAvailability::kClosing || use == ShardAvailability::kFilling;
        }
    };
    using Groups = std::vector<const Group*>;
    enum class Purpose : std::uint8_t { kRead, kWrite };

    [[nodiscard]] bool excludes(const model::ShardKeySelector& selector, ShardId shard) const;
    [[nodiscard]] bool is_held_by_resharding(const model::ShardKeySelector& selector) const;
    [[nodiscard]] const Group* find(const model::ShardKey& key) const;
    [[nodiscard]] Result<Groups> groups_of(const model::ShardKeySelector& selector, Purpose what) const;
    [[nodiscard]] Result<Groups> target_or_fallback(const model::ShardKey& target,
                                                    const model::ShardKey& fallback,
                                                    Purpose what) const;

    bool custom_ = false;
    bool moving_ = false;
    std::map<std::optional<model::ShardKey>, Group> groups_;  // without a key: all
    std::map<ShardId, model::ShardKey> keys_;
    std::set<ShardId> lost_;  // of those with a key
    std::optional<RingChange> change_;
    std::map<ShardId, std::shared_ptr<const model::Filter>> ownership_filters_;  // where they are mixed
};

}  // namespace qdrantd::collection
