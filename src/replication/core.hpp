// SPDX-License-Identifier: Apache-2.0
// The replication state machine behind Replica, which documents its errors and invariants. The
// private functions are grouped below by the source file that defines them.
//
// Two rules apply throughout:
// - Acknowledgements of entries and epochs go through send_when_durable(), so they are sent only
//   once the disk has what they depend on. Likewise, a primary counts its own entries only up to
//   LogWindow::durable().
// - Membership is always read from the locally applied replica set. The only additions are the
//   admissions that this primary has proposed (PrimaryTerm::pending).
#pragma once

#include <deque>
#include <map>

#include <qdrantd/replication/replica.hpp>

#include "replication/log/log_window.hpp"
#include "replication/mutant.hpp"
#include "replication/progress.hpp"
#include "replication/state_hash.hpp"

namespace qdrantd::replication {

class Core {
  public:
    Core(const Config& config, const StartState& state);

    void tick();
    Status step(const Message& message);
    void on_replica_set_changed(const ReplicaSet& set);
    void set_quorum_available(bool available);
    void written();
    void on_write_failed();
    void applied(OpSeq seq);
    void on_log_compacted(OpSeq first);
    Status propose(Operation operation);
    void resolved(std::uint64_t ticket, Mutation mutation, bool more);
    Status transfer_leadership(PeerId target);
    void set_cluster_time(WriteTime now) { now_ = std::max(now_, now); }
    void merged(std::uint64_t ticket, std::vector<MergedEntry> entries);
    Status become_degraded_primary(Epoch epoch);
    bool degraded_mode() const { return degraded_; }
    std::optional<DivergentRange> divergence() const;
    void divergence_merged();
    std::optional<ReadBarrier> begin_read_barrier() const;
    Status await_read(std::uint64_t ticket, const ReadBarrier& barrier);
    Status begin_install(const SnapshotPosition& position);
    void end_install(bool done);
    std::optional<SnapshotPosition> pin(PeerId target);
    void unpin(PeerId target);
    bool has_ready() const { return dirty_; }
    Ready ready();

    const Config& config() const { return config_; }
    const ReplicaSet& set() const { return set_; }
    const HardState& hard_state() const { return hard_state_; }
    const LogWindow& log() const { return log_; }
    OpSeq applied() const { return applied_; }
    OpSeq committed() const { return std::min(commit_seq_, log_.durable()); }
    const std::optional<PrimaryTerm>& primary_term() const { return primary_term_; }
    const std::vector<LeaseWait>& lease_waits() const { return lease_waits_; }
    /// Returns whether the peer has released the leases of its incarnations before this one.
    bool is_released(PeerId peer, Incarnation incarnation) const;
    std::size_t waiting_reads() const { return reads_.size(); }
    bool installing() const { return installing_.has_value(); }
    bool disk_failing() const { return disk_failing_; }
    std::uint64_t ticks() const { return ticks_; }
    ReplicaReport report() const;
    bool is_quiescent() const;
    std::vector<CatchUpProgress> catching_up_replicas() const;
    OpSeq retain_log_from() const;
    /// Hashes all state that determines future behaviour, with relative times, for the model
    /// checker.
    void add_to(StateHash& hash) const;

  private:
    // core.cpp
    void learn_epoch(Epoch epoch);
    void send_when_durable(Message message);
    void send(Message message);
    Message make(MessageKind kind, PeerId to) const;
    bool self_in_sync() const { return set_.in_sync(config_.self); }
    /// Entries up to this one are applied or being applied, and must not be truncated.
    OpSeq applied_floor() const {
        return std::max({applied_, inflight_apply_.value_or(applied_),
                         apply_with_write_through_.value_or(applied_)});
    }
    void truncate_after(OpSeq seq);

    // follower.cpp
    Status check_append(const Message& message) const;
    Status handle_append(const Message& message);
    void append_received_entries(const Message& message);
    void send_mismatch(const Message& message);

    // primary.cpp
    void maybe_become_primary();
    void become_primary();
    void step_down();
    void handle_response(const Message& message);
    void handle_appended(const Message& message, Progress& progress);
    void handle_mismatch(const Message& message, Progress& progress);
    void handle_closed(PeerId peer, Progress& progress) const;
    bool counts_for_commit(PeerId peer) const;
    std::size_t required_acks() const;
    OpSeq committable_seq() const;
    void maybe_commit();
    void commit_through(OpSeq seq);
    void respond_to_completed();
    void expose(OpSeq seq);
    void respond(const Waiter& waiter, WriteStatus kind);
    std::optional<OpSeq> find_operation(const Operation& operation) const;
    Status check_capacity(const Operation& operation) const;
    void log_operation(const Operation& operation);
    void append_local(OperationId id, Mutation mutation);
    void append_local(Entry entry);
    void drain_waiting();
    void fail_without_quorum();
    bool is_only_replica() const;

