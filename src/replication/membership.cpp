// SPDX-License-Identifier: Apache-2.0
// Changes of the set: admission, removal, doubt, handing over, and the leases of removed copies
// (docs/replication.md, changing the set and the primary).
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

SetChange Core::make_change(ChangeKind kind, PeerId peer) const {
    SetChange change;
    change.kind = kind;
    change.epoch = set_.epoch;
    change.version = set_.version;
    change.peer = peer;
    if (const auto* copy = set_.find(peer)) change.incarnation = copy->incarnation;
    return change;
}

/// A removed copy may answer reads until its lease has run out. Counted from here, and afresh after
/// a restart, when every record looks new. Ended early by the removed copy's peer.
void Core::update_lease_waits(const ReplicaSet& before) {
    std::erase_if(lease_waits_, [&](const LeaseWait& fence) {
        return ticks_ >= fence.until || set_.in_sync(fence.peer);
    });
    for (const auto& copy : set_.replicas) {
        if (copy.in_sync || copy.lease_ms == 0 || copy.peer == config_.self) continue;
        const auto* old = before.find(copy.peer);
        // In one step of the version nobody comes in and goes again.
        const bool next_version = set_.version.value == before.version.value + 1;
        if (old != nullptr && !old->in_sync &&
            (old->incarnation == copy.incarnation || next_version))
            continue;
        if (is_released(copy.peer, copy.incarnation)) continue;
        LeaseWait fence{copy.peer, copy.incarnation, 0, OpSeq(0)};
        // One more, since the current tick may be nearly over.
        const auto wait_ms = copy.lease_ms + config_.tick_early_ms;
        fence.until = ticks_ + (wait_ms + config_.tick_ms - 1) / config_.tick_ms + 1;
        if (primary_term_ && old != nullptr && old->in_sync) {
            const auto at = primary_term_->replicas.find(copy.peer);
            if (at != primary_term_->replicas.end()) fence.appended = at->second.match;
        }
        std::erase_if(lease_waits_, [&](const LeaseWait& other) { return other.peer == copy.peer; });
        lease_waits_.push_back(fence);
    }
}

/// It may come before the removal is applied here.
void Core::handle_release(const Message& message) {
    if (set_.find(message.from) == nullptr) return;
    auto& newest = released_[message.from];
    newest = std::max(newest, message.incarnation);
    std::erase_if(lease_waits_, [&](const LeaseWait& fence) {
        return fence.peer == message.from && is_released(fence.peer, fence.incarnation);
    });
    if (primary_term_) maybe_commit();
}

bool Core::is_released(PeerId peer, Incarnation incarnation) const {
    const auto at = released_.find(peer);
    return at != released_.end() &&
           (at->second >= incarnation || mutant(Mutant::kReleaseOfOldIncarnation));
}

