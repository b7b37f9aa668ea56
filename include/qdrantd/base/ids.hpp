// SPDX-License-Identifier: Apache-2.0
// Distinct types for identifiers that must not be mixed up. They are ordered, hashable values
// without implicit conversions.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>

namespace qdrantd {

template <typename Tag, typename Value>
struct StrongId {
    Value value{};

    constexpr StrongId() = default;
    constexpr explicit StrongId(Value v) : value(v) {}
    constexpr auto operator<=>(const StrongId&) const = default;
};

using PeerId = StrongId<struct PeerIdTag, std::uint64_t>;
using ShardId = StrongId<struct ShardIdTag, std::uint32_t>;
/// The number of a primary's term for a shard. It increases with every promotion.
using Epoch = StrongId<struct EpochTag, std::uint64_t>;
/// The sequence number of an operation in a shard. It starts at 1 and has no gaps.
using OpSeq = StrongId<struct OpSeqTag, std::uint64_t>;
/// The dense index of a point version in a segment. It is local to one replica, so it is never sent
/// to or compared with another.
using Slot = std::uint32_t;
inline constexpr Slot kNoSlot = UINT32_MAX;

/// Identifies one write across all its retries.
struct OperationId {
    std::uint64_t origin = 0;   // chosen at random when the coordinator process starts
    std::uint64_t counter = 0;  // incremented for each operation of that process
    constexpr auto operator<=>(const OperationId&) const = default;
};

}  // namespace qdrantd

template <typename Tag, typename Value>
struct std::hash<qdrantd::StrongId<Tag, Value>> {
    std::size_t operator()(const qdrantd::StrongId<Tag, Value>& id) const noexcept {
        return std::hash<Value>{}(id.value);
    }
};
