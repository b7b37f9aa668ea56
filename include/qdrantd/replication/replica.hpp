// SPDX-License-Identifier: Apache-2.0
// The replication state machine of one shard replica: primary, follower or catching up. It turns
// inputs into Ready values deterministically and performs no I/O. See
// docs/internals/replication.md.
//
// Construct it from the state on disk and in the metadata. Then call tick() periodically, step()
// for each message, on_replica_set_changed() for each metadata change, and propose() for each
// write. Whenever has_ready() is true, call ready() and process the result as ready.hpp describes.
// Thread safety: none.
// Ownership: a value; a copied object is independent of the original.
// Errors: kUnavailable for a full queue or a replica that is not in sync, kBadInput for a malformed
// message, and kInternal for a message that contradicts the committed state.
// Invariants: applied <= committed <= appended. Applied entries are never truncated.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/config.hpp>
#include <qdrantd/replication/ready.hpp>

namespace qdrantd::replication {

class Core;

/// The contents of the disk and the metadata when the process starts.
struct StartState {
    HardState hard_state;
    OpSeq log_first{1};  // The first retained entry, or the last + 1 if the log is empty.
    LogPosition log_last;
    std::vector<EpochStart> history;  // Survives log compaction.
    OpSeq applied;
    ReplicaSet set;
    /// The log may have lost acknowledged entries, through corruption or through an unclean machine
    /// restart (a different boot id) under durability `interval` or `os`.
    bool may_have_lost_entries = false;
    WriteTime latest = {};  // The latest time of any entry that this replica ever held.
};

/// A client write that has not been appended yet.
struct Operation {
    std::uint64_t ticket = 0;  // Unique within this run of the process.
    OperationId id;            // The same in every retry; origin 0 means none.
    Mutation mutation;         // Null if state-dependent; Ready::resolve then requests it.
    bool wait = true;          // Respond once applied instead of once committed.
    /// The entry that already has this id according to the driver's table, which is rebuilt from
    /// the log.
    std::optional<OpSeq> existing_seq;
    std::vector<Mutation> before = {};  // Appended before `mutation`, as entries without an id.
};

/// A write from another replica's divergent log that is new to this primary. It is appended with
/// its original time and id.
struct MergedEntry {
    Mutation mutation;
    OperationId id;
    WriteTime time;
};

/// Entries that only this replica appended, while the shard continued under another primary.
struct DivergentRange {
    OpSeq after;  // The range starts after this entry.
    OpSeq last;
    PeerId primary;  // The primary that merges the range.
    bool operator==(const DivergentRange&) const = default;
};

/// The log position at which a snapshot, or a stream of records, captures the shard's state.
struct SnapshotPosition {
    Epoch primary_term;  // The epoch in which the source provided the snapshot.
    LogPosition at;
    std::vector<EpochStart> history;  // The epochs of the source's log up to `at`.
    WriteTime latest = {};            // The latest write time in the snapshot.
};

enum class Role : std::uint8_t { kFollower, kPrimary };

/// The input from which the failover controller on the consensus leader chooses primaries.
struct ReplicaReport {
    ProcessStart start;
    Epoch epoch;
    LogPosition appended;
    OpSeq applied;
    bool fenced = false;
    bool resigning = false;    // The primary cannot write to its log.
    bool resyncing = false;    // A snapshot transfer to this replica is in progress.
    bool is_listener = false;  // The peer receives updates but serves no requests.
    bool full = false;         // The disk has no space for writes that add data.
    // The replica has degraded writes that are neither adopted nor merged.
    bool divergence = false;
    /// The number of vectors that are not indexed yet. It is reported only while the index of some
    /// in-sync replica is catching up.
    std::optional<std::uint64_t> unindexed_vectors = std::nullopt;
    bool operator==(const ReplicaReport&) const = default;
};

/// The progress of a replica that is catching up from this primary's log.
struct CatchUpProgress {
    PeerId peer;
    OpSeq match;  // The replica has every entry up to this one.
    OpSeq last;   // The end of the primary's log.
};

struct ReadBarrier {
    OpSeq barrier_seq;
    Incarnation incarnation;
};

class Replica {
  public:
    /// REQUIRES: `config` is valid.
    Replica(const Config& config, const StartState& state);
    Replica(const Replica& other);
    Replica& operator=(const Replica& other);
    Replica(Replica&&) noexcept;
    Replica& operator=(Replica&&) noexcept;
    ~Replica();

