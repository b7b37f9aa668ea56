// SPDX-License-Identifier: Apache-2.0
#include "replication/core.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::replication {

#ifdef QD_REPLICATION_MUTANTS
thread_local Mutant active_mutant = Mutant::kNone;
#endif

Core::Core(const Config& config, const StartState& state)
    : config_(config),
      hard_state_(state.hard_state),
      durable_hard_state_(state.hard_state),
      inflight_hard_state_(state.hard_state),
      log_(state.log_first, state.log_last, EpochHistory(state.history)),
      applied_(state.applied),
      commit_seq_(state.applied),
      latest_write_time_(state.latest) {
    QD_ASSERT(config.validate().empty());
    QD_ASSERT(state.applied <= state.log_last.seq);
    QD_ASSERT(log_.history().epoch_at(state.log_last.seq) == state.log_last.epoch);
    set_.version = SetVersion(0);
    set_.epoch = Epoch(0);
    if (state.may_have_lost_entries && !mutant(Mutant::kFencingIgnored)) {
        hard_state_.fenced = true;
        ++changes_;
    }
    if (mutant(Mutant::kMarkerLostInRestart)) hard_state_.divergence.reset();
    learn_epoch(state.log_last.epoch);
    on_replica_set_changed(state.set);
    if (mutant(Mutant::kLeaseWaitLostInRestart)) lease_waits_.clear();
}

void Core::tick() {
    dirty_ = true;
    ++ticks_;
    tick_reads();
    tick_membership();
    if (primary_term_) {
        maybe_commit();
        fail_without_quorum();
    }
}

Status Core::step(const Message& message) {
    if (message.to != config_.self || message.from == config_.self || message.from == kNoPeer)
        return Error{ErrorCode::kBadInput, "the message has the wrong sender or recipient"};
    dirty_ = true;
    // A fenced replica may have lost the entries in question, so it ignores all messages.
    if (hard_state_.fenced) return {};
    if (message.kind == MessageKind::kAppend) return handle_append(message);
    if (message.kind == MessageKind::kReleased) {
        handle_release(message);
        return {};
    }
    handle_response(message);
    return {};
}

void Core::on_replica_set_changed(const ReplicaSet& set) {
    if (set.version <= set_.version) return;
    dirty_ = true;
    const auto before = degraded_ ? std::exchange(set_before_degraded_, {}) : set_;
    set_ = set;
    update_lease_waits(before);
    learn_epoch(set_.epoch);
    // Any new version, whatever its epoch, means that quorum is back and consensus decides again.
    if (std::exchange(degraded_, false) && primary_term_) step_down();
    follow_forced_promotions();
    if (!self_in_sync() || has_divergent_log()) fail_reads();
    maybe_propose_own_removal();
    if (primary_term_) sync_with_replica_set();
    maybe_become_primary();
}

void Core::set_quorum_available(bool available) { quorum_available_ = available; }

void Core::written() {
    QD_ASSERT(write_inflight_);
    dirty_ = true;
    write_inflight_ = false;
    disk_failing_ = false;
    durable_hard_state_ = inflight_hard_state_;
    changes_written_ = changes_inflight_;
    if (log_.write_inflight()) log_.written();
    while (!awaiting_sync_.empty() && awaiting_sync_.front().changes <= changes_written_) {
        send(std::move(awaiting_sync_.front().message));
        awaiting_sync_.pop_front();
    }
    maybe_propose_own_removal();
    if (apply_with_write_through_) {
        // As the sole replica, it committed these entries by writing them, and the write applied
        // them.
        const auto through = *std::exchange(apply_with_write_through_, std::nullopt);
        applied_ = std::max(applied_, through);
        commit_seq_ = primary_term_ ? commit_seq_ : std::max(commit_seq_, through);
        if (primary_term_) commit_through(through);
    }
    if (primary_term_) {
        maybe_commit();
        respond_to_completed();
        drain_waiting();
    }
    complete_reads();
    log_.release(applied_);
}

void Core::on_write_failed() {
    QD_ASSERT(write_inflight_);
    dirty_ = true;
    write_inflight_ = false;
    apply_with_write_through_.reset();
    disk_failing_ = true;
    retry_write_at_ = ticks_ + config_.retry_write_ticks;
    if (log_.write_inflight()) log_.on_write_failed();
    // The acknowledgements are stuck behind the disk, so tell the primary why.
    for (const auto& waiting : awaiting_sync_) {
        auto failed = make(MessageKind::kFailed, waiting.message.to);
        if (messages_.empty() || messages_.back().kind != MessageKind::kFailed)
            messages_.push_back(std::move(failed));
    }
}

