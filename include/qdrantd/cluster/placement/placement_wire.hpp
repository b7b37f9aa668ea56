// SPDX-License-Identifier: Apache-2.0
// What peers tell the consensus leader of their disks and copies, and what the leader tells others
// of its plan. How to use: encode() on one side, decode_…() on the other. Thread safety: pure
// functions. Errors: kFormat for another version, or bytes that end early or late. Nothing is sized
// by a number that was read. Format: docs/formats/peer-wire.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/services/placement_service.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::cluster {

/// Of a peer itself.
struct DiskInventory {
    struct ReplicaEntry {
        std::uint64_t uid = 0;  // of the collection
        ShardId shard;
        std::uint64_t bytes = 0;
        bool operator==(const ReplicaEntry&) const = default;
    };
    bool accepts_replicas = true;  // it is no listener, and loads its shards
    std::string zone;          // that it is set to; the metadata may not say so yet
    std::optional<std::uint64_t> free_bytes;
    std::vector<ReplicaEntry> replicas;
    bool operator==(const DiskInventory&) const = default;
};

std::string encode(const DiskInventory& stock);
Result<DiskInventory> decode_disk_inventory(std::string_view bytes);
std::string encode(const PlacementReport& report);
Result<PlacementReport> decode_report(std::string_view bytes);

}  // namespace qdrantd::cluster
