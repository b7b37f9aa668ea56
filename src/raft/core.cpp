// SPDX-License-Identifier: Apache-2.0
#include "raft/core.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "raft/mutant.hpp"

namespace qdrantd::raft {

#ifdef QD_RAFT_MUTANTS
thread_local Mutant active_mutant = Mutant::kNone;
#endif

Core::Core(const Config& config, const LogReader& log, EventSink& events,
           const InitialState& initial, ConfHistory history)
    : config_(config),
      events_(&events),
      random_(config.seed),
      read_nonce_(mutant(Mutant::kReadNonceReused) ? 1 : random_.next()),
      log_(log, initial.hard_state.commit, initial.applied),
      history_(std::move(history)),
      term_(initial.hard_state.term),
      vote_(initial.hard_state.vote),
      joining_(initial.hard_state.joining ||
               (initial.conf.voters.empty() && initial.hard_state == HardState{})),
      tracker_(config_),
      reported_hard_state_(initial.hard_state) {
    randomize_election_timeout();
}

void Core::tick() {
    for (const auto id : forwarded_.tick(config_.election_ticks))
        lost_reads_.push_back(id);
    if (role_ == Role::kLeader) {
        tick_leader();
    } else {
        tick_follower();
    }
}

bool Core::promotable() const {
    const bool voter = conf().is_voter(id()) || history_.committed().conf.is_voter(id());
    return voter && !log_.unstable().snapshot() && (!joining_ || mutant(Mutant::kJoiningPeerVotes));
}

void Core::randomize_election_timeout() {
    if (fast_election_ticks_ > 0) {
        election_timeout_ = fast_election_timeout();
        return;
    }
    election_timeout_ =
        config_.election_ticks + static_cast<std::uint32_t>(random_.below(config_.election_ticks));
}

/// The remaining voters stagger their timeouts by id to avoid a split vote.
std::uint32_t Core::fast_election_timeout() {
    const auto rank =
        std::count_if(conf().voters.begin(), conf().voters.end(),
                      [this](PeerId voter) { return voter != down_leader_ && voter < config_.id; });
    return 1 + 2 * static_cast<std::uint32_t>(rank) + static_cast<std::uint32_t>(random_.below(2));
}

void Core::emit(EventKind kind, PeerId peer, Index index, Term log_term) const {
    events_->on_event({kind, config_.id, term_, peer, index, log_term});
}

Message Core::make(MessageKind kind, PeerId to) const {
    Message message;
    message.kind = kind;
    message.from = config_.id;
    message.to = to;
    message.term = term_;
    return message;
}

ReadId Core::next_read_id() { return {read_nonce_, ++read_sequence_}; }

void Core::fail_forwarded_reads() {
    for (const auto id : forwarded_.take_all())
        lost_reads_.push_back(id);
}

void Core::reset(Term term, PeerId leader) {
    if (term != term_) {
        QD_ASSERT(term > term_);
        term_ = term;
        vote_ = kNoPeer;
    }
    leader_ = leader;
    if (leader != kNoPeer) fast_election_ticks_ = 0;
    election_elapsed_ = 0;
    heartbeat_elapsed_ = 0;
    randomize_election_timeout();
    votes_.clear();
    own_vote_pending_ = false;
    transfer_target_ = kNoPeer;
    transfer_elapsed_ = 0;
    uncommitted_bytes_ = 0;
    uncommitted_.clear();
    for (const auto& request : reads_.reset()) {
        if (request.from == id()) lost_reads_.push_back(request.id);
    }
    fail_forwarded_reads();
}

void Core::become_follower(Term term, PeerId leader) {
    reset(term, leader);
    role_ = Role::kFollower;
    if (!mutant(Mutant::kMatchKeptOverTerms)) tracker_.clear();
    emit(EventKind::kBecameFollower, leader);
}

// Only responses and forwarded requests need a known member as their sender. A peer that lags far
// behind does not know the newest members yet, but must still follow them and vote for them.
bool Core::requires_membership(MessageKind kind) const {
    switch (kind) {
        case MessageKind::kPreVoteResponse:
        case MessageKind::kVoteResponse:
        case MessageKind::kAppendResponse:
        case MessageKind::kHeartbeatResponse:
        case MessageKind::kPropose:
        case MessageKind::kReadIndex:
        case MessageKind::kTransferLeader:
            return true;
        case MessageKind::kPreVote:
        case MessageKind::kVote:
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSnapshot:
        case MessageKind::kReadIndexResponse:
        case MessageKind::kTimeoutNow:
            return false;
    }
    return true;
}

Status Core::validate(const Message& message) const {
    const auto reject = [](const char* reason) { return Error{ErrorCode::kBadInput, reason}; };
    if (static_cast<std::uint8_t>(message.kind) >= kMessageKinds)
        return reject("unknown kind of message");
    if (message.to != id()) return reject("message for another peer");
    if (message.from == kNoPeer || message.from == id())
        return reject("message without a sender or from this peer itself");
    if (message.term == 0) return reject("message without a term");
    if (message.log_term > message.term) return reject("message with an entry term above its term");
    if ((message.index == 0) != (message.log_term == 0) &&
        (message.kind == MessageKind::kAppend || message.kind == MessageKind::kVote ||
         message.kind == MessageKind::kPreVote)) {
        return reject("message with an incomplete log position");
    }
    if (!message.entries.empty() && message.kind != MessageKind::kAppend &&
        message.kind != MessageKind::kPropose) {
        return reject("entries in a message kind that carries none");
    }
    if (message.kind == MessageKind::kSnapshot) {
        const auto* snapshot = message.snapshot.get();
        if (snapshot == nullptr) return reject("snapshot message without a snapshot");
        if (snapshot->index == 0 || snapshot->term == 0 || snapshot->term > message.term) {
            return reject("snapshot with an invalid position");
        }
        if (!valid_conf_state(snapshot->conf)) return reject("snapshot with an invalid membership");
    }
    if (message.kind != MessageKind::kAppend) return {};
    Index index = message.index;
    Term term = message.log_term;
    for (const auto& entry : message.entries) {
        if (entry.index != ++index || entry.term < term || entry.term == 0 ||
            entry.term > message.term) {
            return reject("append with entries out of order");
        }
        term = entry.term;
        if (entry.kind > EntryKind::kConfig)
            return reject("append with an entry of an unknown kind");
        if (entry.kind == EntryKind::kConfig) {
            const auto decoded = decode_conf_entry(entry.data);
            if (!decoded.ok()) return decoded.error();
            if (!valid_conf_state(decoded->conf))
                return reject("append with an invalid membership");
        }
    }
    return {};
}

Status Core::step(const Message& message) {
    QD_TRY(validate(message));
    if (requires_membership(message.kind) && !history_.contains_peer(message.from) &&
        tracker_.find(message.from) == nullptr) {
        emit(EventKind::kIgnoredNonMember, message.from);
        return {};
    }
    if (!admit_term(message)) return {};
    if (message.kind == MessageKind::kVote || message.kind == MessageKind::kPreVote) {
        handle_vote_request(message);
        return {};
    }
    switch (role_) {
        case Role::kFollower:
            return step_follower(message);
        case Role::kPreCandidate:
        case Role::kCandidate:
            return step_candidate(message);
        case Role::kLeader:
            return step_leader(message);
    }
    return {};
}

bool Core::admit_term(const Message& message) {
    if (message.term > term_) return admit_higher_term(message);
    if (message.term < term_) {
        reply_to_lower_term(message);
        return false;
    }
    return true;
}

bool Core::admit_higher_term(const Message& message) {
    switch (message.kind) {
        case MessageKind::kVote:
        case MessageKind::kPreVote: {
            if (joining_ && !mutant(Mutant::kJoiningPeerVotes)) {
                // Its vote cannot be needed yet, because it is promoted only after it has joined.
                emit(EventKind::kIgnoredJoining, message.from);
                return false;
            }
            const bool forced = message.force && conf().is_voter(message.from);
            const bool in_lease = leader_ != kNoPeer && election_elapsed_ < config_.election_ticks;
            if (in_lease && !forced) {
                emit(EventKind::kIgnoredInLease, message.from, message.index, message.log_term);
                return false;
            }
            if (message.kind == MessageKind::kPreVote) return true;  // The term does not change.
            become_follower(message.term, kNoPeer);
            return true;
        }
        case MessageKind::kPreVoteResponse:
            // A grant carries the candidate's prospective term, and a rejection the sender's own
            // term.
            if (!message.reject) return true;
            break;
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSnapshot:
            become_follower(message.term, message.from);
            return true;
        default:
            break;
    }
    become_follower(message.term, kNoPeer);
    return true;
}

void Core::reply_to_lower_term(const Message& message) {
    // The sender must learn of this term. Otherwise a peer that raised its term in isolation could
    // never rejoin: with pre-vote and check-quorum, it neither wins an election nor accepts the
    // leader.
    switch (message.kind) {
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSnapshot:
            // Index 0 reports only the term.
            send_after_sync(make(MessageKind::kAppendResponse, message.from));
            return;
        case MessageKind::kVote:
        case MessageKind::kPreVote: {
            auto response = make(message.kind == MessageKind::kVote ? MessageKind::kVoteResponse
                                                                    : MessageKind::kPreVoteResponse,
                                 message.from);
            response.reject = true;
            send_after_sync(std::move(response));
            return;
        }
        default:
            return;
    }
}

void Core::handle_vote_request(const Message& message) {
    const bool pre = message.kind == MessageKind::kPreVote;
    auto response =
        make(pre ? MessageKind::kPreVoteResponse : MessageKind::kVoteResponse, message.from);
    const bool may_vote = vote_ == message.from || (vote_ == kNoPeer && leader_ == kNoPeer) ||
                          (pre && message.term > term_) || mutant(Mutant::kVoteTwice);
    const bool up_to_date =
        log_.up_to_date({message.index, message.log_term}) || mutant(Mutant::kVoteIgnoresLog);
    // This handles a joining peer at an equal term; admit_higher_term() handles higher terms.
    if ((joining_ && !mutant(Mutant::kJoiningPeerVotes)) || !may_vote || !up_to_date) {
        emit(EventKind::kVoteRejected, message.from, message.index, message.log_term);
        response.reject = true;
        send_after_sync(std::move(response));
        return;
    }
    emit(EventKind::kVoteGranted, message.from, message.index, message.log_term);
    response.term = message.term;
    if (!pre) {
        election_elapsed_ = 0;
        vote_ = message.from;
        // Give the candidate time to win before campaigning against it.
        if (fast_election_ticks_ > 0)
            election_timeout_ = std::max(election_timeout_, config_.election_ticks / 2);
    }
    if (mutant(Mutant::kVoteBeforeSync)) {
        send(std::move(response));
        return;
    }
    send_after_sync(std::move(response));
}

bool Core::commit_to(Index index) {
    if (!log_.commit_to(index)) return false;
    history_.commit_to(index);
    return true;
}

void Core::adopt_conf(Index index, ConfState conf) {
    history_.append(index, std::move(conf));
    emit(EventKind::kConfigChanged, kNoPeer, index);
}

Status Core::transfer_leadership(PeerId target) {
    if (role_ != Role::kLeader) {
        auto message = make(MessageKind::kTransferLeader, leader_);
        message.target = target;
        return forward(std::move(message));
    }
    if (target == id()) return {};
    if (!conf().is_voter(target))
        return Error{ErrorCode::kBadInput, "leadership can only be transferred to a voter"};
    start_transfer(target);
    return {};
}

Status Core::propose(EntryKind kind, std::string data) {
    if (data.size() > config_.max_entry_bytes) {
        return Error{ErrorCode::kBadInput, "proposal is larger than max_entry_bytes"};
    }
    if (role_ == Role::kLeader) return append_local(kind, std::move(data));
    auto message = make(MessageKind::kPropose, leader_);
    Entry entry;
    entry.kind = kind;
    entry.data = std::move(data);
    message.entries.push_back(std::move(entry));
    return forward(std::move(message));
}

Status Core::propose_conf_change(const ConfChange& change) {
    if (role_ == Role::kLeader) {
        QD_ASSIGN(auto data, checked_conf_entry(change));
        return append_local(EntryKind::kConfig, std::move(data));
    }
    // Only the change is forwarded; the leader computes the resulting membership.
    return propose(EntryKind::kConfig, encode_conf_entry({change, {}}));
}

Result<ReadId> Core::read_index() {
    const auto read_id = next_read_id();
    if (role_ == Role::kLeader) {
        QD_TRY(handle_read_request(id(), read_id));
        return read_id;
    }
    if (forwarded_.size() >= config_.max_pending_reads) {
        return Error{ErrorCode::kUnavailable, "too many reads are waiting"};
    }
    auto message = make(MessageKind::kReadIndex, leader_);
    message.read = read_id;
    QD_TRY(forward(std::move(message)));
    forwarded_.add(read_id);
    return read_id;
}

}  // namespace qdrantd::raft
