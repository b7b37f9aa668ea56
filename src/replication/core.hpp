// SPDX-License-Identifier: Apache-2.0
// The protocol as one state machine. State shared by all roles and the rules on epochs are in
// core.cpp; what a follower and a primary do is in the file of that name; admission, removal, doubt
// and handing over in membership.cpp; transfers in catch_up.cpp; reads in reads.cpp; idle copies in
// rest.cpp; Ready is put together in core_ready.cpp. Replica is the face; see there for errors and
// invariants.
//
// Two rules run through everything:
//   - What this copy promises (that it has logged, that it knows a newer epoch) goes through
//     send_when_durable(), so it leaves only when the disk has what it rests on. A primary counts its own
//     entries by the same mark, LogWindow::durable().
//   - Membership is read from the set as applied here each time it matters; the only addition to it
//     are the admissions that this primary proposed (Reign::pending).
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
    void set_quorum_available(bool seen);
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
    Status await_read(std::uint64_t ticket, const ReadBarrier& note);
    Status begin_install(const SnapshotPosition& mark);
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
    /// Whether the peer told that its lives before this one serve no more.
    bool is_released(PeerId peer, Incarnation incarnation) const;
    std::size_t waiting_reads() const { return reads_.size(); }
    bool installing() const { return installing_.has_value(); }
    bool disk_failing() const { return disk_failing_; }
    std::uint64_t ticks() const { return ticks_; }
    ReplicaReport report() const;
    bool is_quiescent() const;
    std::vector<CatchUpProgress> catching_up_replicas() const;
    OpSeq retain_log_from() const;
    /// Everything that decides what this copy will do; times relative to now. For the model.
    void add_to(StateHash& hash) const;

  private:
    // core.cpp
    void learn_epoch(Epoch epoch);
    void send_when_durable(Message message);
    void send(Message message);
    Message make(MessageKind kind, PeerId to) const;
    bool self_in_sync() const { return set_.in_sync(config_.self); }
    /// Nothing at or below it may be cut: it is applied, or being applied.
    OpSeq applied_floor() const {
        return std::max(
            {applied_, inflight_apply_.value_or(applied_), apply_with_write_through_.value_or(applied_)});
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

    // become_degraded_primary.cpp
    /// What this copy took alone is neither the shard's line yet nor merged into it.
    bool has_divergent_log() const { return hard_state_.divergence.has_value() && !primary_term_; }
    bool keeps_adopted_log() const;
    void clear_divergence_marker();
    void follow_forced_promotions();

    // rest.cpp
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

    /// A message that rests on the first `changes` changes of log and hard state.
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
    HardState hard_state_;          // as it is to be
    HardState durable_hard_state_;  // as the disk has it
    HardState inflight_hard_state_;
    ReplicaSet set_;
    LogWindow log_;
    OpSeq applied_;
    std::optional<OpSeq> inflight_apply_;
    std::optional<std::uint64_t> applied_at_;  // tick of the last application
    OpSeq commit_seq_;                               // known to be confirmed, of this log's line
    std::uint64_t ticks_ = 0;
    bool quorum_available_ = true;
    bool dirty_ = true;

    // Changes that the disk must have before a promise leaves.
    std::uint64_t changes_ = 0;
    std::uint64_t changes_written_ = 0;
    std::uint64_t changes_inflight_ = 0;
    bool write_inflight_ = false;
    std::optional<OpSeq> apply_with_write_through_;  // the write that is out also applies, up to here
    bool disk_failing_ = false;
    std::uint64_t retry_write_at_ = 0;  // tick
    std::deque<DurableMessage> awaiting_sync_;

    std::optional<SnapshotPosition> installing_;
    std::optional<Epoch> rebuild_;  // the primary of this epoch holds another line than is applied
    std::optional<PendingChange> own_removal_;  // the removal of itself that a doubting copy proposes
    std::vector<LeaseWait> lease_waits_;
    std::map<PeerId, Incarnation> released_;  // newest life that a removed copy's peer told of
    std::deque<Read> reads_;
    std::optional<std::uint64_t> last_read_wait_;  // tick in which a read last had to wait
    std::optional<Message> last_ack_;        // the last kAppended that left
    std::optional<PrimaryTerm> primary_term_;
    Epoch last_primary_epoch_;           // newest epoch this process reigned in
    bool degraded_ = false;  // by `set_`, which is the applied one with this copy alone
    ReplicaSet set_before_degraded_;   // the applied one, meanwhile
    WriteTime now_;
    WriteTime latest_write_time_;  // of all entries that this copy had

    // For the next Ready.
    std::vector<Message> messages_;
    std::vector<SetChange> proposals_;
    std::vector<WriteResponse> responses_;
    std::vector<ReadResult> read_results_;
    std::vector<ResyncRequest> transfers_;
};

}  // namespace qdrantd::replication
