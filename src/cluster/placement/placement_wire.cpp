// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_wire.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kPlacementWireVersion = 1;

void optional_varint(WireCodec& codec, auto& field) {
    codec.optional(field, [&](auto& value) { codec.varint(value); });
}

}  // namespace

void serialize(WireCodec& codec, DiskInventory& inventory) {
    codec.constant(kPlacementWireVersion);
    codec.varint(inventory.accepts_replicas);
    codec.str(inventory.zone);
    optional_varint(codec, inventory.free_bytes);
    codec.list(inventory.replicas, [&](DiskInventory::ReplicaEntry& replica) {
        codec.varint(replica.uid, replica.shard, replica.bytes);
    });
    codec.require_end();
}

void serialize(WireCodec& codec, PlacementReport& report) {
    codec.constant(kPlacementWireVersion);
    codec.varint(report.enabled, report.paused, report.grace_sec, report.transfers_max,
                 report.copy_bytes_per_sec);
    codec.list(report.peers, [&](PeerPlacement& peer) {
        codec.u64(peer.peer);
        codec.str(peer.zone);
        codec.varint(peer.unresponsive_ms, peer.replicas, peer.bytes);
        optional_varint(codec, peer.free_bytes);
        optional_varint(codec, peer.drain_since);
        codec.varint(peer.replicas_at_drain_start);
    });
    codec.list(report.steps, [&](PlacementStep& step) {
        codec.varint(step.kind, step.reason);
        codec.str(step.collection);
        codec.varint(step.shard);
        codec.u64(step.from, step.to, step.leaving);
        codec.varint(step.started, step.ready, step.wait_ms);
        codec.str(step.explanation);
    });
    codec.list(report.obstacles, [&](PlacementObstacle& obstacle) {
        codec.str(obstacle.collection);
        codec.varint(obstacle.shard);
        codec.u64(obstacle.peer);
        codec.str(obstacle.explanation);
    });
    codec.require_end();
}

}  // namespace qdrantd::cluster
