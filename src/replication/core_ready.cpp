// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication {

Ready Core::ready() {
    dirty_ = false;
    Ready ready;
    // First, since what it says rests on nothing that the write makes durable.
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
    const bool log_moves = log_.needs_write();
    auto hard = hard_state_;
    if (mutant(Mutant::kEpochForgotten)) hard.epoch = durable_hard_state_.epoch;
    if (mutant(Mutant::kMarkerAfterWrite) && log_moves) hard.divergence = durable_hard_state_.divergence;
    Write write;
    const bool only_copy = log_moves && is_only_replica();
    if (log_moves) write = log_.take_write();
    if (hard != durable_hard_state_) write.hard_state = hard;
    inflight_hard_state_ = hard_state_;
    changes_inflight_ = changes_;
    if (!log_moves && !write.hard_state) {
        // Changes that undid each other: nothing to do, and nothing that answers wait for.
        write_inflight_ = true;
        written();
        return std::nullopt;
    }
    write.apply_with_write = only_copy && !write.truncate_after;
    if (write.apply_with_write) apply_with_write_through_ = write.entries.back().position.seq;
    write_inflight_ = true;
    return write;
}

OpSeq Core::apply_limit() const {
    return mutant(Mutant::kApplyUncommitted) && !primary_term_ ? log_.durable() : committed();
}

/// Several operations applied together cost less than each by itself.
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
    if (!primary_term_ || primary_term_->waiting.empty() || primary_term_->resolving || primary_term_->transfer_leadership ||
        primary_term_->waiting.front().mutation)
        return std::nullopt;
    const bool settled = log_.last().seq == applied_ && !inflight_apply_;
    if (!settled && !mutant(Mutant::kDependentTooEarly)) return std::nullopt;
    primary_term_->resolving = true;
    return primary_term_->waiting.front().ticket;
}

void Core::add_to(StateHash& hash) const {
    const auto add_peer = [&](const auto& id) { hash.add(id.value); };
    const auto ago = [&](std::uint64_t tick) { hash.add(ticks_ - tick); };
    const auto add_change = [&](const SetChange& change) {
        hash.add(static_cast<std::uint64_t>(change.kind));
        add_peer(change.version);
        add_peer(change.peer);
    };
    for (const auto& state : {hard_state_, durable_hard_state_, inflight_hard_state_}) {
        add_peer(state.epoch);
        hash.add(state.fenced ? 1U : 0U);
    }
    hash.add(hard_state_.divergence ? hard_state_.divergence->applied.value + 1 : 0);
    hash.add(degraded_ ? 1U : 0U);
    add_peer(set_.version);
    add_peer(set_.epoch);
    log_.add_to(hash);
    add_peer(applied_);
    hash.add(inflight_apply_ ? inflight_apply_->value + 1 : 0);
    add_peer(commit_seq_);
    hash.add(changes_ - changes_written_);
    hash.add(write_inflight_ ? changes_ - changes_inflight_ + 1 : 0);
    hash.add(apply_with_write_through_ ? 1U : 0U);
    hash.add(awaiting_sync_.size());
    for (const auto& send_when_durable : awaiting_sync_) {
        hash.add(changes_ - send_when_durable.changes);
        hash.add(static_cast<std::uint64_t>(send_when_durable.message.kind));
        add_peer(send_when_durable.message.to);
        add_peer(send_when_durable.message.epoch);
        add_peer(send_when_durable.message.match);
    }
    hash.add(own_removal_ ? own_removal_->change.version.value + 1 : 0);
    hash.add(lease_waits_.size());
    for (const auto& fence : lease_waits_) {
        add_peer(fence.peer);
        add_peer(fence.incarnation);
        add_peer(fence.appended);
        hash.add(fence.until > ticks_ ? fence.until - ticks_ : 0);
    }
    for (const auto& [peer, incarnation] : released_) {
        add_peer(peer);
        add_peer(incarnation);
    }
    hash.add(reads_.size());
    hash.add((wants_commit_updates() ? 1U : 0U) + (ticks_ == applied_at_ ? 2U : 0U));
    hash.add(last_ack_ ? 1U : 0U);
    if (last_ack_) {
        add_peer(last_ack_->to);
        add_peer(last_ack_->epoch);
        add_peer(last_ack_->incarnation);
        add_peer(last_ack_->match);
    }
    for (const auto& read : reads_) {
        hash.add(read.ticket);
        add_peer(read.barrier_seq);
        ago(read.since);
    }
    add_peer(last_primary_epoch_);
    hash.add(primary_term_ ? 1U : 0U);
    if (!primary_term_) return;
    add_peer(primary_term_->epoch);
    add_peer(primary_term_->first);
    add_peer(primary_term_->exposed);
    ago(primary_term_->heartbeat);
    for (const auto& [peer, progress] : primary_term_->replicas) {
        add_peer(peer);
        add_peer(progress.incarnation);
        hash.add(static_cast<std::uint64_t>(progress.state) * 16 + (progress.probe_sent ? 8U : 0U) +
                 (progress.commit_update_due ? 4U : 0U) + (progress.log_matches ? 64U : 0U) +
                 (progress.wants_commit_update ? 128U : 0U) + (progress.rebuild ? 2U : 0U) +
                 (progress.responded ? 1U : 0U) + (progress.closed ? 256U : 0U));
        add_peer(progress.match);
        add_peer(progress.next);
        hash.add(progress.inflight.size());
        ago(progress.last_response_tick);
    }
    hash.add(primary_term_->pending.size());
    for (const auto& pending : primary_term_->pending)
        add_change(pending.change);
    hash.add(primary_term_->waiters.all().size());
    for (const auto& waiter : primary_term_->waiters.all()) {
        hash.add(waiter.ticket);
        add_peer(waiter.seq);
    }
    hash.add(primary_term_->waiting.size());
    hash.add(primary_term_->uncommitted.size());
}

}  // namespace qdrantd::replication
