// SPDX-License-Identifier: Apache-2.0
// The primary role: the start and end of a term, client operations, followers' responses and
// commits.
#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/replication/merge.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

void Core::maybe_become_primary() {
    if (primary_term_ || installing_ || set_.primary != config_.self || !self_in_sync()) return;
    // An earlier run of this process may have sent entries in this epoch that never reached its
    // disk.
    if (set_.primary_start != config_.start && !mutant(Mutant::kPrimaryAfterRestart)) return;
    if (hard_state_.fenced && !mutant(Mutant::kFencedBecomesPrimary)) return;
    if (set_.epoch < hard_state_.epoch || set_.epoch <= last_primary_epoch_) return;
    // The other in-sync replicas lack this replica's degraded writes.
    if (hard_state_.divergence && set_.in_sync_count() > 1 &&
        !mutant(Mutant::kDivergedAcceptsPromotion))
        return;
    become_primary();
}

void Core::become_primary() {
    last_primary_epoch_ = set_.epoch;
    primary_term_.emplace();
    primary_term_->epoch = set_.epoch;
    primary_term_->first = next(log_.last().seq);
    primary_term_->heartbeat = ticks_;
    if (mutant(Mutant::kLeaseWaitNotInherited)) lease_waits_.clear();
    primary_term_->start_tick = ticks_;
    // The marker is cleared in the same batch as the first entry, which makes this log the shard's.
    if (!degraded_ && !mutant(Mutant::kMarkerKeptAfterAdoption)) {
        if (hard_state_.divergence)
            primary_term_->adopted_from = next(hard_state_.divergence->applied);
        clear_divergence_marker();
    }
    append_local({}, nullptr);
    sync_with_replica_set();
}

void Core::step_down() {
    auto ended = std::move(*primary_term_);
    primary_term_.reset();
    for (const auto& waiter : ended.waiters.take_all())
        respond(waiter, WriteStatus::kUnknown);
    for (const auto& operation : ended.waiting)
        respond({operation.ticket, OpSeq(0), true, 0}, WriteStatus::kRejected);
}

void Core::respond(const Waiter& waiter, WriteStatus kind) {
    const bool done = kind == WriteStatus::kDone;
    responses_.push_back(
        {waiter.ticket, kind, done ? waiter.seq : OpSeq(0), done ? kNoPeer : set_.primary});
}

std::optional<OpSeq> Core::find_operation(const Operation& operation) const {
    if (operation.id.origin == 0 || mutant(Mutant::kIdsIgnored)) return std::nullopt;
    auto seq = log_.find_id(operation.id);
    // The driver's table reflects the log on disk, which may still hold entries pending truncation.
    if (!seq && operation.existing_seq && *operation.existing_seq <= log_.durable())
        seq = operation.existing_seq;
    if (seq && *seq < primary_term_->first && mutant(Mutant::kIdsForgottenAtFailover))
        return std::nullopt;
    return seq;
}

Status Core::check_capacity(const Operation& operation) const {
    if (mutant(Mutant::kUncommittedUnbounded)) return {};
    auto bytes = (operation.mutation ? operation.mutation->size() : 0) + kEntryOverheadBytes;
    for (const auto& mutation : operation.before)
        bytes += mutation->size() + kEntryOverheadBytes;
    if (primary_term_->uncommitted.size() >= config_.uncommitted_operations_max)
        return Error{ErrorCode::kUnavailable, "too many operations are waiting for other replicas",
                     1};
    if (primary_term_->uncommitted_bytes + bytes > config_.uncommitted_bytes_max &&
        !primary_term_->uncommitted.empty())
        return Error{ErrorCode::kUnavailable, "too many bytes are waiting for other replicas", 1};
    return {};
}

