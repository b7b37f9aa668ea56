// SPDX-License-Identifier: Apache-2.0
// A change of the number of shards of one key, or of a collection without keys, by one (spec
// cluster.md §6): up, a new shard gets its part of the points of the others; down, the last one
// gives its points to the others. Part of CollectionRecord; who carries it out is
// cluster/copies/reshard_run.hpp. Thread safety: values. Invariants: one at a time in a collection;
// every step moves the record's keys_version, and is void where another one was faster.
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

/// Written to disk and wire: do not renumber.
enum class ReshardingStage : std::uint8_t {
    kMigrating = 0,       // points are copied; requests use the shards from before
    kClosing = 1,         // writes wait until the last points are copied
    kReadCommitted = 2,   // reads use the new shards; writes wait until every peer does
    kWriteCommitted = 3,  // writes, too; what is left over is removed
    kAborting = 4,        // as before, and what was copied is removed again
    kFinished = 5,        // remembered for who asks for the last steps
};

struct Resharding {
    bool up = true;
    ShardId shard;  // the new one, or the one that goes
    PeerId peer;    // that has it, as the API tells
    std::optional<model::ShardKey> key;
    std::string uuid;
    ReshardingStage stage = ReshardingStage::kMigrating;
    /// keys_version of the last step, and a number that was drawn by who made it.
    std::uint64_t version = 0;
    std::uint64_t owner_token = 0;

    [[nodiscard]] bool over() const { return stage == ReshardingStage::kFinished; }
    /// `shard` takes no requests: not yet, or not any more.
    [[nodiscard]] bool excludes_shard() const;
    [[nodiscard]] bool blocks_writes() const;
    /// Shards that take requests have points that others answer for.
    [[nodiscard]] bool has_foreign_points() const;
    /// It can still be given up.
    [[nodiscard]] bool may_abort() const;
    bool operator==(const Resharding&) const = default;
};

// Changes of the metadata, parts of meta::Change.

/// Begins to change the number of shards of a key, or of a collection without keys, by one.
struct StartResharding {
    std::string collection;
    std::uint64_t incarnation = 0;
    std::optional<model::ShardKey> key;
    PeerId peer;  // none: as the metadata has it
    std::string uuid;
    /// Up: the new shard, whose number does not count. None: down.
    std::optional<ShardPlacement> placed;
    bool operator==(const StartResharding&) const = default;
};
/// The next step, where `expected_version` is the version of the last one; else it changes nothing. From
/// kMigrating to itself somebody else copies from now on. kFinished ends what is being given up,
/// and makes forget what is finished.
struct StepResharding {
    std::string collection;
    std::uint64_t incarnation = 0;
    std::uint64_t expected_version = 0;
    ReshardingStage stage = ReshardingStage::kMigrating;
    std::uint64_t owner_token = 0;
    bool operator==(const StepResharding&) const = default;
};
/// Brings everything back; refused once reads use the new shards.
struct AbortResharding {
    std::string collection;
    std::uint64_t incarnation = 0;
    bool operator==(const AbortResharding&) const = default;
};

/// The shards that points come from, and those that they go to. REQUIRES: one is in the record.
std::vector<ShardId> resharding_sources(const CollectionRecord& record);
std::vector<ShardId> resharding_targets(const CollectionRecord& record);

}  // namespace qdrantd::meta
