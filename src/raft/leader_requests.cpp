// SPDX-License-Identifier: Apache-2.0
// Requests to the leader: proposals, membership changes, reads and leadership transfers.
#include <qdrantd/base/assert.hpp>

#include "raft/core.hpp"
#include "raft/mutant.hpp"

namespace qdrantd::raft {

void Core::count_uncommitted(const Entry& entry) {
    uncommitted_.emplace_back(entry.index, entry_bytes(entry));
    uncommitted_bytes_ += entry_bytes(entry);
}

// Uncommitted entries from earlier leaders count towards the limit too. A read error ends the
// count, which loosens the limit by at most what an earlier leader was allowed.
void Core::count_inherited_entries() {
    Index next = log_.committed() + 1;
    while (next <= log_.last_index()) {
        const auto page = log_.entries(next, log_.last_index(), config_.max_message_bytes);
        if (!page.ok()) return;
        for (const auto& entry : *page)
            count_uncommitted(entry);
        next = page->back().index + 1;
    }
}

Status Core::check_capacity(std::size_t bytes) const {
    // One proposal is always allowed; otherwise one that exceeds the limit could never succeed.
    if (uncommitted_bytes_ == 0 || uncommitted_bytes_ + bytes <= config_.max_uncommitted_bytes ||
        mutant(Mutant::kUncommittedUnbounded)) {
        return {};
    }
    return Error{ErrorCode::kUnavailable, "too many entries are waiting to be committed"};
}

Status Core::append_local(EntryKind kind, std::string data) {
    if (transfer_target_ != kNoPeer) {
        return Error{ErrorCode::kUnavailable, "a leadership transfer is in progress"};
    }
    QD_TRY(check_capacity(data.size() + kEntryOverheadBytes));
    append_to_log(kind, std::move(data));
    return {};
}

void Core::append_to_log(EntryKind kind, std::string data) {
    Entry entry;
    entry.index = log_.last_index() + 1;
    entry.term = term_;
    entry.kind = kind;
    entry.data = std::move(data);
    count_uncommitted(entry);
    log_.append({entry});
    if (kind == EntryKind::kConfig) {
        auto decoded = decode_conf_entry(entry.data);
        QD_ASSERT(decoded.ok());  // checked_conf_entry() encoded it.
        adopt_conf(entry.index, std::move(decoded->conf));
        // A removed peer stays in the tracker until its removal commits, so that it learns of it.
        // It no longer counts towards quorums.
        tracker_.add_members(conf(), log_.last_index(), entry.index);
    }
    if (mutant(Mutant::kSelfAckBeforeSync)) {
        if (auto* own = tracker_.find(id())) own->acknowledged(log_.last_index());
    }
    broadcast_append();
}

Result<std::string> Core::checked_conf_entry(const ConfChange& change) const {
    // Ongaro's correction: until an entry of this term commits, an older change unknown to this
    // leader could still commit elsewhere. The two memberships would differ by two peers, and their
    // majorities might not intersect.
    if (!committed_in_term() && !mutant(Mutant::kConfigBeforeNoop)) {
        return Error{ErrorCode::kUnavailable,
                     "the leader has not committed an entry of its term yet"};
    }
    if (!history_.latest_is_committed() && !mutant(Mutant::kTwoUncommittedConfigs)) {
        return Error{ErrorCode::kUnavailable, "another membership change is not committed yet"};
    }
    QD_ASSIGN(auto next, apply_conf_change(conf(), change));
    if (change.kind == ConfChangeKind::kPromote && !mutant(Mutant::kPromoteEmptyLearner)) {
        // The learner's current incarnation must durably hold an entry of this term, so that it
        // cannot vote a second time in this or an older term. It must also be able to vote, or an
        // election could wait for it forever.
        const auto* progress = tracker_.find(change.peer);
        if (progress == nullptr || !progress->can_vote ||
            progress->match() < std::max(term_start_, progress->added_at)) {
            return Error{ErrorCode::kUnavailable, "the learner has not caught up yet"};
        }
    }
    return encode_conf_entry({change, std::move(next)});
}

void Core::handle_forwarded_proposal(const Message& message) {
    for (const auto& entry : message.entries) {
        Status status;
        if (entry.data.size() > config_.max_entry_bytes) {
            status = Error{ErrorCode::kBadInput, "proposal is larger than max_entry_bytes"};
        } else if (entry.kind == EntryKind::kData) {
            status = append_local(entry.kind, entry.data);
        } else if (entry.kind == EntryKind::kConfig) {
            const auto decoded = decode_conf_entry(entry.data);
            auto data = decoded.ok() ? checked_conf_entry(decoded->change)
                                     : Result<std::string>(decoded.error());
            status = data.ok() ? append_local(entry.kind, std::move(data).value())
                               : Status(data.error());
        } else {
            status = Error{ErrorCode::kBadInput, "proposal of an unknown kind"};
        }
        if (!status.ok()) emit(EventKind::kProposalDropped, message.from);
    }
}

Status Core::handle_read_request(PeerId from, ReadId read) {
    if (reads_.size() >= config_.max_pending_reads) {
        return Error{ErrorCode::kUnavailable, "too many reads are waiting"};
    }
    if (mutant(Mutant::kReadWithoutRound)) {
        respond_to_read({from, read, log_.committed(), 0});
        return {};
    }
    if (!committed_in_term() && !mutant(Mutant::kReadBeforeOwnTerm)) {
        // The commit index is known to be current only once an entry of this term has committed.
        reads_.add_waiting(from, read);
        return {};
    }
    reads_.add(from, read, log_.committed());
    broadcast_heartbeat();
    confirm_reads();
    return {};
}

void Core::confirm_reads() {
    for (const auto& request : reads_.take_confirmed(tracker_.confirmed_round(conf(), id()))) {
        respond_to_read(request);
    }
}

void Core::respond_to_read(const ReadQueue::Request& request) {
    if (request.from == id()) {
        read_states_.push_back({request.id, request.index});
        return;
    }
    auto response = make(MessageKind::kReadIndexResponse, request.from);
    response.index = request.index;
    response.read = request.id;
    send(std::move(response));
}

void Core::start_transfer(PeerId target) {
    if (transfer_target_ == target) return;
    abort_transfer();
    auto* progress = tracker_.find(target);
    QD_ASSERT(progress != nullptr);
    transfer_target_ = target;
    transfer_elapsed_ = 0;
    emit(EventKind::kTransferStarted, target);
    if (progress->match() == log_.last_index()) {
        send_timeout_now(target);
    } else {
        send_append(target, *progress, false);
    }
}

void Core::abort_transfer() {
    if (transfer_target_ == kNoPeer) return;
    emit(EventKind::kTransferAborted, transfer_target_);
    transfer_target_ = kNoPeer;
}

void Core::send_timeout_now(PeerId peer) { send(make(MessageKind::kTimeoutNow, peer)); }

}  // namespace qdrantd::raft
