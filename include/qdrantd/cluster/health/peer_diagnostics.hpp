// SPDX-License-Identifier: Apache-2.0
// What a peer tells others of itself that the metadata does not say: room on its disk and in its
// memory, and which of its copies are not well. Thread safety: values, pure functions. Errors:
// kFormat for damaged bytes. Units: bytes. Format: docs/formats/peer-wire.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::cluster {

struct ReplicaProblem {
    /// Written to the wire: do not renumber. The first ones are those of shard::ReplicaFault.
    enum class Kind : std::uint8_t {
        kCorrupt = 0,
        kNotOpened = 1,
        kIndex = 2,        // a payload index could not be built
        kClosed = 3,       // in recovery mode
        kTransferStalled = 4,        // nothing has come for it for a while, though it is to be filled
        kDegradedPrimary = 5,      // it takes writes alone, for no majority of peers is there
        kUnmerged = 16,    // it holds writes without quorum; `reason`: why they cannot be merged
        kSuperseded = 17,  // it is quarantined with writes that a forced operation replaced
    };
    ShardAddress shard;
    Kind kind = Kind::kNotOpened;
    bool serves = false;           // it answers with what it has
    std::uint64_t seconds = 0;     // for so long, where that is known
    std::uint64_t operations = 0;  // that may have one copy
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
    /// Of what is told; a peer with more has other worries.
    static constexpr std::size_t kProblemsMax = 10'000;

    bool opened = true;  // the collections that it had when it started
    std::optional<std::string> recovery_mode;
    std::uint64_t disk_bytes = 0, disk_free = 0;      // 0 bytes: nothing is known
    std::uint64_t memory_bytes = 0, memory_free = 0;  // the same
    std::vector<ReplicaProblem> problems;
    std::vector<StaleReplica> stale_replicas;  // at most kProblemsMax; older versions send none
    bool operator==(const PeerDiagnostics&) const = default;
};

std::string encode(const PeerDiagnostics& diagnostics);
/// What later versions add at the end is left out.
Result<PeerDiagnostics> decode_peer_diagnostics(std::string_view bytes);

}  // namespace qdrantd::cluster
