// SPDX-License-Identifier: Apache-2.0
// Writes without a majority: a copy reigns alone, and what it took becomes the shard's line or is
// merged into it (docs/replication.md, standing in).
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

Status Core::become_degraded_primary(Epoch epoch) {
    // A later epoch that was heard of ends the reign, and not the need for one.
    if (degraded_ && primary_term_) return {};
    const auto refuse = [](const char* why) { return Error{ErrorCode::kPreconditionFailed, why}; };
    if (hard_state_.fenced && !mutant(Mutant::kFencedBecomesDegradedPrimary)) return refuse("this copy doubts");
    if (!self_in_sync()) return refuse("this copy is not in sync");
    if (epoch <= hard_state_.epoch || epoch <= set_.epoch) return refuse("the epoch is not new");
    if (installing_) return Error{ErrorCode::kUnavailable, "the copy is being filled"};
    dirty_ = true;
    // What is logged behind the applied part may be nowhere else, and a client that repeats it is
    // told that it is done.
    if (!hard_state_.divergence) {
        const auto from = mutant(Mutant::kMarkerNamesLogEnd) ? log_.last().seq : applied_;
        hard_state_.divergence = DivergenceMarker{from, set_.forced_promotions};
        ++changes_;
    }
    learn_epoch(epoch);
    // Under the same version, so that the next one that consensus makes takes its place.
    if (!degraded_) set_before_degraded_ = set_;
    auto own = *set_.find(config_.self);
    own.state = ReplicaState::kActive;
    set_.replicas = {own};
    set_.epoch = epoch;
    set_.primary = config_.self;
    set_.primary_start = config_.start;
    degraded_ = true;
    maybe_become_primary();
    return {};
}

std::optional<DivergentRange> Core::divergence() const {
    // Nobody is asked before the disk knows that there is something to ask for.
    if (!has_divergent_log() || self_in_sync() || !durable_hard_state_.divergence || set_.primary == kNoPeer ||
        set_.primary == config_.self)
        return std::nullopt;
    // What was on its way to the disk when the reign ended belongs to it.
    if (log_.durable() != log_.last().seq) return std::nullopt;
    return DivergentRange{hard_state_.divergence->applied, log_.last().seq, set_.primary};
}

void Core::divergence_merged() {
    if (!divergence()) return;
    dirty_ = true;
    clear_divergence_marker();
}

void Core::clear_divergence_marker() {
    if (!hard_state_.divergence) return;
    hard_state_.divergence.reset();
    ++changes_;
}

/// While a copy lacks what this one took alone, it is brought level from the log.
bool Core::keeps_adopted_log() const {
    if (!primary_term_->adopted_from || ticks_ - primary_term_->start_tick >= config_.adopted_log_ticks) return false;
    return std::any_of(set_.replicas.begin(), set_.replicas.end(), [&](const ReplicaRecord& copy) {
        const auto at = primary_term_->replicas.find(copy.peer);
        return at != primary_term_->replicas.end() && !at->second.log_matches;
    });
}

/// Somebody decided that another state is the shard's, and accepted what is lost by it.
void Core::follow_forced_promotions() {
    if (hard_state_.divergence && set_.forced_promotions > hard_state_.divergence->forced_promotions) clear_divergence_marker();
}

void Core::merged(std::uint64_t ticket, std::vector<MergedEntry> entries) {
    dirty_ = true;
    // As in resolved().
    if (!primary_term_ || !primary_term_->resolving || primary_term_->waiting.front().ticket != ticket) return;
    primary_term_->resolving = false;
    const auto operation = std::move(primary_term_->waiting.front());
    primary_term_->waiting.pop_front();
    primary_term_->waiting_since.pop_front();
    if (degraded_) {
        // The branch would be here alone once it is answered for.
        respond({ticket, OpSeq(0), true, 0}, WriteStatus::kRejected);
        drain_waiting();
        return;
    }
    const auto before = latest_write_time_;
    for (auto& entry : entries) {
        // The same operation may have been carried out on both sides.
        const auto id = log_.find_id(entry.id) ? OperationId() : entry.id;
        const bool now = mutant(Mutant::kMergeAtPresentTime);
        append_local(Entry{{}, id, std::move(entry.mutation), now ? now_ : entry.time});
    }
    if (mutant(Mutant::kTimesForgetMerged)) latest_write_time_ = before;
    if (mutant(Mutant::kMergeAcknowledgedEarly)) {
        respond({ticket, log_.last().seq, true, 0}, WriteStatus::kDone);
    } else {
        // A deposed primary decides on an old state, and never gets this entry confirmed.
        append_local(operation.id, nullptr);
        primary_term_->waiters.add({ticket, log_.last().seq, true, ticks_});
    }
    maybe_commit();
    drain_waiting();
}

}  // namespace qdrantd::replication
