// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/replica_codec.hpp>

#include <fmt/core.h>

namespace qdrantd::meta {

using replication::ChangeKind;
using replication::ReplicaRecord;
using replication::ReplicaSet;
using replication::ReplicaState;
using replication::SetChange;

namespace {

Result<ReplicaState> read_state(ByteReader& in) {
    const auto value = in.u8();
    if (value > static_cast<std::uint8_t>(ReplicaState::kListener))
        return Error{ErrorCode::kFormat, fmt::format("unknown replica state {}", value)};
    return static_cast<ReplicaState>(value);
}

/// Set in a change's kind byte if an epoch floor follows the other fields.
constexpr std::uint8_t kHasEpochFloor = 0x80;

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
    for (const auto& replica : set.replicas) {
        out.u64(replica.peer.value);
        out.varint(replica.incarnation.value);
        out.u8(replica.in_sync ? 1 : 0);
        out.u8(static_cast<std::uint8_t>(replica.state));
        out.varint(replica.lease_ms);
        out.u64(replica.unfenced_start.value);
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
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        ReplicaRecord replica;
        replica.peer.value = in.u64();
        replica.incarnation.value = in.varint();
        replica.in_sync = in.u8() != 0;
        QD_ASSIGN(replica.state, read_state(in));
        replica.lease_ms = read_u32(in);
        replica.unfenced_start.value = in.u64();
        set.replicas.push_back(replica);
    }
    return set;
}

void write_set_change(ByteWriter& out, const SetChange& change) {
    const bool has_epoch_floor = change.epoch_floor != Epoch(0);
    out.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(change.kind) |
                                     (has_epoch_floor ? kHasEpochFloor : 0)));
    out.varint(change.epoch.value);
    out.varint(change.version.value);
    out.u64(change.peer.value);
    out.varint(change.incarnation.value);
    out.u64(change.start.value);
    out.u64(change.removed.value);
    out.varint(change.lease_ms);
    out.u8(static_cast<std::uint8_t>(change.state));
    if (has_epoch_floor) out.varint(change.epoch_floor.value);
}

Result<SetChange> read_set_change(ByteReader& in) {
    SetChange change;
    const auto value = in.u8();
    const auto kind = static_cast<std::uint8_t>(value & ~kHasEpochFloor);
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
    if ((value & kHasEpochFloor) != 0) change.epoch_floor.value = in.varint();
    return change;
}

}  // namespace qdrantd::meta
