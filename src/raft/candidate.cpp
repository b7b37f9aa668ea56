// SPDX-License-Identifier: Apache-2.0
// Elections. A pre-vote first checks, without changing any term, that the election could be won.
#include <qdrantd/base/assert.hpp>

#include "raft/core.hpp"
#include "raft/mutant.hpp"

namespace qdrantd::raft {

Status Core::campaign() {
    if (role_ == Role::kLeader) return {};
    if (!promotable())
        return Error{ErrorCode::kUnavailable, "this peer is not eligible to become leader"};
    start_campaign(Campaign::kPreVote);
    return {};
}

void Core::start_campaign(Campaign kind) {
    if (kind != Campaign::kPreVote) {
        become_candidate(kind);
        return;
    }
    // The term and the vote do not change, so nothing has to be persisted.
    reset(term_, kNoPeer);
    role_ = Role::kPreCandidate;
    if (!mutant(Mutant::kMatchKeptOverTerms)) tracker_.clear();
    emit(EventKind::kBecamePreCandidate);
    request_votes(kind);
    record_vote(id(), true);
}

void Core::become_candidate(Campaign kind) {
    reset(term_ + 1, kNoPeer);
    role_ = Role::kCandidate;
    // Allow time for the other voters to sync their votes.
    if (fast_election_ticks_ > 0) election_timeout_ += config_.election_ticks / 2;
    vote_ = id();
    // The vote counts only once it is durable. Before that, a crash could let this peer vote twice.
    own_vote_pending_ = true;
    emit(EventKind::kBecameCandidate);
    request_votes(kind);
}

void Core::request_votes(Campaign kind) {
    const bool pre = kind == Campaign::kPreVote;
    for (const auto peer : conf().voters) {
        if (peer == id()) continue;
        auto message = make(pre ? MessageKind::kPreVote : MessageKind::kVote, peer);
        if (pre) message.term = term_ + 1;
        message.index = log_.last_index();
        message.log_term = log_.last_term();
        message.force = kind == Campaign::kForced;
        send_after_sync(std::move(message));
    }
}

Status Core::step_candidate(const Message& message) {
    switch (message.kind) {
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSnapshot:
            become_follower(message.term, message.from);
            return step_follower(message);
        case MessageKind::kPreVoteResponse:
            if (role_ != Role::kPreCandidate) return {};
            // From an earlier attempt.
            if (!message.reject && message.term != term_ + 1) return {};
            record_vote(message.from, !message.reject);
            return {};
        case MessageKind::kVoteResponse:
            if (role_ == Role::kCandidate) record_vote(message.from, !message.reject);
            return {};
        case MessageKind::kPropose:
            emit(EventKind::kProposalDropped, message.from);
            return {};
        default:
            return {};
    }
}

void Core::record_vote(PeerId from, bool granted) {
    votes_.try_emplace(from, granted);
    std::size_t yes = 0;
    std::size_t no = 0;
    for (const auto& [peer, vote] : votes_) {
        if (!conf().is_voter(peer) && !mutant(Mutant::kVoteOfNonVoterCounted)) continue;
        (vote ? yes : no) += 1;
    }
    if (mutant(Mutant::kVoteQuorumOffByOne) && conf().voters.size() > 1) ++yes;
    switch (tally(conf().voters.size(), yes, no)) {
        case VoteResult::kPending:
            return;
        case VoteResult::kLost:
            become_follower(term_, kNoPeer);
            return;
        case VoteResult::kWon:
            if (role_ == Role::kPreCandidate) {
                become_candidate(Campaign::kVote);
            } else {
                become_leader();
            }
            return;
    }
}

}  // namespace qdrantd::raft