    void tick();
    /// Handles a message from another peer. An error leaves the state unchanged.
    Status step(const Message& message);
    /// Passes the replica set from the locally applied metadata. Older versions are ignored.
    void on_replica_set_changed(const ReplicaSet& set);
    /// Reports whether a consensus leader with a quorum is known. Without one, writes that wait for
    /// a replica set change fail early.
    void set_quorum_available(bool available);
    /// Sets the cluster time for new entries. Until it is first called, entries have no time.
    void set_cluster_time(WriteTime now);

    void written();
    void on_write_failed();
    /// Reports that the shard has applied everything up to `seq`.
    void applied(OpSeq seq);
    /// Reports that the entries before `first` were deleted. REQUIRES: first <= retain_log_from().
    void on_log_compacted(OpSeq first);

    /// Fails with kUnavailable, or with kInsufficientStorage if the disk rejects writes. A failed
    /// operation is dropped and gets no response.
    Status propose(Operation operation);
    /// Supplies the mutation for the operation in Ready::resolve; null means nothing to append. If
    /// `more` is set, the mutation is appended without an id, and Ready::resolve names the
    /// operation again once that mutation is applied.
    void resolved(std::uint64_t ticket, Mutation mutation, bool more = false);
    /// Holds back writes, lets `target` catch up, and proposes its promotion. kNoPeer selects the
    /// most up-to-date responsive in-sync replica; if there is none, the call returns kUnavailable
    /// and writes continue.
    Status transfer_leadership(PeerId target);
    /// Supplies the result of a merge in Ready::resolve, computed from the applied state. The
    /// entries are appended, and the operation completes once a further entry after them is
    /// applied, even if `entries` is empty. A degraded primary rejects the merge.
    void merged(std::uint64_t ticket, std::vector<MergedEntry> entries);

    /// Makes this replica the sole primary, without consensus, until the replica set changes.
    /// `epoch` must exceed every epoch known here and must never be used by another primary.
    /// Returns kPreconditionFailed if this replica is not in sync, is fenced, or the epoch is not
    /// new. docs/internals/replication.md says when this call is allowed.
    Status become_degraded_primary(Epoch epoch);
    [[nodiscard]] bool degraded_mode() const;
    /// Returns the entries that the shard's primary must merge, once this replica is out of sync.
    [[nodiscard]] std::optional<DivergentRange> divergence() const;
    /// Reports that the primary has acknowledged the whole merge. A full resync follows.
    void divergence_merged();

    /// Records the position up to which writes may have been acknowledged. The caller must check
    /// the serving lease AFTER this call and before await_read(); otherwise a process that was
    /// paused in between could serve stale data. Returns nullopt if this replica is not in sync or
    /// is fenced.
    std::optional<ReadBarrier> begin_read_barrier() const;
    Status await_read(std::uint64_t ticket, const ReadBarrier& barrier);

    /// Freezes the log for a snapshot installation. Returns kPreconditionFailed if the snapshot
    /// would add nothing or undo entries, and kUnavailable while a Write or Apply is outstanding.
    Status begin_install(const SnapshotPosition& position);
    /// Ends the installation. `done` means that the snapshot is durable and the old log is dropped;
    /// otherwise the installation was aborted.
    void end_install(bool done);
    /// Returns the applied position and epoch history for a snapshot; nullopt unless this is the
    /// primary. The log is retained from that position until the target replicates from it, stops
    /// catching up, or unpin() is called.
    std::optional<SnapshotPosition> pin(PeerId target);
    void unpin(PeerId target);

    [[nodiscard]] bool has_ready() const;
    Ready ready();

    [[nodiscard]] Role role() const;
    [[nodiscard]] const ReplicaSet& set() const;
    [[nodiscard]] ReplicaReport report() const;
    /// Returns true if only heartbeats depend on ticks. The driver may then deliver ticks in
    /// batches, provided that all due ticks precede any other input.
    [[nodiscard]] bool is_quiescent() const;
    /// Returns the replicas that are not in sync yet. The list is empty on a follower.
    [[nodiscard]] std::vector<CatchUpProgress> catching_up_replicas() const;
    /// Returns the first entry that log compaction must keep.
    [[nodiscard]] OpSeq retain_log_from() const;
    /// Exposes the core to tests.
    [[nodiscard]] const Core& core() const { return *core_; }

  private:
    std::unique_ptr<Core> core_;
};

}  // namespace qdrantd::replication
