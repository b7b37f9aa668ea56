// SPDX-License-Identifier: Apache-2.0
// The replicas of one shard as the consensus metadata stores them, and the rule that changes them.
// Every peer calls apply() for the committed SetChanges in log order and passes the result to its
// Replica. See docs/internals/replication.md.
// Errors: none; a void change has no effect.
// Invariants: an epoch has one primary, and the in-sync set never becomes empty. Every change
// advances the version or the epoch, which voids changes made for older ones. An incarnation is
// never reused.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

/// These values are stored on disk and sent on the wire. Do not renumber them.
enum class ReplicaState : std::uint8_t {
    kActive = 0,  // In sync and fully indexed.
    /// Receiving a listed transfer or being built. If it is in sync, the replica has all data and
    /// stays in this state until its index has caught up.
    kCatchingUp = 1,
    kDead = 2,      // Receives nothing.
    kDropped = 3,   // Deleted; the record remains for its incarnation and its lease.
    kListener = 4,  // Receives all updates but is never in sync, so no write waits for it.
};

struct ReplicaRecord {
    PeerId peer;
    Incarnation incarnation{1};
    bool in_sync = false;
    ReplicaState state = ReplicaState::kCatchingUp;
    /// For a replica removed from the in-sync set: the most time that its lease had left then.
    std::uint32_t lease_ms = 0;
    /// The process start whose self-removal was committed. That process is no longer fenced.
    ProcessStart unfenced_start;

    /// Returns whether the replica is out of sync but receives the log or a snapshot.
    [[nodiscard]] bool is_catching_up() const {
        return !in_sync && (state == ReplicaState::kCatchingUp || state == ReplicaState::kListener);
    }
    bool operator==(const ReplicaRecord&) const = default;
};

struct ReplicaSet {
    Epoch epoch{1};
    PeerId primary;
    ProcessStart primary_start;  // The process start for which the promotion is valid.
    SetVersion version{1};
    std::uint32_t write_consistency_factor = 1;
    std::uint64_t forced_promotions = 0;  // Each one may have lost acknowledged writes.
    std::vector<ReplicaRecord> replicas;  // Sorted by peer.

    [[nodiscard]] const ReplicaRecord* find(PeerId peer) const;
    [[nodiscard]] ReplicaRecord* find(PeerId peer);
    [[nodiscard]] bool in_sync(PeerId peer) const;
    [[nodiscard]] std::size_t in_sync_count() const;
    bool operator==(const ReplicaSet&) const = default;
};

/// These values are stored on disk and sent on the wire. Do not renumber them.
enum class ChangeKind : std::uint8_t {
    kAdmit = 0,  // Uses peer and incarnation.
    // Uses peer, and start if a fenced process removes itself. The replica becomes dead, unless
    // state is kListener.
    kRemove = 1,
    // Uses peer and start, and removed if the old primary leaves the in-sync set.
    kPromote = 2,
    /// Uses peer and start; this peer becomes the only in-sync replica. With epoch_floor, it adopts
    /// a degraded primary, which loses no acknowledged write and does not count as forced.
    kForcePromote = 3,
    /// Uses peer and state. Sets the state of an out-of-sync replica, adding it if necessary.
    /// kActive applies only to an in-sync replica.
    kSetState = 4,
};

/// A change made for (epoch, version). It is void if either has advanced.
struct SetChange {
    ChangeKind kind = ChangeKind::kAdmit;
    Epoch epoch;
    SetVersion version;
    PeerId peer;
    Incarnation incarnation;
    ProcessStart start;
    PeerId removed = kNoPeer;
    /// kPromote, kForcePromote: the new epoch must also exceed this one. 0 if no later epoch is
    /// known.
    Epoch epoch_floor{0};
    /// Set from LeaseGrantor::on_removal() each time the change is appended to the consensus log.
    std::uint32_t lease_ms = 0;
    ReplicaState state = ReplicaState::kCatchingUp;
    bool operator==(const SetChange&) const = default;
};

/// Returns the peers whose serving lease the change ends.
std::vector<PeerId> removed_by(const ReplicaSet& set, const SetChange& change);

/// Returns false if the change is void.
[[nodiscard]] bool apply(ReplicaSet& set, const SetChange& change);

}  // namespace qdrantd::replication