Status Core::propose(Operation operation) {
    dirty_ = true;
    if (!primary_term_) return Error{ErrorCode::kUnavailable, "this replica is not the primary"};
    if (const auto seq = find_operation(operation)) {
        primary_term_->waiters.add({operation.ticket, *seq, operation.wait, ticks_});
        respond_to_completed();
        return {};
    }
    if (disk_failing_)
        return Error{ErrorCode::kInsufficientStorage, "the disk of the primary is full"};
    QD_TRY(check_capacity(operation));
    if (primary_term_->waiting.empty() && !primary_term_->leadership_transfer &&
        operation.mutation) {
        log_operation(operation);
        maybe_commit();
        return {};
    }
    if (primary_term_->waiting.size() >= config_.waiting_operations_max)
        return Error{ErrorCode::kUnavailable, "too many operations are queued on the primary", 1};
    primary_term_->waiting.push_back(std::move(operation));
    primary_term_->waiting_since.push_back(ticks_);
    return {};
}

void Core::log_operation(const Operation& operation) {
    for (const auto& mutation : operation.before)
        append_local({}, mutation);
    append_local(operation.id, operation.mutation);
    const auto seq = log_.last().seq;
    primary_term_->waiters.add({operation.ticket, seq, operation.wait, ticks_});
    if (operation.id.origin == 0 || mutant(Mutant::kIdsIgnored)) return;
    // Queued retries of the same operation share its entry.
    for (std::size_t i = primary_term_->waiting.size(); i-- > 0;) {
        const auto& other = primary_term_->waiting[i];
        if (other.id != operation.id || (i == 0 && primary_term_->resolving)) continue;
        primary_term_->waiters.add({other.ticket, seq, other.wait, ticks_});
        primary_term_->waiting.erase(primary_term_->waiting.begin() +
                                     static_cast<std::ptrdiff_t>(i));
        primary_term_->waiting_since.erase(primary_term_->waiting_since.begin() +
                                           static_cast<std::ptrdiff_t>(i));
    }
}

void Core::append_local(OperationId id, Mutation mutation) {
    auto time = std::max(now_, WriteTime(latest_write_time_.value + 1));
    // Without a cluster time, entries carry no time, as in logs that predate write times.
    if (now_ == WriteTime() && latest_write_time_ == WriteTime()) time = {};
    if (id.origin == kMigrationOrigin) time = {};
    if (mutant(Mutant::kTimesDecrease)) time = now_;
    append_local(Entry{{}, id, std::move(mutation), time});
}

/// Assigns the entry its position and appends it.
void Core::append_local(Entry entry) {
    entry.position = {primary_term_->epoch, next(log_.last().seq)};
    latest_write_time_ = std::max(latest_write_time_, entry.time);
    primary_term_->uncommitted.push_back(entry_bytes(entry));
    primary_term_->uncommitted_bytes += entry_bytes(entry);
    log_.append(std::move(entry));
    ++changes_;
}

void Core::resolved(std::uint64_t ticket, Mutation mutation, bool more) {
    dirty_ = true;
    // The term may have ended meanwhile, in which case the operation already has its response.
    if (!primary_term_ || !primary_term_->resolving ||
        primary_term_->waiting.front().ticket != ticket)
        return;
    primary_term_->resolving = false;
    if (more) {
        append_local({}, std::move(mutation));
        maybe_commit();
        return;
    }
    auto operation = std::move(primary_term_->waiting.front());
    primary_term_->waiting.pop_front();
    primary_term_->waiting_since.pop_front();
    if (mutation) {
        operation.mutation = std::move(mutation);
        log_operation(operation);
    } else {
        respond({ticket, OpSeq(0), true, 0}, WriteStatus::kNothingToLog);
    }
    maybe_commit();
    drain_waiting();
}

void Core::drain_waiting() {
    while (!primary_term_->waiting.empty() && !primary_term_->leadership_transfer &&
           !primary_term_->resolving && primary_term_->waiting.front().mutation &&
           check_capacity(primary_term_->waiting.front()).ok()) {
        const auto operation = std::move(primary_term_->waiting.front());
        primary_term_->waiting.pop_front();
        primary_term_->waiting_since.pop_front();
        log_operation(operation);
    }
}

