// SPDX-License-Identifier: Apache-2.0
// The Raft state machine behind RawNode, which documents its errors and invariants. core.cpp holds
// the shared state and the term rules, each role has its own source file, and core_ready.cpp
// assembles the Ready.
//
// Two rules apply throughout:
// - Votes and acknowledgements go to messages_after_sync_, so they are sent only once they are
//   durable. Likewise, a candidate counts its own vote and a leader its own entries only after the
//   sync.
// - The membership is the latest one in the log, committed or not, and is never cached.
#pragma once

#include <deque>
#include <map>

#include <qdrantd/base/random.hpp>
#include <qdrantd/raft/raw_node.hpp>

#include "raft/log/conf_history.hpp"
#include "raft/log/raft_log.hpp"
#include "raft/read_index.hpp"
#include "raft/tracker/progress_tracker.hpp"
#include "raft/tracker/quorum.hpp"

namespace qdrantd::raft {

class Core {
  public:
    Core(const Config& config, const LogReader& log, EventSink& events, const InitialState& initial,
         ConfHistory history);

    void tick();
    Status step(const Message& message);
    Status campaign();
    Status propose(EntryKind kind, std::string data);
    Status propose_conf_change(const ConfChange& change);
    Result<ReadId> read_index();
    Status transfer_leadership(PeerId target);
    void report_unreachable(PeerId peer);
    void report_peer_down(PeerId peer);
    void report_reachable(PeerId peer);
    void report_snapshot(PeerId peer, bool delivered);

    bool has_ready() const;
    Result<Ready> ready();
    void advance();
    bool has_outstanding_ready() const { return outstanding_.has_value(); }

    PeerId id() const { return config_.id; }
    Role role() const { return role_; }
    PeerId leader() const { return leader_; }
    Term term() const { return term_; }
    PeerId vote() const { return vote_; }
    PeerId transfer_target() const { return transfer_target_; }
    const RaftLog& log() const { return log_; }
    const ConfHistory& history() const { return history_; }
    const ProgressTracker& tracker() const { return tracker_; }
    const Config& config() const { return config_; }
    std::size_t uncommitted_bytes() const { return uncommitted_bytes_; }
    const ReadQueue& reads() const { return reads_; }
    std::size_t pending_reads() const { return reads_.size() + forwarded_.size(); }
    /// The index of this leader's first entry.
    Index term_start() const { return term_start_; }
    std::uint32_t election_elapsed() const { return election_elapsed_; }
    /// Returns whether this peer may start elections: it must be a voter in the latest or the
    /// latest committed membership. A peer whose removal is uncommitted may be the only one that
    /// can commit it (dissertation, section 4.2.2).
    bool promotable() const;
    HardState hard_state() const { return {term_, vote_, log_.committed(), joining_}; }
    bool joining() const { return joining_; }

  private:
    // core.cpp: rules common to all roles
    const ConfState& conf() const { return history_.latest().conf; }
    Status validate(const Message& message) const;
    bool requires_membership(MessageKind kind) const;
    /// Applies the term rules. Returns true if the current role should handle the message.
    bool admit_term(const Message& message);
    bool admit_higher_term(const Message& message);
    void reply_to_lower_term(const Message& message);
    void become_follower(Term term, PeerId leader);
    void reset(Term term, PeerId leader);
    void randomize_election_timeout();
    [[nodiscard]] std::uint32_t fast_election_timeout();
    void handle_vote_request(const Message& message);
    bool commit_to(Index index);
    void adopt_conf(Index index, ConfState conf);
    void emit(EventKind kind, PeerId peer = kNoPeer, Index index = 0, Term log_term = 0) const;
    Message make(MessageKind kind, PeerId to) const;
    void send(Message message) { messages_.push_back(std::move(message)); }
    void send_after_sync(Message message) { messages_after_sync_.push_back(std::move(message)); }
    ReadId next_read_id();
    void fail_forwarded_reads();

    // follower.cpp
    Status step_follower(const Message& message);
    void tick_follower();
    Status handle_append(const Message& message);
    Status append_received_entries(const Message& message);
    void handle_heartbeat(const Message& message);
    Status handle_snapshot(const Message& message);
    bool install(const std::shared_ptr<const Snapshot>& snapshot);
    Status forward(Message message);

