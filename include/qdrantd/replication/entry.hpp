// SPDX-License-Identifier: Apache-2.0
// Entries of a shard replica's log, and the identifiers of the replication protocol (see
// docs/internals/replication.md).
// Ownership: values. A mutation is an opaque, immutable, shared buffer, so entries are cheap to
// copy.
// Units: sequence numbers and epochs start at 1; 0 means none.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::replication {

/// Numbers a replica's memberships in the replica set. A removal ends an incarnation, and every
/// response carries the sender's incarnation.
using Incarnation = StrongId<struct IncarnationTag, std::uint64_t>;
/// A random number that identifies one run of a process; 0 means none.
using ProcessStart = StrongId<struct ProcessStartTag, std::uint64_t>;
/// Counts the changes of a replica set.
using SetVersion = StrongId<struct SetVersionTag, std::uint64_t>;
inline constexpr PeerId kNoPeer{};
/// The time at which a write was appended, in microseconds of cluster time; 0 precedes all other
/// times. Times increase along a log, except that merged entries keep their original times.
using WriteTime = StrongId<struct WriteTimeTag, std::uint64_t>;

using Mutation = std::shared_ptr<const std::string>;

struct LogPosition {
    Epoch epoch;
    OpSeq seq;
    constexpr auto operator<=>(const LogPosition&) const = default;
};

/// An epoch and the sequence number of its first entry.
struct EpochStart {
    Epoch epoch;
    OpSeq first;
    constexpr auto operator<=>(const EpochStart&) const = default;
};

struct Entry {
    LogPosition position;
    // Origin 0 marks the first entry of an epoch or a non-final part of an operation.
    OperationId id;
    Mutation mutation;  // Null for a no-op.
    WriteTime time = {};
};

/// The fixed size that each entry adds towards the byte limits in Config.
inline constexpr std::size_t kEntryOverheadBytes = 48;
inline std::size_t entry_bytes(const Entry& entry) {
    return (entry.mutation ? entry.mutation->size() : 0) + kEntryOverheadBytes;
}

constexpr OpSeq next(OpSeq seq) { return OpSeq(seq.value + 1); }
/// REQUIRES: seq is not 0.
constexpr OpSeq previous(OpSeq seq) { return OpSeq(seq.value - 1); }

}  // namespace qdrantd::replication
