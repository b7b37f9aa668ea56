// SPDX-License-Identifier: Apache-2.0
// Where the copies of a shard are and which of them count, and the transfers that are listed.
// Part of meta::CollectionRecord. How to use: values; the set changes by committed entries only.
// Thread safety: values. Invariants: copies that are kDropped are kept for their incarnation, but are
// on no peer any more: peers() and has() do not name them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::meta {

/// How far a shard is that gets its points from another one. Beside the sets: its copies are in
/// sync with each other all the time. Written to disk and wire: do not renumber.
enum class ShardStage : std::uint8_t {
    kActive = 0,
    kPartial = 1,     // points are copied to it, or will be
    kClosing = 2,     // writes in its place wait until the last points are copied
    kActiveRead = 3,  // complete; writes in its place go to both
    kAbandoned = 4,   // the copying was given up
};

struct ShardPlacement {
    ShardId shard;
    std::optional<model::ShardKey> key;  // of a collection with custom sharding
    replication::ReplicaSet set;
    ShardStage stage = ShardStage::kActive;
    /// Its copies refuse writes that were routed by an older CollectionRecord::keys_version.
    std::uint64_t min_keys_version = 0;

    ShardPlacement() = default;
    /// An empty shard on `members`: all of them are in sync, the first one reigns first.
    ShardPlacement(ShardId number, const std::vector<PeerId>& members);

    /// The peers that have a copy, the primary first.
    [[nodiscard]] std::vector<PeerId> peers() const;
    [[nodiscard]] bool has(PeerId peer) const;
    /// Every copy, and `self` has it.
    [[nodiscard]] bool is_only_on(PeerId self) const;
    /// No copy holds what was acknowledged: there is none, or those that are left are dead.
    [[nodiscard]] bool is_lost() const { return set.in_sync_count() == 0; }
    bool operator==(const ShardPlacement&) const = default;
};

/// Written to disk and wire: do not renumber.
enum class TransferMethod : std::uint8_t {
    kStreamRecords = 0,
    kSnapshot = 1,
    kWalDelta = 2,
    kReshardingStreamRecords = 3,
};

/// Tells the transfers of a collection apart.
struct TransferKey {
    ShardId shard;
    std::optional<ShardId> to_shard;  // where the points go to another shard
    PeerId from, to;
    bool operator==(const TransferKey&) const = default;
};

struct Transfer {
    TransferKey key;
    bool keep_source = true;  // `sync` of the API: false moves the copy
    TransferMethod method = TransferMethod::kSnapshot;
    /// Of the points that are copied to another shard: a CountRequest of model/wire.hpp.
    std::string filter;
    bool filled = false;  // the target has data that the log goes on from
    bool operator==(const Transfer&) const = default;
};

}  // namespace qdrantd::meta
