// SPDX-License-Identifier: Apache-2.0
// A reign: its beginning and end, client operations, answers of the other copies, and what is
// confirmed.
#include <algorithm>

#include <qdrantd/common/assert.hpp>
#include <qdrantd/replication/merge.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

void Core::consider_reign() {
    if (reign_ || installing_ || set_.primary != config_.self || !self_in_sync()) return;
    // Another start of this process may have sent entries under this epoch that the disk never had.
    if (set_.primary_start != config_.start && !mutant(Mutant::kReignAfterRestart)) return;
    if (hard_.doubt && !mutant(Mutant::kDoubtReigns)) return;
    if (set_.epoch < hard_.epoch || set_.epoch <= reigned_) return;
    // The other members do not have what it took alone.
    if (hard_.branch && set_.in_sync_count() > 1 && !mutant(Mutant::kMarkedTakesPromotion)) return;
    begin_reign();
}

void Core::begin_reign() {
    reigned_ = set_.epoch;
    reign_.emplace();
    reign_->epoch = set_.epoch;
    reign_->first = next(log_.last().seq);
    reign_->heartbeat = ticks_;
    if (mutant(Mutant::kFenceNotInherited)) fences_.clear();
    // With the first entry, in one batch: its log is the shard's line from here on.
    reign_->begun = ticks_;
    if (!stands_in_ && !mutant(Mutant::kMarkStaysAdopted)) {
        if (hard_.branch) reign_->adopted_from = next(hard_.branch->applied);
        drop_mark();
    }
    append_own({}, nullptr);
    follow_set();
}

void Core::end_reign() {
    auto ended = std::move(*reign_);
    reign_.reset();
    for (const auto& waiter : ended.waiters.take_all())
        answer(waiter, AnswerKind::kUnknown);
    for (const auto& operation : ended.waiting)
        answer({operation.ticket, OpSeq(0), true, 0}, AnswerKind::kRefused);
}

void Core::answer(const Waiter& waiter, AnswerKind kind) {
    const bool done = kind == AnswerKind::kDone;
    answers_.push_back(
        {waiter.ticket, kind, done ? waiter.seq : OpSeq(0), done ? kNoPeer : set_.primary});
}

std::optional<OpSeq> Core::find_operation(const Operation& operation) const {
    if (operation.id.origin == 0 || mutant(Mutant::kIdsIgnored)) return std::nullopt;
    auto seq = log_.find_id(operation.id);
    // The driver's table is of the disk's log, which may still hold what is going to be cut.
    if (!seq && operation.known && *operation.known <= log_.durable()) seq = operation.known;
    if (seq && *seq < reign_->first && mutant(Mutant::kIdsForgottenAtTakeover)) return std::nullopt;
    return seq;
}

Status Core::check_room(const Operation& operation) const {
    if (mutant(Mutant::kUnconfirmedUnbounded)) return {};
    auto bytes = (operation.effect ? operation.effect->size() : 0) + kEntryOverheadBytes;
    for (const auto& effect : operation.before)
        bytes += effect->size() + kEntryOverheadBytes;
    if (reign_->unconfirmed.size() >= config_.unconfirmed_operations_max)
        return Error{ErrorCode::kUnavailable, "too many operations wait for other replicas", 1};
    if (reign_->unconfirmed_bytes + bytes > config_.unconfirmed_bytes_max &&
        !reign_->unconfirmed.empty())
        return Error{ErrorCode::kUnavailable, "too many bytes wait for other replicas", 1};
    return {};
}

Status Core::propose(Operation operation) {
    touched_ = true;
    if (!reign_) return Error{ErrorCode::kUnavailable, "this copy is not the primary"};
    if (const auto seq = find_operation(operation)) {
        reign_->waiters.add({operation.ticket, *seq, operation.wait, ticks_});
        answer_done();
        return {};
    }
    if (disk_fails_)
        return Error{ErrorCode::kInsufficientStorage, "the disk of the primary is full"};
    QD_TRY(check_room(operation));
    if (reign_->waiting.empty() && !reign_->hand_over && operation.effect) {
        log_operation(operation);
        maybe_confirm();
        return {};
    }
    if (reign_->waiting.size() >= config_.waiting_operations_max)
        return Error{ErrorCode::kUnavailable, "too many operations wait for the primary", 1};
    reign_->waiting.push_back(std::move(operation));
    reign_->waiting_since.push_back(ticks_);
    return {};
}

void Core::log_operation(const Operation& operation) {
    for (const auto& effect : operation.before)
        append_own({}, effect);
    append_own(operation.id, operation.effect);
    const auto seq = log_.last().seq;
    reign_->waiters.add({operation.ticket, seq, operation.wait, ticks_});
    if (operation.id.origin == 0 || mutant(Mutant::kIdsIgnored)) return;
    // Retries that wait behind it are the same operation.
    for (std::size_t i = reign_->waiting.size(); i-- > 0;) {
        const auto& other = reign_->waiting[i];
        if (other.id != operation.id || (i == 0 && reign_->resolving)) continue;
        reign_->waiters.add({other.ticket, seq, other.wait, ticks_});
        reign_->waiting.erase(reign_->waiting.begin() + static_cast<std::ptrdiff_t>(i));
        reign_->waiting_since.erase(reign_->waiting_since.begin() + static_cast<std::ptrdiff_t>(i));
    }
}

