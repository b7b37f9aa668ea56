// SPDX-License-Identifier: Apache-2.0
// What the log of a shard's replica holds, and the numbers of the protocol.
// How to use: values; an effect is opaque bytes, shared so that an entry is copied for nothing.
// Thread safety: values; effects are immutable. Units: sequence numbers and epochs count from 1, 0
// means none. Source: docs/replication.md.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::replication {

/// Number of a replica's life in the set: a removal ends it, and answers name it.
using Incarnation = StrongId<struct IncarnationTag, std::uint64_t>;
/// Random number of a process start; 0 names none.
using ProcessStart = StrongId<struct ProcessStartTag, std::uint64_t>;
/// Counts the changes of a replica set.
using SetVersion = StrongId<struct SetVersionTag, std::uint64_t>;
inline constexpr PeerId kNoPeer{};
/// When a write was logged, in microseconds of the peers' common time; 0: before all others. In one
/// log they only grow, but for entries that were merged into it, which keep theirs.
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
    OperationId id;  // origin 0: the first entry of an epoch, or a part of an operation
    Mutation mutation;   // null: changes nothing
    WriteTime time = {};
};

/// What an entry weighs in every limit of Config.
inline constexpr std::size_t kEntryOverheadBytes = 48;
inline std::size_t entry_bytes(const Entry& entry) {
    return (entry.mutation ? entry.mutation->size() : 0) + kEntryOverheadBytes;
}

constexpr OpSeq next(OpSeq seq) { return OpSeq(seq.value + 1); }
/// REQUIRES: seq is not 0.
constexpr OpSeq previous(OpSeq seq) { return OpSeq(seq.value - 1); }

}  // namespace qdrantd::replication
