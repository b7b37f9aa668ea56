// SPDX-License-Identifier: Apache-2.0
// The follower role, including the handling of a leader's appends, heartbeats and snapshots.
#include <qdrantd/base/assert.hpp>

#include "raft/core.hpp"
#include "raft/mutant.hpp"

namespace qdrantd::raft {

void Core::tick_follower() {
    ++election_elapsed_;
    if (fast_election_ticks_ > 0) --fast_election_ticks_;
    if (election_elapsed_ < election_timeout_ || !promotable()) return;
    election_elapsed_ = 0;
    start_campaign(mutant(Mutant::kNoPreVote) ? Campaign::kVote : Campaign::kPreVote);
}

void Core::report_peer_down(PeerId peer) {
    if (peer == kNoPeer || peer == id() || leader_ != peer) return;
    down_leader_ = peer;
    fast_election_ticks_ = config_.election_ticks;
    become_follower(term_, kNoPeer);
}

Status Core::forward(Message message) {
    if (leader_ == kNoPeer) return Error{ErrorCode::kUnavailable, "no leader is known"};
    send(std::move(message));
    return {};
}

Status Core::step_follower(const Message& message) {
    switch (message.kind) {
        case MessageKind::kAppend:
        case MessageKind::kHeartbeat:
        case MessageKind::kSnapshot:
            if (leader_ != kNoPeer && leader_ != message.from) {
                return Error{ErrorCode::kInternal, "two leaders in one term"};
            }
            leader_ = message.from;
            election_elapsed_ = 0;
            // A leader is alive, so return to the normal election timeout.
            if (std::exchange(fast_election_ticks_, 0) > 0) randomize_election_timeout();
            if (message.kind == MessageKind::kAppend) return handle_append(message);
            if (message.kind == MessageKind::kSnapshot) return handle_snapshot(message);
            handle_heartbeat(message);
            return {};
        case MessageKind::kTimeoutNow:
            if (message.from == leader_ && promotable()) start_campaign(Campaign::kForced);
            return {};
        case MessageKind::kReadIndexResponse:
            if (message.from == leader_ && forwarded_.resolve(message.read)) {
                read_states_.push_back({message.read, message.index});
            }
            return {};
        case MessageKind::kPropose:
            // A proposal is forwarded only once, so it cannot bounce between two peers that each
            // take the other for the leader.
            emit(EventKind::kProposalDropped, message.from);
            return {};
        default:
            return {};
    }
}

Status Core::handle_append(const Message& message) {
    auto response = make(MessageKind::kAppendResponse, message.from);
    if (message.index < log_.committed()) {
        // The message is stale. The committed prefix is known to match, and ignoring the entries
        // ensures that nothing acknowledged since then is truncated.
        response.index = log_.committed();
        response.joining = joining_;
        send_after_sync(std::move(response));
        return {};
    }
    if (!log_.matches({message.index, message.log_term}) &&
        !mutant(Mutant::kAppendSkipsPreviousCheck)) {
        const auto hint = log_.last_at_or_below(message.index, message.log_term);
        response.index = message.index;
        response.reject = true;
        response.hint_index = hint.index;
        response.hint_term = hint.term;
        response.joining = joining_;
        send_after_sync(std::move(response));
        return {};
    }
    if (message.index > log_.last_index()) return {};  // Reachable only with the mutant above.
    QD_TRY(append_received_entries(message));
    const Index last = message.index + message.entries.size();
    // Only what this message covers is known to match the leader's log.
    commit_to(std::min(message.commit, last));
    if (message.joining && log_.committed() == message.commit && !conf().voters.empty()) {
        joining_ = false;
    }
    response.joining = joining_;
    response.index = last;
    if (mutant(Mutant::kAckBeforeSync)) {
        send(std::move(response));
        return {};
    }
    send_after_sync(std::move(response));
    return {};
}

Status Core::append_received_entries(const Message& message) {
    Index from = log_.find_conflict(message.entries);
    if (mutant(Mutant::kTruncateOnAnyAppend) && from == 0 && !message.entries.empty()) {
        from = std::max(message.entries.front().index, log_.committed() + 1);
        if (from > message.entries.back().index) return {};
    }
    if (from == 0) return {};
    if (from <= log_.committed()) {
        return Error{ErrorCode::kInternal, "append contradicts a committed entry"};
    }
    if (from <= log_.last_index()) {
        emit(EventKind::kLogTruncated, kNoPeer, from);
        if (!mutant(Mutant::kConfigKeptAfterTruncation) && history_.truncate_from(from)) {
            emit(EventKind::kConfigRolledBack, kNoPeer, history_.latest().index);
        }
    }
    const auto skip = static_cast<std::ptrdiff_t>(from - message.entries.front().index);
    const std::vector<Entry> new_entries(message.entries.begin() + skip, message.entries.end());
    log_.append(new_entries);
    for (const auto& entry : new_entries) {
        if (entry.kind != EntryKind::kConfig) continue;
        auto decoded = decode_conf_entry(entry.data);
        QD_ASSERT(decoded.ok());  // validate() has checked the entry.
        if (mutant(Mutant::kConfigKeptAfterTruncation) && entry.index <= history_.latest().index)
            continue;
        adopt_conf(entry.index, std::move(decoded->conf));
    }
    return {};
}

void Core::handle_heartbeat(const Message& message) {
    if (message.commit > log_.last_index()) {
        // The leader only sends indexes that this peer has acknowledged, so the log has lost
        // entries.
        emit(EventKind::kLogLost, message.from, message.commit);
        if (mutant(Mutant::kHeartbeatCommitUnbounded)) commit_to(log_.last_index());
    } else {
        commit_to(message.commit);
    }
    auto response = make(MessageKind::kHeartbeatResponse, message.from);
    response.round = message.round;
    response.joining = joining_;
    send_after_sync(std::move(response));
}

Status Core::handle_snapshot(const Message& message) {
    const auto& snapshot = *message.snapshot;
    auto response = make(MessageKind::kAppendResponse, message.from);
    if (install(message.snapshot)) {
        emit(EventKind::kSnapshotInstalled, message.from, snapshot.index, snapshot.term);
        response.index = log_.last_index();
    } else {
        emit(EventKind::kSnapshotIgnored, message.from, snapshot.index, snapshot.term);
        response.index = log_.committed();
    }
    response.joining = joining_;
    send_after_sync(std::move(response));
    return {};
}

bool Core::install(const std::shared_ptr<const Snapshot>& snapshot) {
    if (!mutant(Mutant::kOldSnapshotInstalled)) {
        if (snapshot->index <= log_.committed()) return false;
        if (log_.matches({snapshot->index, snapshot->term})) {
            // The log already contains the snapshot's entries, so only the commit index advances.
            commit_to(snapshot->index);
            return false;
        }
    }
    // The log conflicts with the snapshot or ends before it, so all of it is discarded, including
    // any entries after the snapshot.
    if (mutant(Mutant::kLogKeptAfterSnapshot)) {
        log_.restore_keeping_tail(snapshot);
    } else {
        log_.restore(snapshot);
    }
    if (!mutant(Mutant::kConfigNotFromSnapshot) || history_.latest().conf.voters.empty()) {
        history_.reset(snapshot->index, snapshot->conf);
    }
    return true;
}

}  // namespace qdrantd::raft
