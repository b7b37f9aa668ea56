// SPDX-License-Identifier: Apache-2.0
#include "meta/rules/replica_set_rules.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/meta/command.hpp>

namespace qdrantd::meta {

using replication::ChangeKind;
using replication::Incarnation;
using replication::kNoPeer;
using replication::ReplicaRecord;
using replication::ReplicaSet;
using replication::ReplicaState;
using replication::SetChange;

namespace {

SetChange change_for(const ReplicaSet& set, ChangeKind kind, PeerId peer) {
    SetChange change;
    change.kind = kind;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = peer;
    // The leader's grants are unknown here, so assume the longest lease.
    change.lease_ms = kLongestLeaseMs;
    return change;
}

/// Returns the in-sync replica that succeeds `leaving`, preferably one whose index is complete, or
/// null if there is none.
const ReplicaRecord* successor(const ReplicaSet& set, PeerId leaving) {
    const ReplicaRecord* best = nullptr;
    for (const auto& replica : set.replicas) {
        if (!replica.in_sync || replica.peer == leaving) continue;
        const bool better = replica.state == ReplicaState::kActive && best != nullptr &&
                            best->state != ReplicaState::kActive;
        if (best == nullptr || better) best = &replica;
    }
    return best;
}

/// Drops the last in-sync replica. The remaining replicas lack an unknown part of its data, so the
/// in-sync set stays empty and none of them is promoted automatically.
void drop_last_in_sync(ReplicaSet& set, ReplicaRecord& last) {
    if (last.in_sync) last.lease_ms = kLongestLeaseMs;
    last.in_sync = false;
    last.state = ReplicaState::kDropped;
    last.incarnation.value += 1;
    for (auto& replica : set.replicas) {
        if (replica.state != ReplicaState::kDropped) replica.state = ReplicaState::kDead;
    }
    set.primary = kNoPeer;
    set.primary_start = {};
    set.epoch.value += 1;
    set.version.value += 1;
    set.forced_promotions += 1;
}

}  // namespace

replication::ProcessStart start_of(const StartTable& starts, PeerId peer) {
    const auto found = starts.find(peer);
    return found == starts.end() ? replication::ProcessStart{} : found->second;
}

bool drop_replica_from_set(ReplicaSet& set, PeerId peer, const StartTable& starts) {
    auto* replica = set.find(peer);
    if (replica == nullptr || replica->state == ReplicaState::kDropped) return false;
    if (replica->in_sync || set.primary == peer) {
        const auto* next = successor(set, peer);
        if (next == nullptr) {
            drop_last_in_sync(set, *replica);
            return true;
        }
        auto change = change_for(set, ChangeKind::kRemove, peer);
        if (set.primary == peer) {
            change = change_for(set, ChangeKind::kPromote, next->peer);
            change.start = start_of(starts, next->peer);
            change.removed = peer;
        }
        QD_ASSERT(replication::apply(set, change));
    }
    auto drop = change_for(set, ChangeKind::kSetState, peer);
    drop.state = ReplicaState::kDropped;
    QD_ASSERT(replication::apply(set, drop));
    return true;
}

bool remove_member(ReplicaSet& set, PeerId peer) {
    return replication::apply(set, change_for(set, ChangeKind::kRemove, peer));
}

void keep_only_replica(ReplicaSet& set, PeerId self) {
    depose(set);
    auto* own = set.find(self);
    const bool others = set.replicas.size() > 1 || own == nullptr || !own->in_sync;
    if (!others) {
        set.primary = self;
        return;
    }
    ReplicaRecord replica;
    replica.peer = self;
    if (own != nullptr) replica.incarnation.value = own->incarnation.value + 1;
    replica.in_sync = true;
    replica.state = ReplicaState::kActive;
    set.replicas = {replica};
    set.primary = self;
    set.epoch.value += 1;
}

void depose(ReplicaSet& set) {
    set.primary_start = {};
    set.version.value += 1;
}

Epoch first_epoch_after_reinit(Epoch last, PeerId survivor) {
    // The epochs reserved for one cluster.
    constexpr std::uint64_t kEpochsPerCluster = std::uint64_t{1} << 32U;
    constexpr std::uint64_t kSurvivors = std::uint64_t{1} << 20U;
    const auto slot = checksum64(std::to_string(survivor.value)) % kSurvivors;
    return Epoch((last.value / kEpochsPerCluster + 1 + slot) * kEpochsPerCluster);
}

std::uint32_t next_shard_after(const std::vector<ShardPlacement>& shards) {
    std::uint32_t next = 1;
    for (const auto& placement : shards)
        next = std::max(next, placement.shard.value + 1);
    return next;
}

}  // namespace qdrantd::meta
