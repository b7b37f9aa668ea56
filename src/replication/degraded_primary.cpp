// SPDX-License-Identifier: Apache-2.0
// Writes without quorum. One replica acts as a degraded primary, and its writes are later either
// adopted as the shard's log or merged into it. See docs/internals/replication.md.
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

Status Core::become_degraded_primary(Epoch epoch) {
    // A degraded primary that stepped down on seeing a later epoch may take over again.
    if (degraded_ && primary_term_) return {};
    const auto reject = [](const char* reason) {
        return Error{ErrorCode::kPreconditionFailed, reason};
    };
    if (hard_state_.fenced && !mutant(Mutant::kFencedBecomesDegradedPrimary))
        return reject("this replica is fenced");
    if (!self_in_sync()) return reject("this replica is not in sync");
    if (epoch <= hard_state_.epoch || epoch <= set_.epoch) return reject("the epoch is not new");
    if (installing_) return Error{ErrorCode::kUnavailable, "this replica is installing a snapshot"};
    dirty_ = true;
    // Entries after the applied position may exist only here, and a client that retries one of them
    // will be told that it succeeded.
    if (!hard_state_.divergence) {
        const auto from = mutant(Mutant::kMarkerNamesLogEnd) ? log_.last().seq : applied_;
        hard_state_.divergence = DivergenceMarker{from, set_.forced_promotions};
        ++changes_;
    }
    learn_epoch(epoch);
    // The version stays the same, so the next replica set from consensus replaces this one.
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
    // A merge is requested only once the divergence marker is durable.
    if (!has_divergent_log() || self_in_sync() || !durable_hard_state_.divergence ||
        set_.primary == kNoPeer || set_.primary == config_.self)
        return std::nullopt;
    // Entries that were still being written when the term ended belong to the range too.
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

/// The log is retained while another replica still needs the adopted writes to catch up.
bool Core::keeps_adopted_log() const {
    if (!primary_term_->adopted_from ||
        ticks_ - primary_term_->start_tick >= config_.adopted_log_ticks)
        return false;
    return std::any_of(set_.replicas.begin(), set_.replicas.end(),
                       [&](const ReplicaRecord& replica) {
                           const auto it = primary_term_->replicas.find(replica.peer);
                           return it != primary_term_->replicas.end() && !it->second.log_matches;
                       });
}

/// A forced promotion chose another state for the shard and accepted the loss of these writes.
void Core::follow_forced_promotions() {
    if (hard_state_.divergence &&
        set_.forced_promotions > hard_state_.divergence->forced_promotions)
        clear_divergence_marker();
}

void Core::merged(std::uint64_t ticket, std::vector<MergedEntry> entries) {
    dirty_ = true;
    // The term may have ended meanwhile, in which case the operation already has its response.
    if (!primary_term_ || !primary_term_->resolving ||
        primary_term_->waiting.front().ticket != ticket)
        return;
    primary_term_->resolving = false;
    auto operation = std::move(primary_term_->waiting.front());
    primary_term_->waiting.pop_front();
    primary_term_->waiting_since.pop_front();
    if (degraded_) {
        // If a degraded primary acknowledged the merge, it would hold the only replica of those
        // writes.
        respond({ticket, OpSeq(0), true, 0}, WriteStatus::kRejected);
        drain_waiting();
        return;
    }
    const auto before = latest_write_time_;
    for (auto& entry : entries) {
        // The same operation may have been executed on both sides of the partition.
        const auto id = log_.find_id(entry.id) ? OperationId() : entry.id;
        const bool use_present_time = mutant(Mutant::kMergeAtPresentTime);
        append_local(
            Entry{{}, id, std::move(entry.mutation), use_present_time ? now_ : entry.time});
    }
    if (mutant(Mutant::kTimesForgetMerged)) latest_write_time_ = before;
    if (mutant(Mutant::kMergeAcknowledgedEarly)) {
        respond({ticket, log_.last().seq, true, 0}, WriteStatus::kDone);
    } else {
        // A deposed primary merges against stale state, but can never commit this entry.
        // Queued retries must share it: the response lets the sender rejoin and the write times
        // expire, so a retry that was decided later could overwrite newer writes.
        operation.wait = true;
        log_operation(operation);
    }
    maybe_commit();
    drain_waiting();
}

}  // namespace qdrantd::replication
