// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

Ready Core::ready() {
    dirty_ = false;
    Ready ready;
    // Appends go out in parallel with the local write, because they do not depend on it.
    send_appends();
    ready.write = take_write();
    ready.apply = take_apply();
    ready.resolve = take_resolve();
    ready.messages = std::exchange(messages_, {});
    ready.proposals = std::exchange(proposals_, {});
    ready.responses = std::exchange(responses_, {});
    ready.reads = std::exchange(read_results_, {});
    ready.transfers = std::exchange(transfers_, {});
    return ready;
}

std::optional<Write> Core::take_write() {
    if (write_inflight_ || installing_ || changes_ == changes_written_) return std::nullopt;
    if (disk_failing_ && ticks_ < retry_write_at_) return std::nullopt;
    const bool log_changed = log_.needs_write();
    auto hard = hard_state_;
    if (mutant(Mutant::kEpochForgotten)) hard.epoch = durable_hard_state_.epoch;
    if (mutant(Mutant::kMarkerAfterWrite) && log_changed)
        hard.divergence = durable_hard_state_.divergence;
    Write write;
    const bool sole_replica = log_changed && is_only_replica();
    if (log_changed) write = log_.take_write();
    if (hard != durable_hard_state_) write.hard_state = hard;
    inflight_hard_state_ = hard_state_;
    changes_inflight_ = changes_;
    if (!log_changed && !write.hard_state) {
        // The changes cancelled out, so there is nothing to write and nothing for responses to wait
        // for.
        write_inflight_ = true;
        written();
        return std::nullopt;
    }
    write.apply_with_write = sole_replica && !write.truncate_after;
    if (write.apply_with_write) apply_with_write_through_ = write.entries.back().position.seq;
    write_inflight_ = true;
    return write;
}

OpSeq Core::apply_limit() const {
    return mutant(Mutant::kApplyUncommitted) && !primary_term_ ? log_.durable() : committed();
}

/// Applying entries in batches is cheaper than applying them one by one.
bool Core::may_defer_apply() const {
    return !primary_term_ && !config_.eager && !wants_commit_updates() && ticks_ == applied_at_ &&
           log_.memory_bytes() < config_.deferred_apply_bytes_max;
}

std::optional<Apply> Core::take_apply() {
    if (inflight_apply_ || apply_with_write_through_ || installing_ || applied_ >= apply_limit() ||
        may_defer_apply())
        return std::nullopt;
    applied_at_ = ticks_;
    Apply apply;
    apply.first = next(applied_);
    apply.last = std::min(apply_limit(), OpSeq(applied_.value + config_.apply_entries_max));
    const auto in_memory = std::max(apply.first, log_.memory_first());
    if (in_memory <= apply.last)
        apply.entries = log_.copy(in_memory, apply.last, SIZE_MAX, SIZE_MAX);
    inflight_apply_ = apply.last;
    return apply;
}

std::optional<std::uint64_t> Core::take_resolve() {
    if (!primary_term_ || primary_term_->waiting.empty() || primary_term_->resolving ||
        primary_term_->leadership_transfer || primary_term_->waiting.front().mutation)
        return std::nullopt;
    const bool all_applied = log_.last().seq == applied_ && !inflight_apply_;
    if (!all_applied && !mutant(Mutant::kDependentTooEarly)) return std::nullopt;
    primary_term_->resolving = true;
    return primary_term_->waiting.front().ticket;
}

void Core::add_to(StateHash& hash) const {
    const auto add_value = [&](const auto& id) { hash.add(id.value); };
    const auto add_age = [&](std::uint64_t tick) { hash.add(ticks_ - tick); };
    const auto add_change = [&](const SetChange& change) {
        hash.add(static_cast<std::uint64_t>(change.kind));
        add_value(change.version);
        add_value(change.peer);
    };
    for (const auto& state : {hard_state_, durable_hard_state_, inflight_hard_state_}) {
        add_value(state.epoch);
        hash.add(state.fenced ? 1U : 0U);
    }
    hash.add(hard_state_.divergence ? hard_state_.divergence->applied.value + 1 : 0);
    hash.add(degraded_ ? 1U : 0U);
    add_value(set_.version);
    add_value(set_.epoch);
    log_.add_to(hash);
    add_value(applied_);
    hash.add(inflight_apply_ ? inflight_apply_->value + 1 : 0);
    add_value(commit_seq_);
    hash.add(changes_ - changes_written_);
    hash.add(write_inflight_ ? changes_ - changes_inflight_ + 1 : 0);
    hash.add(apply_with_write_through_ ? 1U : 0U);
    hash.add(awaiting_sync_.size());
    for (const auto& waiting : awaiting_sync_) {
        hash.add(changes_ - waiting.changes);
        hash.add(static_cast<std::uint64_t>(waiting.message.kind));
        add_value(waiting.message.to);
        add_value(waiting.message.epoch);
        add_value(waiting.message.match);
    }
    hash.add(own_removal_ ? own_removal_->change.version.value + 1 : 0);
    hash.add(lease_waits_.size());
    for (const auto& lease_wait : lease_waits_) {
        add_value(lease_wait.peer);
        add_value(lease_wait.incarnation);
        add_value(lease_wait.appended);
        hash.add(lease_wait.until > ticks_ ? lease_wait.until - ticks_ : 0);
    }
    for (const auto& [peer, incarnation] : released_) {
        add_value(peer);
        add_value(incarnation);
    }
    hash.add(reads_.size());
    hash.add((wants_commit_updates() ? 1U : 0U) + (ticks_ == applied_at_ ? 2U : 0U));
    hash.add(last_ack_ ? 1U : 0U);
    if (last_ack_) {
        add_value(last_ack_->to);
        add_value(last_ack_->epoch);
        add_value(last_ack_->incarnation);
        add_value(last_ack_->match);
    }
    for (const auto& read : reads_) {
        hash.add(read.ticket);
        add_value(read.barrier_seq);
        add_age(read.since);
    }
    add_value(last_primary_epoch_);
    hash.add(primary_term_ ? 1U : 0U);
    if (!primary_term_) return;
    add_value(primary_term_->epoch);
    add_value(primary_term_->first);
    add_value(primary_term_->exposed);
    add_age(primary_term_->heartbeat);
    for (const auto& [peer, progress] : primary_term_->replicas) {
        add_value(peer);
        add_value(progress.incarnation);
        hash.add(static_cast<std::uint64_t>(progress.state) * 16 + (progress.probe_sent ? 8U : 0U) +
                 (progress.commit_update_due ? 4U : 0U) + (progress.log_matches ? 64U : 0U) +
                 (progress.wants_commit_update ? 128U : 0U) + (progress.rebuild ? 2U : 0U) +
                 (progress.responded ? 1U : 0U) + (progress.closed ? 256U : 0U));
        add_value(progress.match);
        add_value(progress.next);
        hash.add(progress.inflight.size());
        add_age(progress.last_response_tick);
    }
    hash.add(primary_term_->pending.size());
    for (const auto& pending : primary_term_->pending)
        add_change(pending.change);
    hash.add(primary_term_->waiters.all().size());
    for (const auto& waiter : primary_term_->waiters.all()) {
        hash.add(waiter.ticket);
        add_value(waiter.seq);
    }
    hash.add(primary_term_->waiting.size());
    hash.add(primary_term_->uncommitted.size());
}

}  // namespace qdrantd::replication
