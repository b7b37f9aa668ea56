// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/replication/replica_set.hpp>

#include "replication/mutant.hpp"

namespace qdrantd::replication {
namespace {

void remove_replica(ReplicaRecord& replica, std::uint32_t lease_ms) {
    if (replica.in_sync) replica.lease_ms = lease_ms;
    replica.in_sync = false;
    replica.incarnation.value += 1;
    replica.state = ReplicaState::kDead;
}

bool admit(ReplicaSet& set, const SetChange& change) {
    auto* replica = set.find(change.peer);
    if (replica == nullptr || replica->in_sync || replica->incarnation != change.incarnation ||
        replica->state != ReplicaState::kCatchingUp)
        return false;
    replica->in_sync = true;
    replica->lease_ms = 0;
    return true;
}

bool remove(ReplicaSet& set, const SetChange& change) {
    auto* replica = set.find(change.peer);
    const bool fenced = change.start != ProcessStart{};
    if (replica == nullptr || (replica->in_sync && set.in_sync_count() == 1)) return false;
    // Only a promotion replaces a primary, unless it is fenced and therefore not acting as primary.
    if (set.primary == change.peer && replica->in_sync && !fenced) return false;
    if (!replica->in_sync && !fenced) return false;
    if (replica->in_sync) {
        remove_replica(*replica, change.lease_ms);
        if (change.state == ReplicaState::kListener) replica->state = ReplicaState::kListener;
    } else {
        replica->incarnation.value += 1;
    }
    if (fenced) replica->unfenced_start = change.start;
    return true;
}

bool promote(ReplicaSet& set, const SetChange& change) {
    auto* replica = set.find(change.peer);
    const bool member =
        replica != nullptr && (replica->in_sync || mutant(Mutant::kPromoteLongestLog));
    if (!member || change.removed == change.peer) return false;
    if (auto* old = set.find(change.removed); old != nullptr && old->in_sync)
        remove_replica(*old, change.lease_ms);
    replica->in_sync = true;
    replica->state = ReplicaState::kActive;
    // A cluster that split off may keep issuing epochs, so leave a gap that it will not reach.
    constexpr std::uint64_t kEpochGap = std::uint64_t{1} << 31U;
    set.epoch.value =
        change.epoch_floor > set.epoch ? change.epoch_floor.value + kEpochGap : set.epoch.value + 1;
    set.primary = change.peer;
    set.primary_start = change.start;
    return true;
}

bool force_promote(ReplicaSet& set, const SetChange& change) {
    auto* chosen = set.find(change.peer);
    if (chosen == nullptr || chosen->state == ReplicaState::kDropped) return false;
    const bool adopts = change.epoch_floor != Epoch(0);
    // The shard continued without this replica, so its degraded writes must be merged instead.
    if (adopts && !chosen->in_sync && !mutant(Mutant::kOutsiderAdopted)) return false;
    for (auto& replica : set.replicas) {
        if (replica.peer == change.peer || replica.state == ReplicaState::kDropped) continue;
        if (adopts && mutant(Mutant::kAdoptionKeepsOthers)) continue;
        remove_replica(replica, change.lease_ms);
    }
    chosen->incarnation.value += 1;
    chosen->in_sync = true;
    chosen->state = ReplicaState::kActive;
    chosen->lease_ms = 0;
    chosen->unfenced_start = change.start;
    set.epoch.value = std::max(set.epoch, change.epoch_floor).value + 1;
    set.primary = change.peer;
    set.primary_start = change.start;
    if (!adopts) set.forced_promotions += 1;
    return true;
}

bool set_state(ReplicaSet& set, const SetChange& change) {
    auto* replica = set.find(change.peer);
    if (change.state == ReplicaState::kActive) {
        if (replica == nullptr || !replica->in_sync || replica->state == ReplicaState::kActive)
            return false;
        replica->state = ReplicaState::kActive;
        return true;
    }
    if (replica == nullptr) {
        if (change.state == ReplicaState::kDropped || change.peer == kNoPeer) return false;
        ReplicaRecord added;
        added.peer = change.peer;
        added.state = change.state;
        const auto at = std::lower_bound(
            set.replicas.begin(), set.replicas.end(), change.peer,
            [](const ReplicaRecord& record, PeerId peer) { return record.peer < peer; });
        set.replicas.insert(at, added);
        return true;
    }
    if (replica->in_sync || replica->state == change.state) return false;
    // Dropping or re-adding a replica starts a new incarnation, which voids earlier responses.
    if (replica->state == ReplicaState::kDropped || change.state == ReplicaState::kDropped)
        replica->incarnation.value += 1;
    replica->state = change.state;
    return true;
}

}  // namespace

const ReplicaRecord* ReplicaSet::find(PeerId peer) const {
    for (const auto& replica : replicas) {
        if (replica.peer == peer) return &replica;
    }
    return nullptr;
}

ReplicaRecord* ReplicaSet::find(PeerId peer) {
    return const_cast<ReplicaRecord*>(static_cast<const ReplicaSet*>(this)->find(peer));
}

bool ReplicaSet::in_sync(PeerId peer) const {
    const auto* replica = find(peer);
    return replica != nullptr && replica->in_sync;
}

std::size_t ReplicaSet::in_sync_count() const {
    return static_cast<std::size_t>(
        std::count_if(replicas.begin(), replicas.end(),
                      [](const ReplicaRecord& replica) { return replica.in_sync; }));
}

std::vector<PeerId> removed_by(const ReplicaSet& set, const SetChange& change) {
    std::vector<PeerId> peers;
    for (const auto& replica : set.replicas) {
        const bool named =
            (change.kind == ChangeKind::kRemove && replica.peer == change.peer) ||
            (change.kind == ChangeKind::kPromote && replica.peer == change.removed) ||
            (change.kind == ChangeKind::kForcePromote && replica.peer != change.peer);
        if (named && replica.in_sync) peers.push_back(replica.peer);
    }
    return peers;
}

bool apply(ReplicaSet& set, const SetChange& change) {
    if (change.epoch != set.epoch && !mutant(Mutant::kEpochIgnored)) return false;
    if (change.version != set.version && !mutant(Mutant::kVersionIgnored)) return false;
    bool changed = false;
    switch (change.kind) {
        case ChangeKind::kAdmit:
            changed = admit(set, change);
            break;
        case ChangeKind::kRemove:
            changed = remove(set, change);
            break;
        case ChangeKind::kPromote:
            changed = promote(set, change);
            break;
        case ChangeKind::kForcePromote:
            changed = force_promote(set, change);
            break;
        case ChangeKind::kSetState:
            changed = set_state(set, change);
            break;
    }
    if (changed) set.version.value += 1;
    return changed;
}

}  // namespace qdrantd::replication