    // primary_sending.cpp
    void send_appends();
    bool send_next(PeerId peer, Progress& progress);
    void send_empty(PeerId peer, Progress& progress);
    Message make_append(PeerId peer, OpSeq previous_seq) const;

    // membership.cpp
    void update_lease_waits(const ReplicaSet& before);
    void handle_release(const Message& message);
    void sync_with_replica_set();
    void tick_membership();
    void maybe_admit_replicas();
    void maybe_remove_replicas();
    void maybe_complete_leadership_transfer();
    PeerId best_successor() const;
    void maybe_propose_own_removal();
    void propose_change(SetChange change);
    SetChange make_change(ChangeKind kind, PeerId peer) const;

    // catch_up.cpp
    void enter_transfer(PeerId peer, Progress& progress, bool rebuild);
    void maybe_request_rebuild(const Message& message);

    // degraded_primary.cpp
    //
    // Returns whether this replica has degraded writes that are neither adopted nor merged.
    bool has_divergent_log() const { return hard_state_.divergence.has_value() && !primary_term_; }
    bool keeps_adopted_log() const;
    void clear_divergence_marker();
    void follow_forced_promotions();

    // quiescence.cpp
    bool primary_is_quiescent() const;
    bool is_responsive(const Progress& progress) const;

    // reads.cpp
    OpSeq acknowledged_through() const;
    bool wants_commit_updates() const;
    void complete_reads();
    void fail_reads();
    void tick_reads();

    // core_ready.cpp
    std::optional<Write> take_write();
    std::optional<Apply> take_apply();
    std::optional<std::uint64_t> take_resolve();
    OpSeq apply_limit() const;
    bool may_defer_apply() const;

    /// A message that depends on the first `changes` changes to the log and the hard state.
    struct DurableMessage {
        std::uint64_t changes = 0;
        Message message;
    };
    struct Read {
        std::uint64_t ticket = 0;
        OpSeq barrier_seq;
        std::uint64_t since = 0;
    };
    static constexpr std::size_t kAwaitingSyncMax = 1024;

    Config config_;
    HardState hard_state_;          // The current state, which may not be durable yet.
    HardState durable_hard_state_;  // The state on disk.
    HardState inflight_hard_state_;
    ReplicaSet set_;
    LogWindow log_;
    OpSeq applied_;
    std::optional<OpSeq> inflight_apply_;
    std::optional<std::uint64_t> applied_at_;  // The tick of the last Apply.
    OpSeq commit_seq_;  // The highest entry of this log that is known to be committed.
    std::uint64_t ticks_ = 0;
    bool quorum_available_ = true;
    bool dirty_ = true;

    // Counters of changes to the log and the hard state: made, durable, and being written.
    std::uint64_t changes_ = 0;
    std::uint64_t changes_written_ = 0;
    std::uint64_t changes_inflight_ = 0;
    bool write_inflight_ = false;
    // Set if the outstanding write also applies entries, up to this one.
    std::optional<OpSeq> apply_with_write_through_;
    bool disk_failing_ = false;
    std::uint64_t retry_write_at_ = 0;  // A tick.
    std::deque<DurableMessage> awaiting_sync_;

    std::optional<SnapshotPosition> installing_;
    // The epoch of a primary whose log diverges from the entries applied here.
    std::optional<Epoch> rebuild_;
    std::optional<PendingChange> own_removal_;  // Proposed while this replica is fenced.
    std::vector<LeaseWait> lease_waits_;
    std::map<PeerId, Incarnation> released_;  // The latest incarnation in each peer's kReleased.
    std::deque<Read> reads_;
    std::optional<std::uint64_t> last_read_wait_;  // The last tick in which a read had to wait.
    std::optional<Message> last_ack_;              // The last kAppended that was sent.
    std::optional<PrimaryTerm> primary_term_;
    Epoch last_primary_epoch_;  // The latest epoch in which this process was primary.
    // While true, `set_` is the applied replica set reduced to this replica.
    bool degraded_ = false;
    ReplicaSet set_before_degraded_;  // The applied replica set, while degraded.
    WriteTime now_;
    WriteTime latest_write_time_;  // The latest time of any entry that this replica ever held.

    // Output for the next Ready.
    std::vector<Message> messages_;
    std::vector<SetChange> proposals_;
    std::vector<WriteResponse> responses_;
    std::vector<ReadResult> read_results_;
    std::vector<ResyncRequest> transfers_;
};

}  // namespace qdrantd::replication
