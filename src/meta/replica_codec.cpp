// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/replica_codec.hpp>

#include <fmt/core.h>

namespace qdrantd::meta {

using replication::ChangeKind;
using replication::ReplicaRecord;
using replication::ReplicaState;
using replication::ReplicaSet;
using replication::SetChange;

namespace {

Result<ReplicaState> read_state(ByteReader& in) {
    const auto word = in.u8();
    if (word > static_cast<std::uint8_t>(ReplicaState::kListener))
        return Error{ErrorCode::kFormat, fmt::format("a copy in the unknown state {}", word)};
    return static_cast<ReplicaState>(word);
}

/// In the word of a change's kind: an epoch follows, which the new one is above.
constexpr std::uint8_t kHasAbove = 0x80;

std::uint32_t read_u32(ByteReader& in) { return static_cast<std::uint32_t>(in.varint()); }

}  // namespace

void write_replica_set(ByteWriter& out, const ReplicaSet& set) {
    out.varint(set.epoch.value);
    out.u64(set.primary.value);
    out.u64(set.primary_start.value);
    out.varint(set.version.value);
    out.varint(set.write_consistency_factor);
    out.varint(set.forced_promotions);
    out.varint(set.replicas.size());
    for (const auto& copy : set.replicas) {
        out.u64(copy.peer.value);
        out.varint(copy.incarnation.value);
        out.u8(copy.in_sync ? 1 : 0);
        out.u8(static_cast<std::uint8_t>(copy.state));
        out.varint(copy.lease_ms);
        out.u64(copy.unfenced_start.value);
    }
}

Result<ReplicaSet> read_replica_set(ByteReader& in) {
    ReplicaSet set;
    set.epoch.value = in.varint();
    set.primary.value = in.u64();
    set.primary_start.value = in.u64();
    set.version.value = in.varint();
    set.write_consistency_factor = read_u32(in);
    set.forced_promotions = in.varint();
    for (auto left = in.varint(); left > 0 && in.ok(); --left) {
        ReplicaRecord copy;
        copy.peer.value = in.u64();
        copy.incarnation.value = in.varint();
        copy.in_sync = in.u8() != 0;
        QD_ASSIGN(copy.state, read_state(in));
        copy.lease_ms = read_u32(in);
        copy.unfenced_start.value = in.u64();
        set.replicas.push_back(copy);
    }
    return set;
}

void write_set_change(ByteWriter& out, const SetChange& change) {
    const bool epoch_floor = change.epoch_floor != Epoch(0);
    out.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(change.kind) |
                                     (epoch_floor ? kHasAbove : 0)));
    out.varint(change.epoch.value);
    out.varint(change.version.value);
    out.u64(change.peer.value);
    out.varint(change.incarnation.value);
    out.u64(change.start.value);
    out.u64(change.removed.value);
    out.varint(change.lease_ms);
    out.u8(static_cast<std::uint8_t>(change.state));
    if (epoch_floor) out.varint(change.epoch_floor.value);
}

Result<SetChange> read_set_change(ByteReader& in) {
    SetChange change;
    const auto word = in.u8();
    const auto kind = static_cast<std::uint8_t>(word & ~kHasAbove);
    if (kind > static_cast<std::uint8_t>(ChangeKind::kSetState))
        return Error{ErrorCode::kFormat, fmt::format("a replica change of unknown kind {}", kind)};
    change.kind = static_cast<ChangeKind>(kind);
    change.epoch.value = in.varint();
    change.version.value = in.varint();
    change.peer.value = in.u64();
    change.incarnation.value = in.varint();
    change.start.value = in.u64();
    change.removed.value = in.u64();
    change.lease_ms = read_u32(in);
    QD_ASSIGN(change.state, read_state(in));
    if ((word & kHasAbove) != 0) change.epoch_floor.value = in.varint();
    return change;
}

}  // namespace qdrantd::meta
