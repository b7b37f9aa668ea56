// SPDX-License-Identifier: Apache-2.0
// What a peer reports about itself beyond the metadata: its free disk space and memory, and the
// problems of its replicas. The format is in docs/formats/peer-wire.md.
// Units: bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::cluster {

struct ReplicaProblem {
    /// Sent on the wire, so do not renumber. The first values match shard::ReplicaFault.
    enum class Kind : std::uint8_t {
        kCorrupt = 0,
        kNotOpened = 1,
        kIndex = 2,            // a payload index could not be built
        kClosed = 3,           // in recovery mode
        kTransferStalled = 4,  // its resync has made no progress for a while
        kDegradedPrimary = 5,  // it accepts writes without quorum
        /// It holds writes accepted without quorum. `reason` says why they cannot be merged.
        kUnmerged = 16,
        kSuperseded = 17,  // it is quarantined with writes that a forced operation replaced
    };
    ShardAddress shard;
    Kind kind = Kind::kNotOpened;
    bool serves = false;           // the replica still serves the data that it has
    std::uint64_t seconds = 0;     // the duration of the problem, if known
    std::uint64_t operations = 0;  // that may exist on this replica only
    std::string reason;
    bool operator==(const ReplicaProblem&) const = default;
};

/// A healthy replica outside the in-sync set, and therefore a candidate for a forced promotion.
struct StaleReplica {
    ShardAddress shard;
    replication::LogPosition log_end;
    bool operator==(const StaleReplica&) const = default;
};

struct PeerDiagnostics {
    /// Bounds the size of a report; further problems are omitted.
    static constexpr std::size_t kProblemsMax = 10'000;

    bool opened = true;  // the collections present at start-up are open
    std::optional<std::string> recovery_mode;
    std::uint64_t disk_bytes = 0, disk_free = 0;      // a total of 0 means unknown
    std::uint64_t memory_bytes = 0, memory_free = 0;  // likewise
    std::vector<ReplicaProblem> problems;
    std::vector<StaleReplica> stale_replicas;  // at most kProblemsMax; older versions send none
    bool operator==(const PeerDiagnostics&) const = default;
};

void serialize(WireCodec& codec, PeerDiagnostics& diagnostics);

}  // namespace qdrantd::cluster
