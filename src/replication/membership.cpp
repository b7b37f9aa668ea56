// SPDX-License-Identifier: Apache-2.0
// Replica set changes: admission, removal, fencing, leadership transfer, and waiting for the leases
// of removed replicas. See docs/internals/replication.md.
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

SetChange Core::make_change(ChangeKind kind, PeerId peer) const {
    SetChange change;
    change.kind = kind;
    change.epoch = set_.epoch;
    change.version = set_.version;
    change.peer = peer;
    if (const auto* replica = set_.find(peer)) change.incarnation = replica->incarnation;
    return change;
}

/// A removed replica may serve reads until its lease expires. The wait starts now, and starts again
/// after a restart, when every record looks new. The removed replica's peer can end it early.
void Core::update_lease_waits(const ReplicaSet& before) {
    std::erase_if(lease_waits_, [&](const LeaseWait& lease_wait) {
        return ticks_ >= lease_wait.until || set_.in_sync(lease_wait.peer);
    });
    for (const auto& replica : set_.replicas) {
        if (replica.in_sync || replica.lease_ms == 0 || replica.peer == config_.self) continue;
        const auto* old = before.find(replica.peer);
        // A replica cannot be admitted and removed again within a single version step.
        const bool next_version = set_.version.value == before.version.value + 1;
        if (old != nullptr && !old->in_sync &&
            (old->incarnation == replica.incarnation || next_version))
            continue;
        if (is_released(replica.peer, replica.incarnation)) continue;
        LeaseWait lease_wait{replica.peer, replica.incarnation, 0, OpSeq(0)};
        // Add one tick, because the current one may be nearly over.
        const auto wait_ms = replica.lease_ms + config_.tick_early_ms;
        lease_wait.until = ticks_ + (wait_ms + config_.tick_ms - 1) / config_.tick_ms + 1;
        if (primary_term_ && old != nullptr && old->in_sync) {
            const auto it = primary_term_->replicas.find(replica.peer);
            if (it != primary_term_->replicas.end()) lease_wait.appended = it->second.match;
        }
        std::erase_if(lease_waits_,
                      [&](const LeaseWait& other) { return other.peer == replica.peer; });
        lease_waits_.push_back(lease_wait);
    }
}

/// A release may arrive before the removal is applied here.
void Core::handle_release(const Message& message) {
    if (set_.find(message.from) == nullptr) return;
    auto& newest = released_[message.from];
    newest = std::max(newest, message.incarnation);
    std::erase_if(lease_waits_, [&](const LeaseWait& lease_wait) {
        return lease_wait.peer == message.from &&
               is_released(lease_wait.peer, lease_wait.incarnation);
    });
    if (primary_term_) maybe_commit();
}

bool Core::is_released(PeerId peer, Incarnation incarnation) const {
    const auto it = released_.find(peer);
    return it != released_.end() &&
           (it->second >= incarnation || mutant(Mutant::kReleaseOfOldIncarnation));
}

/// Updates the primary's state after a replica set change: decided proposals, new replicas and new
/// incarnations.
void Core::sync_with_replica_set() {
    std::erase_if(primary_term_->pending, [&](const PendingChange& pending) {
        return pending.change.version < set_.version;
    });
    std::erase_if(primary_term_->replicas, [&](const auto& item) {
        const auto* replica = set_.find(item.first);
        return replica == nullptr || replica->state == ReplicaState::kDropped;
    });
    std::erase_if(primary_term_->pins, [&](const auto& pin) {
        const auto* replica = set_.find(pin.first);
        return replica == nullptr || !replica->is_catching_up();
    });
    for (const auto& replica : set_.replicas) {
        if (replica.peer == config_.self || replica.state == ReplicaState::kDropped) continue;
        auto [it, inserted] = primary_term_->replicas.try_emplace(replica.peer);
        if (!inserted && it->second.incarnation == replica.incarnation) continue;
        it->second = Progress{};
        it->second.incarnation = replica.incarnation;
        it->second.next = next(log_.last().seq);
        it->second.last_response_tick = ticks_;
        primary_term_->pins.erase(replica.peer);
    }
    maybe_commit();
    maybe_admit_replicas();
}

void Core::tick_membership() {
    if (own_removal_ && ticks_ - own_removal_->proposed >= config_.propose_ticks) {
        own_removal_->proposed = ticks_;
        proposals_.push_back(own_removal_->change);
    }
    if (!primary_term_) return;
    maybe_remove_replicas();
    maybe_admit_replicas();
    maybe_complete_leadership_transfer();
    for (auto& pending : primary_term_->pending) {
        if (ticks_ - pending.proposed < config_.propose_ticks) continue;
        pending.proposed = ticks_;
        proposals_.push_back(pending.change);
    }
    if (!mutant(Mutant::kAdmissionAbandoned)) return;
    std::erase_if(primary_term_->pending, [&](const PendingChange& pending) {
        return pending.change.kind == ChangeKind::kAdmit && pending.proposed == ticks_;
    });
}

void Core::propose_change(SetChange change) {
    proposals_.push_back(change);
    primary_term_->pending.push_back({change, ticks_});
}