    // candidate.cpp
    enum class Campaign : std::uint8_t { kPreVote, kVote, kForced };
    Status step_candidate(const Message& message);
    void start_campaign(Campaign kind);
    void become_candidate(Campaign kind);
    void request_votes(Campaign kind);
    void record_vote(PeerId from, bool granted);

    // leader.cpp
    Status step_leader(const Message& message);
    void tick_leader();
    void become_leader();
    Status append_local(EntryKind kind, std::string data);
    Result<std::string> checked_conf_entry(const ConfChange& change) const;
    Status check_capacity(std::size_t bytes) const;
    void handle_append_response(const Message& message, Progress& progress);
    void handle_rejected_append(const Message& message, Progress& progress);
    void handle_heartbeat_response(const Message& message, Progress& progress);
    void handle_forwarded_proposal(const Message& message);
    Status handle_read_request(PeerId from, ReadId id);
    bool committed_in_term() const {
        return role_ == Role::kLeader && log_.committed() >= term_start_;
    }
    bool maybe_commit();
    /// Reacts to a commit. It may step down, so callers must call it last.
    void on_leader_commit();
    void count_uncommitted(const Entry& entry);
    void count_inherited_entries();
    void append_to_log(EntryKind kind, std::string data);
    void confirm_reads();
    void respond_to_read(const ReadQueue::Request& request);
    void broadcast_append();
    void broadcast_heartbeat();
    Message make_append(PeerId peer, Progress& progress, Term previous_term);
    /// Detects whether a full window of appends was lost in transit.
    void send_window_probe(PeerId peer, Progress& progress);
    /// Sends an append unless the peer is paused; an empty one only if `even_empty` is set. Returns
    /// true if a message was sent.
    bool send_append(PeerId peer, Progress& progress, bool even_empty);
    bool send_snapshot(PeerId peer, Progress& progress);
    void send_heartbeat(PeerId peer, const Progress& progress);
    void start_transfer(PeerId target);
    void abort_transfer();
    void send_timeout_now(PeerId peer);
    void finish_removal();

    // core_ready.cpp
    void on_durable();
    SoftState soft_state() const { return {leader_, role_}; }

    Config config_;
    EventSink* events_;
    Random random_;
    std::uint64_t read_nonce_;
    std::uint64_t read_sequence_ = 0;

    RaftLog log_;
    ConfHistory history_;
    Term term_;
    PeerId vote_;
    bool joining_;  // See HardState::joining.
    Role role_ = Role::kFollower;
    PeerId leader_ = kNoPeer;
    std::uint32_t election_elapsed_ = 0;
    std::uint32_t heartbeat_elapsed_ = 0;
    std::uint32_t election_timeout_ = 0;
    /// The leader that was reported down, and the ticks left in which elections use a short
    /// timeout.
    PeerId down_leader_ = kNoPeer;
    std::uint32_t fast_election_ticks_ = 0;

    // Candidate state. The candidate's own vote is added once it is durable.
    std::map<PeerId, bool> votes_;
    bool own_vote_pending_ = false;

    // Leader state.
    ProgressTracker tracker_;
    ReadQueue reads_;
    Index term_start_ = 0;
    PeerId transfer_target_ = kNoPeer;
    std::uint32_t transfer_elapsed_ = 0;
    std::size_t uncommitted_bytes_ = 0;
    std::deque<std::pair<Index, std::size_t>> uncommitted_;  // The index and size of each entry.

    // Follower state.
    ForwardedReads forwarded_;

    // Output for the next Ready.
    std::vector<Message> messages_;
    std::vector<Message> messages_after_sync_;
    std::vector<ReadState> read_states_;
    std::vector<ReadId> lost_reads_;
    HardState reported_hard_state_;
    SoftState reported_soft_state_;

    /// The state that is durable and applied once the outstanding Ready is advanced.
    struct OutstandingReady {
        HardState hard_state;
        LogPosition last_entry;
        Index snapshot = 0;
        Index applied = 0;
    };
    std::optional<OutstandingReady> outstanding_;
};

}  // namespace qdrantd::raft
