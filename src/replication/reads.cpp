// SPDX-License-Identifier: Apache-2.0
// Read barriers: record what may have been acknowledged, then wait until it is applied. See
// docs/internals/replication.md.
#include <algorithm>

#include "replication/core.hpp"

namespace qdrantd::replication {

std::optional<ReadBarrier> Core::begin_read_barrier() const {
    if (hard_state_.fenced || installing_ || rebuild_ || has_divergent_log()) return std::nullopt;
    const auto* self = set_.find(config_.self);
    if (self == nullptr || (!self->in_sync && !mutant(Mutant::kReadWithoutSet)))
        return std::nullopt;
    return ReadBarrier{acknowledged_through(), self->incarnation};
}

/// No later entry can have been acknowledged or read anywhere. That would require it to be durable
/// on every in-sync replica and exposed by the primary, which first commits the entries of earlier
/// epochs.
OpSeq Core::acknowledged_through() const {
    if (!primary_term_) return log_.durable();
    return mutant(Mutant::kReadBelowEpochStart)
               ? primary_term_->exposed
               : std::max(primary_term_->exposed, primary_term_->first);
}

Status Core::await_read(std::uint64_t ticket, const ReadBarrier& barrier) {
    dirty_ = true;
    const auto* self = set_.find(config_.self);
    if (self == nullptr || self->incarnation != barrier.incarnation)
        return Error{ErrorCode::kUnavailable, "this replica has left the in-sync set"};
    const auto barrier_seq = std::min(barrier.barrier_seq, log_.last().seq);
    if (barrier_seq <= applied_ || mutant(Mutant::kReadWithoutWaiting)) {
        read_results_.push_back({ticket, true});
        return {};
    }
    if (reads_.size() >= config_.waiting_reads_max)
        return Error{ErrorCode::kUnavailable,
                     "too many reads are waiting for this replica to catch up"};
    const bool already_requested = wants_commit_updates();
    reads_.push_back({ticket, barrier_seq, ticks_});
    last_read_wait_ = ticks_;
    // Repeat the last acknowledgement, now with the request for commit updates. A replica with a
    // failing disk must not, because the primary would take it for a healthy response.
    if (!already_requested && !primary_term_ && !disk_failing_ && last_ack_ &&
        last_ack_->epoch == hard_state_.epoch)
        send(*last_ack_);
    return {};
}

bool Core::wants_commit_updates() const {
    return !reads_.empty() ||
           (last_read_wait_ && ticks_ - *last_read_wait_ < config_.recent_read_ticks);
}

void Core::complete_reads() {
    std::erase_if(reads_, [&](const Read& read) {
        if (read.barrier_seq > applied_) return false;
        read_results_.push_back({read.ticket, true});
        return true;
    });
}

void Core::fail_reads() {
    for (const auto& read : reads_)
        read_results_.push_back({read.ticket, false});
    reads_.clear();
}

void Core::tick_reads() {
    while (!reads_.empty() && ticks_ - reads_.front().since >= config_.read_ticks) {
        read_results_.push_back({reads_.front().ticket, false});
        reads_.pop_front();
    }
}

}  // namespace qdrantd::replication
