// SPDX-License-Identifier: Apache-2.0
// One shard's copy on this peer as a state machine: primary, follower or catching up. Inputs go in,
// Ready values come out, nothing else happens. How to use: construct with what the disk and the
// metadata hold; then for ever: tick() by the clock, step() for each message, on_replica_set_changed() for
// each metadata entry, propose() and reads; whenever has_ready(), take ready() and do what
// ready.hpp says. Thread safety: none; one caller at a time. Ownership: a value; copies are
// independent. Errors: kUnavailable (full queue, not in the set), kBadInput (a malformed message),
// kInternal (a message that contradicts what is confirmed here). Units: ticks, bytes.
// Deterministic: same inputs, same outputs. Invariants: applied <= confirmed <= logged; nothing at
// or below applied is cut; only confirmed entries are applied. Source: docs/replication.md.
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

/// What the disk and the metadata hold when the process starts.
struct StartState {
    HardState hard_state;
    OpSeq log_first{1};  // first record that is kept; last + 1 when there is none
    LogPosition log_last;
    std::vector<EpochStart> history;  // outlives the cutting of the log
    OpSeq applied;
    ReplicaSet set;
    /// The log may have lost what was acknowledged: an unclean stop of the machine under durability
    /// `interval` or `os` (another boot id), or damage.
    bool may_have_lost_entries = false;
    WriteTime latest = {};  // of all entries that this copy ever had
};

/// A client's write on its way to the log.
struct Operation {
    std::uint64_t ticket = 0;  // unique in this process start
    OperationId id;            // the same in every retry; origin 0: none
    Mutation mutation;             // null: depends on the state, Ready::resolve asks for it
    bool wait = true;          // answer when applied, not when confirmed
    /// Where the driver's table of ids, rebuilt from the log, has the id.
    std::optional<OpSeq> existing_seq;
    std::vector<Mutation> before = {};  // logged in front of `mutation`, as entries without an id
};

/// What of another copy's branch is new here. It is logged with its own time, and its own id.
struct MergedEntry {
    Mutation mutation;
    OperationId id;
    WriteTime time;
};

/// Entries that were logged by this copy alone, while another line of the shard went on.
struct DivergentRange {
    OpSeq after;  // they are behind it
    OpSeq last;
    PeerId primary;  // who decides on them
    bool operator==(const DivergentRange&) const = default;
};

/// A whole state at one position, from a snapshot or from records that were all read at it.
struct SnapshotPosition {
    Epoch primary_term;  // epoch in which the source gave it
    LogPosition at;
    std::vector<EpochStart> history;  // of the source's log, up to `at`
    WriteTime latest = {};            // of what it holds
};

enum class Role : std::uint8_t { kFollower, kPrimary };

/// For the controller on the consensus leader, which chooses primaries by it.
struct ReplicaReport {
    ProcessStart start;
    Epoch epoch;
    LogPosition appended;
    OpSeq applied;
    bool fenced = false;
    bool resigning = false;  // the primary cannot log
    bool filling = false;  // a whole state is on its way to this copy
    bool is_listener = false;  // its peer is to take updates and to serve nothing
    bool full = false;     // its disk has no room for writes that add data
    bool divergence = false;   // it stood in, and what it took is neither adopted nor merged
    /// Vectors that no graph links yet; told while the index of some copy in the set catches up.
    std::optional<std::uint64_t> unindexed_vectors = std::nullopt;
    bool operator==(const ReplicaReport&) const = default;
};

/// A copy that takes what it lacks from the log of this one.
struct CatchUpProgress {
    PeerId peer;
    OpSeq match;  // up to here it has all
    OpSeq last;   // of the log
};

struct ReadBarrier {
    OpSeq barrier_seq;
    Incarnation incarnation;
};

class Replica {
  public:
    /// REQUIRES: config validates.
    Replica(const Config& config, const StartState& state);
    Replica(const Replica& other);
    Replica& operator=(const Replica& other);
    Replica(Replica&&) noexcept;
    Replica& operator=(Replica&&) noexcept;
    ~Replica();