/// The set moved while this copy reigns: outcomes of proposals, new copies, new incarnations.
void Core::sync_with_replica_set() {
    std::erase_if(primary_term_->pending,
                  [&](const PendingChange& pending) { return pending.change.version < set_.version; });
    std::erase_if(primary_term_->replicas, [&](const auto& item) {
        const auto* copy = set_.find(item.first);
        return copy == nullptr || copy->state == ReplicaState::kDropped;
    });
    std::erase_if(primary_term_->pins, [&](const auto& pin) {
        const auto* copy = set_.find(pin.first);
        return copy == nullptr || !copy->is_catching_up();
    });
    for (const auto& copy : set_.replicas) {
        if (copy.peer == config_.self || copy.state == ReplicaState::kDropped) continue;
        auto [at, fresh] = primary_term_->replicas.try_emplace(copy.peer);
        if (!fresh && at->second.incarnation == copy.incarnation) continue;
        at->second = Progress{};
        at->second.incarnation = copy.incarnation;
        at->second.next = next(log_.last().seq);
        at->second.last_response_tick = ticks_;
        primary_term_->pins.erase(copy.peer);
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

/// A proposal counts the copy from here on, and stays until the version of the set has moved.
void Core::maybe_admit_replicas() {
    if (!primary_term_ || apply_with_write_through_) return;
    for (const auto& copy : set_.replicas) {
        if (copy.in_sync || copy.state != ReplicaState::kCatchingUp || copy.peer == config_.self ||
            counts_for_commit(copy.peer))
            continue;
        const auto& progress = primary_term_->replicas.at(copy.peer);
        const bool fresh = ticks_ - progress.last_response_tick < 3UL * config_.heartbeat_ticks;
        if (!progress.responded || !fresh || progress.state != ProgressState::kStream) continue;
        // A new primary does not know yet what was confirmed before it, hence its first entry.
        if (progress.match < primary_term_->first && !mutant(Mutant::kAdmitBelowEpochStart)) continue;
        if (progress.match < commit_seq_ && !mutant(Mutant::kAdmitBelowCommitted)) continue;
        const bool pending =
            std::any_of(primary_term_->pending.begin(), primary_term_->pending.end(),
                        [&](const PendingChange& other) { return other.change.peer == copy.peer; });
        if (!pending) propose_change(make_change(ChangeKind::kAdmit, copy.peer));
    }
}

void Core::maybe_remove_replicas() {
    if (mutant(Mutant::kUnresponsiveStays)) return;
    for (const auto& copy : primary_term_->replicas) {
        const auto peer = copy.first;
        const bool silent =
            copy.second.closed || ticks_ - copy.second.last_response_tick >= config_.unresponsive_ticks;
        const bool pending =
            std::any_of(primary_term_->pending.begin(), primary_term_->pending.end(), [&](const PendingChange& other) {
                return other.change.kind == ChangeKind::kRemove && other.change.peer == peer;
            });
        if (set_.in_sync(peer) && silent && !pending)
            propose_change(make_change(ChangeKind::kRemove, peer));
    }
    // It is back: a removal that is still on the way may come, but is not asked for again.
    std::erase_if(primary_term_->pending, [&](const PendingChange& pending) {
        const auto at = primary_term_->replicas.find(pending.change.peer);
        return pending.change.kind == ChangeKind::kRemove && at != primary_term_->replicas.end() &&
               !at->second.closed && ticks_ - at->second.last_response_tick < config_.unresponsive_ticks;
    });
}

/// The member that answers and lacks least.
PeerId Core::best_successor() const {
    PeerId best = kNoPeer;
    OpSeq most;
    for (const auto& [peer, progress] : primary_term_->replicas) {
        const bool fresh =
            progress.responded && progress.start != ProcessStart() && is_responsive(progress);
        if (!set_.in_sync(peer) || !fresh || (best != kNoPeer && progress.match <= most)) continue;
        best = peer;
        most = progress.match;
    }
    return best;
}

Status Core::transfer_leadership(PeerId target) {
    dirty_ = true;
    if (!primary_term_) return Error{ErrorCode::kUnavailable, "this copy is not the primary"};
    if (primary_term_->transfer_leadership) return Error{ErrorCode::kUnavailable, "a handing over is under way"};
    if (target == kNoPeer) {
        target = best_successor();
        if (target == kNoPeer)
            return Error{ErrorCode::kUnavailable, "no other member answers at present"};
    }
    if (target == config_.self || !set_.in_sync(target))
        return Error{ErrorCode::kPreconditionFailed, "the target is not in the set"};
    primary_term_->transfer_leadership = LeadershipTransfer{target, ticks_, false};
    maybe_complete_leadership_transfer();
    return {};
}

void Core::maybe_complete_leadership_transfer() {
    if (!primary_term_ || !primary_term_->transfer_leadership) return;
    auto& transfer_leadership = *primary_term_->transfer_leadership;
    if (ticks_ - transfer_leadership.since >= config_.leadership_transfer_ticks || !set_.in_sync(transfer_leadership.target)) {
        // If it was proposed it may still come; what is not confirmed by then is asked again.
        std::erase_if(primary_term_->pending, [](const PendingChange& pending) {
            return pending.change.kind == ChangeKind::kPromote;
        });
        primary_term_->transfer_leadership.reset();
        drain_waiting();
        return;
    }
    const auto& progress = primary_term_->replicas.at(transfer_leadership.target);
    const bool level = progress.match == log_.last().seq && committed() == log_.last().seq;
    if (transfer_leadership.proposed || !level || primary_term_->resolving) return;
    transfer_leadership.proposed = true;
    auto change = make_change(ChangeKind::kPromote, transfer_leadership.target);
    change.start = progress.start;
    propose_change(change);
}

/// A doubting copy has a removal of itself committed before it does anything else, in the set or
/// not: its admission may be on the way.
void Core::maybe_propose_own_removal() {
    if (!hard_state_.fenced) return;
    const auto* self = set_.find(config_.self);
    const bool unfenced_start = self == nullptr || self->unfenced_start == config_.start ||
                         (mutant(Mutant::kFencingOfMembersOnly) && !self->in_sync);
    if (unfenced_start) {
        hard_state_.fenced = false;
        ++changes_;
        own_removal_.reset();
        return;
    }
    // The doubt itself must outlive another restart before anyone acts on it.
    if (!durable_hard_state_.fenced || (own_removal_ && own_removal_->change.version == set_.version)) return;
    auto change = make_change(ChangeKind::kRemove, config_.self);
    change.start = config_.start;
    own_removal_ = PendingChange{change, ticks_};
    proposals_.push_back(change);
}

}  // namespace qdrantd::replication
