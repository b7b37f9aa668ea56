// SPDX-License-Identifier: Apache-2.0
// Wire format of the disk inventories that peers send to the Raft leader, and of the leader's
// placement report; see docs/formats/peer-wire.md.
// Decoding rejects an unknown version and trailing bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/cluster/services/placement_service.hpp>

namespace qdrantd::cluster {

/// What a peer reports about its own disk.
struct DiskInventory {
    struct ReplicaEntry {
        std::uint64_t uid = 0;  // of the collection
        ShardId shard;
        std::uint64_t bytes = 0;
        bool operator==(const ReplicaEntry&) const = default;
    };
    bool accepts_replicas = true;  // it is not a listener and loads its shards
    std::string zone;              // as configured; the metadata may not have it yet
    std::optional<std::uint64_t> free_bytes;
    std::vector<ReplicaEntry> replicas;
    bool operator==(const DiskInventory&) const = default;
};

void serialize(WireCodec& codec, DiskInventory& inventory);
void serialize(WireCodec& codec, PlacementReport& report);

}  // namespace qdrantd::cluster