    void tick();
    /// A message from another peer. After an error nothing has changed.
    Status step(const Message& message);
    /// The metadata as applied here; older states than the known one are ignored.
    void on_replica_set_changed(const ReplicaSet& set);
    /// Whether a leader that a majority follows is known. Writes that wait for a change fail
    /// earlier without one.
    void set_quorum_available(bool seen);
    /// The common time of the peers, which what is logged from now on gets. Never told: it has
    /// none.
    void set_cluster_time(WriteTime now);

    void written();
    void on_write_failed();
    /// Everything up to `seq` is in the shard's state.
    void applied(OpSeq seq);
    /// Records in front of `first` are gone. REQUIRES: first <= retain_log_from().
    void on_log_compacted(OpSeq first);

    /// kUnavailable, or kInsufficientStorage where the disk does not take it: nothing was kept, and
    /// no answer follows.
    Status propose(Operation operation);
    /// The effect of the operation that Ready::resolve named; null: nothing to log. `more`: it is
    /// logged without an id, and once it is applied Ready::resolve names the operation again.
    void resolved(std::uint64_t ticket, Mutation mutation, bool more = false);
    /// Stops taking writes, brings `target` level, and has it promoted. kNoPeer: the member that
    /// answers and lacks least; kUnavailable, and writes go on, where there is none.
    Status transfer_leadership(PeerId target);
    /// The decision on a merge that Ready::resolve named, made by the state that is applied: all of
    /// it is logged, and the operation is answered when an entry behind it is applied, even if
    /// there was nothing to log. Refused by a copy that stands in.
    void merged(std::uint64_t ticket, std::vector<MergedEntry> entries);

    /// Reigns alone, without consensus, until the set changes. `epoch`: above all that are known
    /// here, and never of another reign. kPreconditionFailed: this copy is not in the set as
    /// applied here, doubts, or the epoch is not new. When this may be asked for:
    /// docs/replication.md.
    Status become_degraded_primary(Epoch epoch);
    [[nodiscard]] bool degraded_mode() const;
    /// What the shard's primary is to be asked to merge, now that this copy is out of the set.
    [[nodiscard]] std::optional<DivergentRange> divergence() const;
    /// The primary has answered for all of it. The copy is filled anew then.
    void divergence_merged();

    /// Notes how far anything may have been acknowledged. The serving lease must be found valid
    /// AFTER this call and before await_read(): a process that was stopped between the two would
    /// serve what is old. Nothing if this copy is not in the set as applied here, or doubts.
    std::optional<ReadBarrier> begin_read_barrier() const;
    Status await_read(std::uint64_t ticket, const ReadBarrier& note);

    /// Freezes the log for the installing of a state. Refused (kPreconditionFailed) where it would
    /// bring nothing or undo something; kUnavailable while a write or an application is out.
    Status begin_install(const SnapshotPosition& mark);
    /// The state is durable, the whole log in front of it dropped; or it was given up.
    void end_install(bool done);
    /// The position and line of what is applied here, to be read as one state. The log is kept from
    /// there until the target follows it, does not catch up any more, or unpin(). Only a primary
    /// gives one.
    std::optional<SnapshotPosition> pin(PeerId target);
    void unpin(PeerId target);

    [[nodiscard]] bool has_ready() const;
    Ready ready();

    [[nodiscard]] Role role() const;
    [[nodiscard]] const ReplicaSet& set() const;
    [[nodiscard]] ReplicaReport report() const;
    /// Nothing waits for a tick but signs of life, which may be seldom then: several ticks may come
    /// at once, if those that are due come in front of any other input.
    [[nodiscard]] bool is_quiescent() const;
    /// Those that are not in the set yet; none unless this is the primary.
    [[nodiscard]] std::vector<CatchUpProgress> catching_up_replicas() const;
    /// The log may be cut in front of this number.
    [[nodiscard]] OpSeq retain_log_from() const;
    /// For tests of the core itself.
    [[nodiscard]] const Core& core() const { return *core_; }

  private:
    std::unique_ptr<Core> core_;
};

}  // namespace qdrantd::replication