void Core::applied(OpSeq seq) {
    dirty_ = true;
    QD_ASSERT(inflight_apply_ && seq == *inflight_apply_);
    applied_ = seq;
    inflight_apply_.reset();
    log_.release(applied_);
    complete_reads();
    if (primary_term_) {
        respond_to_completed();
        drain_waiting();
    }
}

void Core::on_log_compacted(OpSeq first) {
    QD_ASSERT(first <= next(applied_));
    if (first > log_.first()) log_.set_first(first);
}

void Core::learn_epoch(Epoch epoch) {
    if (epoch <= hard_state_.epoch) return;
    hard_state_.epoch = epoch;
    ++changes_;
    // Acknowledgements for an older epoch depend on a log that the new primary may change.
    std::erase_if(awaiting_sync_,
                  [&](const DurableMessage& waiting) { return waiting.message.epoch < epoch; });
    if (primary_term_ && primary_term_->epoch < epoch) step_down();
}

void Core::send(Message message) {
    if (message.kind == MessageKind::kAppended) {
        message.last = wants_commit_updates() ? log_.last().seq : OpSeq(0);
        last_ack_ = message;
    }
    messages_.push_back(std::move(message));
}

void Core::send_when_durable(Message message) {
    if (changes_written_ == changes_) {
        send(std::move(message));
    } else if (awaiting_sync_.size() < kAwaitingSyncMax) {
        awaiting_sync_.push_back({changes_, std::move(message)});
    }
}

Message Core::make(MessageKind kind, PeerId to) const {
    Message message;
    message.kind = kind;
    message.from = config_.self;
    message.to = to;
    message.epoch = hard_state_.epoch;
    if (kind != MessageKind::kAppend && kind != MessageKind::kStale) {
        const auto* self = set_.find(config_.self);
        message.incarnation = self == nullptr ? Incarnation(0) : self->incarnation;
        message.start = config_.start;
    }
    return message;
}

void Core::truncate_after(OpSeq seq) {
    QD_ASSERT(seq >= applied_floor());
    log_.truncate_after(seq);
    ++changes_;
    commit_seq_ = std::min(commit_seq_, seq);
    // Truncated entries were never acknowledged, so reads need not wait for them.
    for (auto& read : reads_)
        read.barrier_seq = std::min(read.barrier_seq, seq);
    complete_reads();
}

ReplicaReport Core::report() const {
    ReplicaReport report;
    report.start = config_.start;
    report.epoch = durable_hard_state_.epoch;
    // Report only durable entries, because a failover decision based on them must survive a crash.
    report.appended = {log_.history().epoch_at(log_.durable()).value_or(Epoch(0)), log_.durable()};
    report.applied = applied_;
    report.fenced = hard_state_.fenced;
    report.resigning = disk_failing_ && primary_term_.has_value();
    report.divergence = hard_state_.divergence.has_value();
    return report;
}

std::vector<CatchUpProgress> Core::catching_up_replicas() const {
    std::vector<CatchUpProgress> result;
    if (!primary_term_) return result;
    for (const auto& [peer, progress] : primary_term_->replicas) {
        const auto* replica = set_.find(peer);
        if (replica != nullptr && !replica->in_sync &&
            replica->state == ReplicaState::kCatchingUp && progress.log_matches &&
            progress.state != ProgressState::kTransfer)
            result.push_back({peer, progress.match, log_.last().seq});
    }
    return result;
}

OpSeq Core::retain_log_from() const {
    auto seq = applied_;
    if (hard_state_.divergence) seq = std::min(seq, next(hard_state_.divergence->applied));
    if (primary_term_) {
        for (const auto& [peer, pinned] : primary_term_->pins)
            seq = std::min(seq, next(pinned));
        if (keeps_adopted_log()) seq = std::min(seq, *primary_term_->adopted_from);
        for (const auto& [peer, progress] : primary_term_->replicas) {
            // A dead replica may fall too far behind to be worth retaining the log for.
            const auto* replica = set_.find(peer);
            const bool dead = replica == nullptr || replica->state == ReplicaState::kDead;
            // An unresponsive listener is never marked dead. It gets a snapshot when it returns.
            const bool lost = replica != nullptr && replica->state == ReplicaState::kListener &&
                              ticks_ - progress.last_response_tick >= config_.unresponsive_ticks;
            const bool reads_log = !dead && !lost && progress.state != ProgressState::kTransfer;
            if (!progress.responded || !(counts_for_commit(peer) || reads_log)) continue;
            // Until the replica acknowledges an entry, replication resumes from where the logs
            // match.
            const bool has_match = counts_for_commit(peer) || progress.log_matches;
            seq = std::min(seq, has_match ? next(progress.match) : progress.next);
        }
    }
    return std::max(seq, log_.first());
}

}  // namespace qdrantd::replication