/// A replica counts for commits from its proposed admission until the set's version advances.
void Core::maybe_admit_replicas() {
    if (!primary_term_ || apply_with_write_through_) return;
    for (const auto& replica : set_.replicas) {
        if (replica.in_sync || replica.state != ReplicaState::kCatchingUp ||
            replica.peer == config_.self || counts_for_commit(replica.peer))
            continue;
        const auto& progress = primary_term_->replicas.at(replica.peer);
        const bool responsive =
            ticks_ - progress.last_response_tick < 3UL * config_.heartbeat_ticks;
        if (!progress.responded || !responsive || progress.state != ProgressState::kStream)
            continue;
        // A new primary does not know yet what was committed before it, so it requires its first
        // entry.
        if (progress.match < primary_term_->first && !mutant(Mutant::kAdmitBelowEpochStart))
            continue;
        if (progress.match < commit_seq_ && !mutant(Mutant::kAdmitBelowCommitted)) continue;
        const bool pending = std::any_of(
            primary_term_->pending.begin(), primary_term_->pending.end(),
            [&](const PendingChange& other) { return other.change.peer == replica.peer; });
        if (!pending) propose_change(make_change(ChangeKind::kAdmit, replica.peer));
    }
}

void Core::maybe_remove_replicas() {
    if (mutant(Mutant::kUnresponsiveStays)) return;
    for (const auto& item : primary_term_->replicas) {
        const auto peer = item.first;
        const bool unresponsive = item.second.closed || ticks_ - item.second.last_response_tick >=
                                                            config_.unresponsive_ticks;
        const bool pending = std::any_of(
            primary_term_->pending.begin(), primary_term_->pending.end(),
            [&](const PendingChange& other) {
                return other.change.kind == ChangeKind::kRemove && other.change.peer == peer;
            });
        if (set_.in_sync(peer) && unresponsive && !pending)
            propose_change(make_change(ChangeKind::kRemove, peer));
    }
    // Stop proposing the removal of a replica that responds again, although it may still commit.
    std::erase_if(primary_term_->pending, [&](const PendingChange& pending) {
        const auto it = primary_term_->replicas.find(pending.change.peer);
        return pending.change.kind == ChangeKind::kRemove && it != primary_term_->replicas.end() &&
               !it->second.closed &&
               ticks_ - it->second.last_response_tick < config_.unresponsive_ticks;
    });
}

/// Returns the most up-to-date responsive in-sync replica.
PeerId Core::best_successor() const {
    PeerId best = kNoPeer;
    OpSeq best_match;
    for (const auto& [peer, progress] : primary_term_->replicas) {
        const bool responsive =
            progress.responded && progress.start != ProcessStart() && is_responsive(progress);
        if (!set_.in_sync(peer) || !responsive || (best != kNoPeer && progress.match <= best_match))
            continue;
        best = peer;
        best_match = progress.match;
    }
    return best;
}

Status Core::transfer_leadership(PeerId target) {
    dirty_ = true;
    if (!primary_term_) return Error{ErrorCode::kUnavailable, "this replica is not the primary"};
    if (primary_term_->leadership_transfer)
        return Error{ErrorCode::kUnavailable, "a leadership transfer is in progress"};
    if (target == kNoPeer) {
        target = best_successor();
        if (target == kNoPeer)
            return Error{ErrorCode::kUnavailable, "no other in-sync replica is responsive"};
    }
    if (target == config_.self || !set_.in_sync(target))
        return Error{ErrorCode::kPreconditionFailed, "the target is not an in-sync follower"};
    primary_term_->leadership_transfer = LeadershipTransfer{target, ticks_, false};
    maybe_complete_leadership_transfer();
    return {};
}

void Core::maybe_complete_leadership_transfer() {
    if (!primary_term_ || !primary_term_->leadership_transfer) return;
    auto& transfer = *primary_term_->leadership_transfer;
    if (ticks_ - transfer.since >= config_.leadership_transfer_ticks ||
        !set_.in_sync(transfer.target)) {
        // A proposed promotion may still commit. Writes that are uncommitted by then are retried.
        std::erase_if(primary_term_->pending, [](const PendingChange& pending) {
            return pending.change.kind == ChangeKind::kPromote;
        });
        primary_term_->leadership_transfer.reset();
        drain_waiting();
        return;
    }
    const auto& progress = primary_term_->replicas.at(transfer.target);
    const bool caught_up = progress.match == log_.last().seq && committed() == log_.last().seq;
    if (transfer.proposed || !caught_up || primary_term_->resolving) return;
    transfer.proposed = true;
    auto change = make_change(ChangeKind::kPromote, transfer.target);
    change.start = progress.start;
    propose_change(change);
}

/// A fenced replica first gets its own removal committed, even if it is out of sync, because its
/// admission may be in flight.
void Core::maybe_propose_own_removal() {
    if (!hard_state_.fenced) return;
    const auto* self = set_.find(config_.self);
    const bool unfenced = self == nullptr || self->unfenced_start == config_.start ||
                          (mutant(Mutant::kFencingOfMembersOnly) && !self->in_sync);
    if (unfenced) {
        hard_state_.fenced = false;
        ++changes_;
        own_removal_.reset();
        return;
    }
    // The fenced flag must be durable before anyone acts on it.
    if (!durable_hard_state_.fenced ||
        (own_removal_ && own_removal_->change.version == set_.version))
        return;
    auto change = make_change(ChangeKind::kRemove, config_.self);
    change.start = config_.start;
    own_removal_ = PendingChange{change, ticks_};
    proposals_.push_back(change);
}

}  // namespace qdrantd::replication
