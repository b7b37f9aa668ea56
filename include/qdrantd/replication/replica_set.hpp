// SPDX-License-Identifier: Apache-2.0
// The replicas of one shard as the consensus metadata holds them, and the one rule by which an
// entry changes them. How to use: keep a ReplicaSet in the metadata; apply() committed SetChanges
// in log order on every peer; hand the result to each Replica. Thread safety: values. Errors: none;
// a change that is void changes nothing. Invariants: an epoch has one primary; apply() never
// empties the set; every change moves the version or the epoch, so that changes made for an older
// one are void; an incarnation never comes back. Source: docs/replication.md.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

/// Written to disk and wire: do not renumber.
enum class ReplicaState : std::uint8_t {
    kActive = 0,  // in the in-sync set, and as quick as others
    /// Fed by a listed transfer, or being built. In the in-sync set: it has everything, and goes on
    /// until its index has caught up.
    kCatchingUp = 1,
    kDead = 2,      // receives nothing
    kDropped = 3,      // dropped; kept for its incarnation and its lease
    kListener = 4,  // fed without end, never in the set: nobody waits for it
};

struct ReplicaRecord {
    PeerId peer;
    Incarnation incarnation{1};
    bool in_sync = false;
    ReplicaState state = ReplicaState::kCatchingUp;
    /// Of a copy that was removed from the set: how long its lease could still run at that time.
    std::uint32_t lease_ms = 0;
    /// The start of a doubting process whose removal was committed: that process doubts no longer.
    ProcessStart unfenced_start;

    /// Outside the set, and sent the log or a whole state.
    [[nodiscard]] bool is_catching_up() const {
        return !in_sync && (state == ReplicaState::kCatchingUp || state == ReplicaState::kListener);
    }
    bool operator==(const ReplicaRecord&) const = default;
};

struct ReplicaSet {
    Epoch epoch{1};
    PeerId primary;
    ProcessStart primary_start;  // the start of the process the promotion is for
    SetVersion version{1};
    std::uint32_t write_consistency_factor = 1;
    std::uint64_t forced_promotions = 0;  // each may have lost acknowledged operations
    std::vector<ReplicaRecord> replicas;       // sorted by peer

    [[nodiscard]] const ReplicaRecord* find(PeerId peer) const;
    [[nodiscard]] ReplicaRecord* find(PeerId peer);
    [[nodiscard]] bool in_sync(PeerId peer) const;
    [[nodiscard]] std::size_t in_sync_count() const;
    bool operator==(const ReplicaSet&) const = default;
};

/// Written to disk and wire: do not renumber.
enum class ChangeKind : std::uint8_t {
    kAdmit = 0,    // peer, incarnation
    kRemove = 1,   // peer; start: of a doubting process that removes itself; state: kListener,
                   // or it is dead then
    kPromote = 2,  // peer, start; removed: the silent primary, if that is the reason
    /// peer, start: the set becomes this peer alone. With `epoch_floor` it is the adoption of a member
    /// that stood in: nothing acknowledged is lost by it, and it is not counted as forced.
    kForcePromote = 3,
    /// peer, state: of a copy outside the set; adds it when there is none. kActive: of a member.
    kSetState = 4,
};

/// Made for (epoch, version); void if either has moved.
struct SetChange {
    ChangeKind kind = ChangeKind::kAdmit;
    Epoch epoch;
    SetVersion version;
    PeerId peer;
    Incarnation incarnation;
    ProcessStart start;
    PeerId removed = kNoPeer;
    /// kPromote, kForcePromote: the new epoch is above this one, too. 0: nothing is known of a
    /// later one.
    Epoch epoch_floor{0};
    /// Filled where the entry is appended to the consensus log (LeaseGrantor::on_removal), again
    /// each time it is.
    std::uint32_t lease_ms = 0;
    ReplicaState state = ReplicaState::kCatchingUp;
    bool operator==(const SetChange&) const = default;
};

/// The peers whose serving lease a change ends.
std::vector<PeerId> removed_by(const ReplicaSet& set, const SetChange& change);

/// False when the change is void.
[[nodiscard]] bool apply(ReplicaSet& set, const SetChange& change);

}  // namespace qdrantd::replication