void Core::append_own(OperationId id, Effect effect) {
    auto time = std::max(now_, WriteTime(latest_.value + 1));
    // Nobody tells the time: what is logged has none, as before there were any.
    if (now_ == WriteTime() && latest_ == WriteTime()) time = {};
    if (id.origin == kMigrationOrigin) time = {};
    if (mutant(Mutant::kTimesFall)) time = now_;
    append_own(Entry{{}, id, std::move(effect), time});
}

/// Gives the entry its place.
void Core::append_own(Entry entry) {
    entry.position = {reign_->epoch, next(log_.last().seq)};
    latest_ = std::max(latest_, entry.time);
    reign_->unconfirmed.push_back(entry_bytes(entry));
    reign_->unconfirmed_bytes += entry_bytes(entry);
    log_.append(std::move(entry));
    ++changes_;
}

void Core::resolved(std::uint64_t ticket, Effect effect, bool more) {
    touched_ = true;
    // The reign may have ended meanwhile; the operation was answered then.
    if (!reign_ || !reign_->resolving || reign_->waiting.front().ticket != ticket) return;
    reign_->resolving = false;
    if (more) {
        append_own({}, std::move(effect));
        maybe_confirm();
        return;
    }
    auto operation = std::move(reign_->waiting.front());
    reign_->waiting.pop_front();
    reign_->waiting_since.pop_front();
    if (effect) {
        operation.effect = std::move(effect);
        log_operation(operation);
    } else {
        answer({ticket, OpSeq(0), true, 0}, AnswerKind::kNotEvaluated);
    }
    maybe_confirm();
    drain_waiting();
}

void Core::drain_waiting() {
    while (!reign_->waiting.empty() && !reign_->hand_over && !reign_->resolving &&
           reign_->waiting.front().effect && check_room(reign_->waiting.front()).ok()) {
        const auto operation = std::move(reign_->waiting.front());
        reign_->waiting.pop_front();
        reign_->waiting_since.pop_front();
        log_operation(operation);
    }
}

void Core::fail_without_majority() {
    if (majority_ || stands_in_ || ticks_ < config_.no_majority_ticks) return;
    const auto since = ticks_ - config_.no_majority_ticks;
    for (const auto& waiter : reign_->waiters.take_since(since))
        answer(waiter, AnswerKind::kNoMajority);
    while (!reign_->waiting.empty() && !reign_->resolving &&
           reign_->waiting_since.front() <= since) {
        answer({reign_->waiting.front().ticket, OpSeq(0), true, 0}, AnswerKind::kNoMajority);
        reign_->waiting.pop_front();
        reign_->waiting_since.pop_front();
    }
    // What came behind them may have waited for nothing else.
    drain_waiting();
}

void Core::answer_done() {
    for (const auto& waiter : reign_->waiters.take_done(confirmed(), applied_)) {
        if (!mutant(Mutant::kReadBelowAnswered)) expose(waiter.seq);
        answer(waiter, AnswerKind::kDone);
    }
}

void Core::expose(OpSeq seq) {
    if (seq <= reign_->exposed) return;
    reign_->exposed = seq;
    for (auto& [peer, progress] : reign_->copies) {
        progress.mark_due = true;
        progress.level_answers = 0;
    }
}

bool Core::counts(PeerId peer) const {
    if (set_.in_sync(peer)) return true;
    if (!reign_ || mutant(Mutant::kAdmissionNotCounted)) return false;
    return std::any_of(reign_->pending.begin(), reign_->pending.end(), [&](const Pending& pending) {
        return pending.change.kind == ChangeKind::kAdmit && pending.change.peer == peer;
    });
}

/// The floor of the write consistency factor. A copy that still waits for a whole state cannot hold
/// an entry, so it is not among those that could.
std::size_t Core::copies_wanted() const {
    std::size_t able = 1;
    for (const auto& [peer, progress] : reign_->copies) {
        const auto* copy = set_.find(peer);
        const bool fed = copy->state == CopyState::kCatchingUp && progress.agreed &&
                         progress.state != ProgressState::kTransfer;
        if (counts(peer) || fed) ++able;
    }
    return std::min<std::size_t>(std::max(set_.write_consistency_factor, 1U), able);
}

OpSeq Core::confirmable() const {
    const auto own = mutant(Mutant::kConfirmBeforeLogged) ? log_.last().seq : log_.durable();
    auto seq = own;
    std::vector<OpSeq> held = {own};
    for (const auto& [peer, progress] : reign_->copies) {
        if (set_.find(peer)->state != CopyState::kListener) held.push_back(progress.match);
        if (counts(peer) && !mutant(Mutant::kConfirmOwnLog)) seq = std::min(seq, progress.match);
    }
    for (const auto& fence : fences_) {
        if (ticks_ < fence.until && !mutant(Mutant::kFenceIgnored))
            seq = std::min(seq, fence.logged);
    }
    std::sort(held.begin(), held.end(), std::greater<>());
    if (mutant(Mutant::kFactorIgnored)) return seq;
    return std::min(seq, held[std::min(copies_wanted(), held.size()) - 1]);
}

