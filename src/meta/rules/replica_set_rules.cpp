// SPDX-License-Identifier: Apache-2.0
#include "meta/rules/replica_set_rules.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/meta/command.hpp>

namespace qdrantd::meta {

using replication::ChangeKind;
using replication::ReplicaRecord;
using replication::ReplicaState;
using replication::Incarnation;
using replication::kNoPeer;
using replication::ReplicaSet;
using replication::SetChange;

namespace {

SetChange made_for(const ReplicaSet& set, ChangeKind kind, PeerId peer) {
    SetChange change;
    change.kind = kind;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = peer;
    // What the leader granted is not known here.
    change.lease_ms = kLongestLeaseMs;
    return change;
}

/// The member that reigns after `leaving`, if possible one whose index is complete; null when there
/// is none.
const ReplicaRecord* successor(const ReplicaSet& set, PeerId leaving) {
    const ReplicaRecord* best = nullptr;
    for (const auto& copy : set.replicas) {
        if (!copy.in_sync || copy.peer == leaving) continue;
        const bool better = copy.state == ReplicaState::kActive && best != nullptr &&
                            best->state != ReplicaState::kActive;
        if (best == nullptr || better) best = &copy;
    }
    return best;
}

/// The last member: what it held is lost. The copies that are left miss an unknown part of it, so
/// that none reigns by itself; the set without members says so.
void lose(ReplicaSet& set, ReplicaRecord& last) {
    if (last.in_sync) last.lease_ms = kLongestLeaseMs;
    last.in_sync = false;
    last.state = ReplicaState::kDropped;
    last.incarnation.value += 1;
    for (auto& copy : set.replicas) {
        if (copy.state != ReplicaState::kDropped) copy.state = ReplicaState::kDead;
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
    auto* copy = set.find(peer);
    if (copy == nullptr || copy->state == ReplicaState::kDropped) return false;
    if (copy->in_sync || set.primary == peer) {
        const auto* next = successor(set, peer);
        if (next == nullptr) {
            lose(set, *copy);
            return true;
        }
        auto change = made_for(set, ChangeKind::kRemove, peer);
        if (set.primary == peer) {
            change = made_for(set, ChangeKind::kPromote, next->peer);
            change.start = start_of(starts, next->peer);
            change.removed = peer;
        }
        QD_ASSERT(replication::apply(set, change));
    }
    auto gone = made_for(set, ChangeKind::kSetState, peer);
    gone.state = ReplicaState::kDropped;
    QD_ASSERT(replication::apply(set, gone));
    return true;
}

bool remove_member(ReplicaSet& set, PeerId peer) {
    return replication::apply(set, made_for(set, ChangeKind::kRemove, peer));
}

void keep_only_replica(ReplicaSet& set, PeerId self) {
    depose(set);
    auto* own = set.find(self);
    const bool others = set.replicas.size() > 1 || own == nullptr || !own->in_sync;
    if (!others) {
        set.primary = self;
        return;
    }
    ReplicaRecord copy;
    copy.peer = self;
    if (own != nullptr) copy.incarnation.value = own->incarnation.value + 1;
    copy.in_sync = true;
    copy.state = ReplicaState::kActive;
    set.replicas = {copy};
    set.primary = self;
    set.epoch.value += 1;
}

void depose(ReplicaSet& set) {
    set.primary_start = {};
    set.version.value += 1;
}

Epoch first_epoch_after_reinit(Epoch last, PeerId survivor) {
    constexpr std::uint64_t kReigns = std::uint64_t{1} << 32U;  // of one line
    constexpr std::uint64_t kSurvivors = std::uint64_t{1} << 20U;
    const auto own = checksum64(std::to_string(survivor.value)) % kSurvivors;
    return Epoch((last.value / kReigns + 1 + own) * kReigns);
}

std::uint32_t next_shard_after(const std::vector<ShardPlacement>& shards) {
    std::uint32_t next = 1;
    for (const auto& placement : shards)
        next = std::max(next, placement.shard.value + 1);
    return next;
}

}  // namespace qdrantd::meta
