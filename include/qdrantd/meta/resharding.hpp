// SPDX-License-Identifier: Apache-2.0
// Resharding changes the number of shards of one shard key, or of a collection without keys, by
// one. Resharding up moves a share of every shard's points to a new shard; resharding down
// distributes the last shard's points among the others. This is the state in CollectionRecord; the
// cluster module does the work.
// Invariants: a collection has at most one resharding. Every step advances the record's
// keys_version, and is void if another step came first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/meta/shard_placement.hpp>
#include <qdrantd/model/point/shard_key.hpp>

namespace qdrantd::meta {

struct CollectionRecord;

/// These values are stored on disk and sent on the wire. Do not renumber them.
enum class ReshardingStage : std::uint8_t {
    kMigrating = 0,       // Points are being migrated; requests use the old shards.
    kClosing = 1,         // Writes wait until the last points are migrated.
    kReadCommitted = 2,   // Reads use the new shards; writes wait until all peers agree.
    kWriteCommitted = 3,  // Writes use the new shards too; leftovers are being deleted.
    kAborting = 4,        // Requests use the old shards; migrated points are being deleted.
    kFinished = 5,        // Retained for clients that still request the final steps.
};

struct Resharding {
    bool up = true;
    ShardId shard;  // The shard that is added or removed.
    PeerId peer;    // The peer that the API reports for that shard.
    std::optional<model::ShardKey> key;
    std::string uuid;
    ReshardingStage stage = ReshardingStage::kMigrating;
    /// The keys_version of the last step, and the random token of the peer that took it.
    std::uint64_t version = 0;
    std::uint64_t owner_token = 0;

    [[nodiscard]] bool over() const { return stage == ReshardingStage::kFinished; }
    /// Returns whether `shard` does not serve requests yet, or no longer does.
    [[nodiscard]] bool excludes_shard() const;
    [[nodiscard]] bool blocks_writes() const;
    /// Returns whether serving shards hold points that belong to other shards.
    [[nodiscard]] bool has_foreign_points() const;
    [[nodiscard]] bool may_abort() const;
    bool operator==(const Resharding&) const = default;
};

// The following commands are alternatives of meta::Change.

/// Starts resharding a shard key, or a collection without keys.
struct StartResharding {
    std::string collection;
    std::uint64_t incarnation = 0;
    std::optional<model::ShardKey> key;
    PeerId peer;  // If unset, the peer is taken from the metadata.
    std::string uuid;
    /// The new shard, whose id is ignored. If unset, the direction is down.
    std::optional<ShardPlacement> placed;
    bool operator==(const StartResharding&) const = default;
};
/// Advances to `stage` if `expected_version` is the version of the last step, and otherwise has no
/// effect. A step from kMigrating to itself passes the migration to a new owner. A step to
/// kFinished from kAborting or kFinished removes the resharding from the record.
struct StepResharding {
    std::string collection;
    std::uint64_t incarnation = 0;
    std::uint64_t expected_version = 0;
    ReshardingStage stage = ReshardingStage::kMigrating;
    std::uint64_t owner_token = 0;
    bool operator==(const StepResharding&) const = default;
};
/// Rolls the resharding back. It is rejected once reads use the new shards.
struct AbortResharding {
    std::string collection;
    std::uint64_t incarnation = 0;
    bool operator==(const AbortResharding&) const = default;
};

/// Return the shards that points move from and to. REQUIRES: the record has a resharding.
std::vector<ShardId> resharding_sources(const CollectionRecord& record);
std::vector<ShardId> resharding_targets(const CollectionRecord& record);

}  // namespace qdrantd::meta