void Core::fail_without_quorum() {
    if (quorum_available_ || degraded_ || ticks_ < config_.no_quorum_ticks) return;
    const auto since = ticks_ - config_.no_quorum_ticks;
    for (const auto& waiter : primary_term_->waiters.take_since(since))
        respond(waiter, WriteStatus::kNoMajority);
    while (!primary_term_->waiting.empty() && !primary_term_->resolving &&
           primary_term_->waiting_since.front() <= since) {
        respond({primary_term_->waiting.front().ticket, OpSeq(0), true, 0},
                WriteStatus::kNoMajority);
        primary_term_->waiting.pop_front();
        primary_term_->waiting_since.pop_front();
    }
    // The operations behind the failed ones may now be able to proceed.
    drain_waiting();
}

void Core::respond_to_completed() {
    for (const auto& waiter : primary_term_->waiters.take_done(committed(), applied_)) {
        if (!mutant(Mutant::kReadBelowAcknowledged)) expose(waiter.seq);
        respond(waiter, WriteStatus::kDone);
    }
}

void Core::expose(OpSeq seq) {
    if (seq <= primary_term_->exposed) return;
    primary_term_->exposed = seq;
    for (auto& [peer, progress] : primary_term_->replicas) {
        progress.commit_update_due = true;
        progress.caught_up_responses = 0;
    }
}

bool Core::counts_for_commit(PeerId peer) const {
    if (set_.in_sync(peer)) return true;
    if (!primary_term_ || mutant(Mutant::kAdmissionNotCounted)) return false;
    return std::any_of(primary_term_->pending.begin(), primary_term_->pending.end(),
                       [&](const PendingChange& pending) {
                           return pending.change.kind == ChangeKind::kAdmit &&
                                  pending.change.peer == peer;
                       });
}

/// Returns the write consistency factor, capped at the number of replicas that could hold an entry.
/// A replica that awaits a snapshot cannot.
std::size_t Core::required_acks() const {
    std::size_t eligible = 1;
    for (const auto& [peer, progress] : primary_term_->replicas) {
        const auto* replica = set_.find(peer);
        const bool catching_up = replica->state == ReplicaState::kCatchingUp &&
                                 progress.log_matches && progress.state != ProgressState::kTransfer;
        if (counts_for_commit(peer) || catching_up) ++eligible;
    }
    return std::min<std::size_t>(std::max(set_.write_consistency_factor, 1U), eligible);
}

OpSeq Core::committable_seq() const {
    const auto own = mutant(Mutant::kCommitBeforeDurable) ? log_.last().seq : log_.durable();
    auto seq = own;
    std::vector<OpSeq> matches = {own};
    for (const auto& [peer, progress] : primary_term_->replicas) {
        if (set_.find(peer)->state != ReplicaState::kListener) matches.push_back(progress.match);
        if (counts_for_commit(peer) && !mutant(Mutant::kCommitOwnLog))
            seq = std::min(seq, progress.match);
    }
    for (const auto& lease_wait : lease_waits_) {
        if (ticks_ < lease_wait.until && !mutant(Mutant::kLeaseWaitIgnored))
            seq = std::min(seq, lease_wait.appended);
    }
    std::sort(matches.begin(), matches.end(), std::greater<>());
    if (mutant(Mutant::kFactorIgnored)) return seq;
    return std::min(seq, matches[std::min(required_acks(), matches.size()) - 1]);
}

void Core::maybe_commit() {
    const auto seq = committable_seq();
    // Entries of earlier epochs commit only together with the first entry of this one.
    if (seq < primary_term_->first || seq <= commit_seq_) return;
    commit_through(seq);
    respond_to_completed();
    drain_waiting();
}

void Core::commit_through(OpSeq seq) {
    const auto from = std::max(next(commit_seq_), primary_term_->first);
    for (auto current = from; current <= seq; current = next(current)) {
        primary_term_->uncommitted_bytes -= primary_term_->uncommitted.front();
        primary_term_->uncommitted.pop_front();
    }
    commit_seq_ = std::max(commit_seq_, seq);
}

/// Returns whether only this replica counts for commits and all durable entries are applied.
bool Core::is_only_replica() const {
    if (!primary_term_ || commit_seq_ != log_.durable() || applied_ != commit_seq_ ||
        required_acks() != 1)
        return false;
    for (const auto& [peer, progress] : primary_term_->replicas) {
        if (counts_for_commit(peer)) return false;
    }
    return std::none_of(lease_waits_.begin(), lease_waits_.end(),
                        [&](const LeaseWait& lease_wait) { return ticks_ < lease_wait.until; });
}

