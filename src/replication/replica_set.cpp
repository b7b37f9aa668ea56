// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/replication/replica_set.hpp>

#include "replication/mutant.hpp"

namespace qdrantd::replication {
namespace {

void remove_copy(ReplicaRecord& copy, std::uint32_t lease_ms) {
    if (copy.in_sync) copy.lease_ms = lease_ms;
    copy.in_sync = false;
    copy.incarnation.value += 1;
    copy.state = ReplicaState::kDead;
}

bool admit(ReplicaSet& set, const SetChange& change) {
    auto* copy = set.find(change.peer);
    if (copy == nullptr || copy->in_sync || copy->incarnation != change.incarnation ||
        copy->state != ReplicaState::kCatchingUp)
        return false;
    copy->in_sync = true;
    copy->lease_ms = 0;
    return true;
}

bool remove(ReplicaSet& set, const SetChange& change) {
    auto* copy = set.find(change.peer);
    const bool doubts = change.start != ProcessStart{};
    if (copy == nullptr || (copy->in_sync && set.in_sync_count() == 1)) return false;
    // A primary is replaced by a promotion, except by its own doubt: it does not reign then.
    if (set.primary == change.peer && copy->in_sync && !doubts) return false;
    if (!copy->in_sync && !doubts) return false;
    if (copy->in_sync) {
        remove_copy(*copy, change.lease_ms);
        if (change.state == ReplicaState::kListener) copy->state = ReplicaState::kListener;
    } else {
        copy->incarnation.value += 1;
    }
    if (doubts) copy->unfenced_start = change.start;
    return true;
}

bool promote(ReplicaSet& set, const SetChange& change) {
    auto* copy = set.find(change.peer);
    const bool member = copy != nullptr && (copy->in_sync || mutant(Mutant::kPromoteLongestLog));
    if (!member || change.removed == change.peer) return false;
    if (auto* old = set.find(change.removed); old != nullptr && old->in_sync)
        remove_copy(*old, change.lease_ms);
    copy->in_sync = true;
    copy->state = ReplicaState::kActive;
    // A line of another cluster may go on, and must not come to the same number.
    constexpr std::uint64_t kFar = std::uint64_t{1} << 31U;
    set.epoch.value = change.epoch_floor > set.epoch ? change.epoch_floor.value + kFar : set.epoch.value + 1;
    set.primary = change.peer;
    set.primary_start = change.start;
    return true;
}

bool force_promote(ReplicaSet& set, const SetChange& change) {
    auto* chosen = set.find(change.peer);
    if (chosen == nullptr || chosen->state == ReplicaState::kDropped) return false;
    const bool adopts = change.epoch_floor != Epoch(0);
    // Another line went on without it: what it took alone is merged into that one.
    if (adopts && !chosen->in_sync && !mutant(Mutant::kOutsiderAdopted)) return false;
    for (auto& copy : set.replicas) {
        if (copy.peer == change.peer || copy.state == ReplicaState::kDropped) continue;
        if (adopts && mutant(Mutant::kAdoptionKeepsOthers)) continue;
        remove_copy(copy, change.lease_ms);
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
    auto* copy = set.find(change.peer);
    if (change.state == ReplicaState::kActive) {
        if (copy == nullptr || !copy->in_sync || copy->state == ReplicaState::kActive) return false;
        copy->state = ReplicaState::kActive;
        return true;
    }
    if (copy == nullptr) {
        if (change.state == ReplicaState::kDropped || change.peer == kNoPeer) return false;
        ReplicaRecord fresh;
        fresh.peer = change.peer;
        fresh.state = change.state;
        const auto at = std::lower_bound(
            set.replicas.begin(), set.replicas.end(), change.peer,
            [](const ReplicaRecord& record, PeerId peer) { return record.peer < peer; });
        set.replicas.insert(at, fresh);
        return true;
    }
    if (copy->in_sync || copy->state == change.state) return false;
    // Leaving or entering the list begins another life: answers of the former one are void.
    if (copy->state == ReplicaState::kDropped || change.state == ReplicaState::kDropped)
        copy->incarnation.value += 1;
    copy->state = change.state;
    return true;
}

}  // namespace

const ReplicaRecord* ReplicaSet::find(PeerId peer) const {
    for (const auto& copy : replicas) {
        if (copy.peer == peer) return &copy;
    }
    return nullptr;
}

ReplicaRecord* ReplicaSet::find(PeerId peer) {
    return const_cast<ReplicaRecord*>(static_cast<const ReplicaSet*>(this)->find(peer));
}

bool ReplicaSet::in_sync(PeerId peer) const {
    const auto* copy = find(peer);
    return copy != nullptr && copy->in_sync;
}

std::size_t ReplicaSet::in_sync_count() const {
    return static_cast<std::size_t>(std::count_if(
        replicas.begin(), replicas.end(), [](const ReplicaRecord& copy) { return copy.in_sync; }));
}

std::vector<PeerId> removed_by(const ReplicaSet& set, const SetChange& change) {
    std::vector<PeerId> peers;
    for (const auto& copy : set.replicas) {
        const bool named = (change.kind == ChangeKind::kRemove && copy.peer == change.peer) ||
                           (change.kind == ChangeKind::kPromote && copy.peer == change.removed) ||
                           (change.kind == ChangeKind::kForcePromote && copy.peer != change.peer);
        if (named && copy.in_sync) peers.push_back(copy.peer);
    }
    return peers;
}

bool apply(ReplicaSet& set, const SetChange& change) {
    if (change.epoch != set.epoch && !mutant(Mutant::kEpochIgnored)) return false;
    if (change.version != set.version && !mutant(Mutant::kVersionIgnored)) return false;
    bool done = false;
    switch (change.kind) {
        case ChangeKind::kAdmit:
            done = admit(set, change);
            break;
        case ChangeKind::kRemove:
            done = remove(set, change);
            break;
        case ChangeKind::kPromote:
            done = promote(set, change);
            break;
        case ChangeKind::kForcePromote:
            done = force_promote(set, change);
            break;
        case ChangeKind::kSetState:
            done = set_state(set, change);
            break;
    }
    if (done) set.version.value += 1;
    return done;
}

}  // namespace qdrantd::replication