void Core::maybe_confirm() {
    const auto seq = confirmable();
    // What earlier epochs left is confirmed together with the first entry of this one.
    if (seq < reign_->first || seq <= mark_) return;
    confirm_through(seq);
    answer_done();
    drain_waiting();
}

void Core::confirm_through(OpSeq seq) {
    const auto from = std::max(next(mark_), reign_->first);
    for (auto at = from; at <= seq; at = next(at)) {
        reign_->unconfirmed_bytes -= reign_->unconfirmed.front();
        reign_->unconfirmed.pop_front();
    }
    mark_ = std::max(mark_, seq);
}

/// Whether this is the only copy that counts, and nothing in front of the next write waits.
bool Core::alone() const {
    if (!reign_ || mark_ != log_.durable() || applied_ != mark_ || copies_wanted() != 1)
        return false;
    for (const auto& [peer, progress] : reign_->copies) {
        if (counts(peer)) return false;
    }
    return std::none_of(fences_.begin(), fences_.end(),
                        [&](const Fence& fence) { return ticks_ < fence.until; });
}

void Core::handle_answer(const Message& message) {
    if (message.kind == MessageKind::kStale) {
        learn_epoch(message.epoch);
        return;
    }
    if (!reign_ || (message.epoch != reign_->epoch && !mutant(Mutant::kAnswerOfOldEpoch))) return;
    const auto at = reign_->copies.find(message.from);
    if (at == reign_->copies.end()) return;
    auto& progress = at->second;
    if (message.incarnation != progress.incarnation && !mutant(Mutant::kAnswerOfOldLife)) return;
    if (message.kind == MessageKind::kFailed) {
        if (mutant(Mutant::kErrorsAreLife)) progress.heard = ticks_;
        return;
    }
    if (message.kind == MessageKind::kClosed) {
        handle_closed(message.from, progress);
        return;
    }
    progress.heard = ticks_;
    progress.start = message.start;
    progress.answered = true;
    progress.closed = false;
    if (message.kind == MessageKind::kLogged) {
        handle_logged(message, progress);
    } else if (message.kind == MessageKind::kMismatch && !mutant(Mutant::kMismatchIgnored)) {
        handle_mismatch(message, progress);
    }
    maybe_confirm();
    consider_admissions();
    consider_hand_over();
}

/// It stays in the set until it lacks something: then nobody waits for it.
void Core::handle_closed(PeerId peer, Progress& progress) const {
    // The process that could take over is gone.
    progress.start = ProcessStart();
    if (!set_.in_sync(peer)) return;
    progress.closed = progress.match < log_.last().seq;
    if (!progress.closed) progress.heard = ticks_;
}

void Core::handle_logged(const Message& message, Progress& progress) {
    if (message.match > log_.last().seq && !mutant(Mutant::kAnswerNamesLogEnd)) return;
    progress.match = std::max(progress.match, message.match);
    progress.mark_wanted = message.last.value != 0;
    const bool level = progress.match == log_.last().seq && !progress.mark_due;
    progress.level_answers = level ? progress.level_answers + 1 : 0;
    progress.agreed = true;
    while (!progress.inflight.empty() && progress.inflight.front() <= progress.match)
        progress.inflight.pop_front();
    if (progress.state == ProgressState::kStream) {
        progress.next = std::max(progress.next, next(progress.match));
        return;
    }
    if (next(progress.match) < log_.first()) return;
    progress.state = ProgressState::kStream;
    progress.rebuild = false;
    progress.probe_out = false;
    progress.next = next(progress.match);
    // From here on what it answered keeps the log.
    reign_->pins.erase(message.from);
}

void Core::handle_mismatch(const Message& message, Progress& progress) {
    const auto refused = message.match;  // the previous entry that it does not have
    if (refused < progress.match) return;
    const bool probing = progress.state == ProgressState::kProbe && progress.probe_out;
    if (probing && refused != previous(progress.next)) return;
    const auto agreed =
        agreement(log_.history(), log_.last().seq, EpochHistory(message.history), message.last);
    const bool rebuild = agreed && *agreed < message.applied;
    const auto from = agreed ? std::max(*agreed, progress.match) : progress.match;
    const bool is_new = from == OpSeq(0) && !set_.in_sync(message.from) &&
                        log_.last().seq.value > config_.feed_new_max;
    if (!agreed || rebuild || next(from) < log_.first() || is_new) {
        enter_transfer(message.from, progress, rebuild);
        return;
    }
    progress.state = ProgressState::kProbe;
    progress.rebuild = false;
    progress.probe_out = false;
    progress.inflight.clear();
    progress.next = next(from);
}

}  // namespace qdrantd::replication