void Core::handle_response(const Message& message) {
    if (message.kind == MessageKind::kStale) {
        learn_epoch(message.epoch);
        return;
    }
    if (!primary_term_ ||
        (message.epoch != primary_term_->epoch && !mutant(Mutant::kAckOfOldEpoch)))
        return;
    const auto it = primary_term_->replicas.find(message.from);
    if (it == primary_term_->replicas.end()) return;
    auto& progress = it->second;
    if (message.incarnation != progress.incarnation && !mutant(Mutant::kAckOfOldIncarnation))
        return;
    if (message.kind == MessageKind::kFailed) {
        if (mutant(Mutant::kErrorsCountAsHeartbeats)) progress.last_response_tick = ticks_;
        return;
    }
    if (message.kind == MessageKind::kClosed) {
        handle_closed(message.from, progress);
        return;
    }
    progress.last_response_tick = ticks_;
    progress.start = message.start;
    progress.responded = true;
    progress.closed = false;
    if (message.kind == MessageKind::kAppended) {
        handle_appended(message, progress);
    } else if (message.kind == MessageKind::kMismatch && !mutant(Mutant::kMismatchIgnored)) {
        handle_mismatch(message, progress);
    }
    maybe_commit();
    maybe_admit_replicas();
    maybe_complete_leadership_transfer();
}

/// A closed replica stays in sync until it lacks an entry. It is then removed without delay.
void Core::handle_closed(PeerId peer, Progress& progress) const {
    // A closed replica cannot be the target of a leadership transfer.
    progress.start = ProcessStart();
    if (!set_.in_sync(peer)) return;
    progress.closed = progress.match < log_.last().seq;
    if (!progress.closed) progress.last_response_tick = ticks_;
}

void Core::handle_appended(const Message& message, Progress& progress) {
    if (message.match > log_.last().seq && !mutant(Mutant::kAckNamesLogEnd)) return;
    progress.match = std::max(progress.match, message.match);
    progress.wants_commit_update = message.last.value != 0;
    const bool caught_up = progress.match == log_.last().seq && !progress.commit_update_due;
    progress.caught_up_responses = caught_up ? progress.caught_up_responses + 1 : 0;
    progress.log_matches = true;
    while (!progress.inflight.empty() && progress.inflight.front() <= progress.match)
        progress.inflight.pop_front();
    if (progress.state == ProgressState::kStream) {
        progress.next = std::max(progress.next, next(progress.match));
        return;
    }
    if (next(progress.match) < log_.first()) return;
    progress.state = ProgressState::kStream;
    progress.rebuild = false;
    progress.probe_sent = false;
    progress.next = next(progress.match);
    // From now on, the replica's match index retains the log.
    primary_term_->pins.erase(message.from);
}

void Core::handle_mismatch(const Message& message, Progress& progress) {
    const auto rejected_seq = message.match;  // The previous entry, which the replica lacks.
    if (rejected_seq < progress.match) return;
    const bool probing = progress.state == ProgressState::kProbe && progress.probe_sent;
    if (probing && rejected_seq != previous(progress.next)) return;
    const auto common_seq = last_common_seq(log_.history(), log_.last().seq,
                                            EpochHistory(message.history), message.last);
    const bool rebuild = common_seq && *common_seq < message.applied;
    const auto from = common_seq ? std::max(*common_seq, progress.match) : progress.match;
    const bool is_new = from == OpSeq(0) && !set_.in_sync(message.from) &&
                        log_.last().seq.value > config_.bootstrap_log_entries_max;
    if (!common_seq || rebuild || next(from) < log_.first() || is_new) {
        enter_transfer(message.from, progress, rebuild);
        return;
    }
    progress.state = ProgressState::kProbe;
    progress.rebuild = false;
    progress.probe_sent = false;
    progress.inflight.clear();
    progress.next = next(from);
}

}  // namespace qdrantd::replication
