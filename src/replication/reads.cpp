// SPDX-License-Identifier: Apache-2.0
// Reads: note what may have been acknowledged, wait until it is applied (docs/replication.md,
// reading).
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

/// Nothing behind it was acknowledged, nor read anywhere: that takes the durable log of every copy
/// that counts, and the word of the primary, who first confirms what earlier epochs left.
OpSeq Core::acknowledged_through() const {
    if (!primary_term_) return log_.durable();
    return mutant(Mutant::kReadBelowEpochStart) ? primary_term_->exposed
                                                : std::max(primary_term_->exposed, primary_term_->first);
}

Status Core::await_read(std::uint64_t ticket, const ReadBarrier& note) {
    dirty_ = true;
    const auto* self = set_.find(config_.self);
    if (self == nullptr || self->incarnation != note.incarnation)
        return Error{ErrorCode::kUnavailable, "the copy left the set"};
    const auto barrier_seq = std::min(note.barrier_seq, log_.last().seq);
    if (barrier_seq <= applied_ || mutant(Mutant::kReadWithoutWaiting)) {
        read_results_.push_back({ticket, true});
        return {};
    }
    if (reads_.size() >= config_.waiting_reads_max)
        return Error{ErrorCode::kUnavailable, "too many reads wait for the log to settle"};
    const bool told = wants_commit_updates();
    reads_.push_back({ticket, barrier_seq, ticks_});
    last_read_wait_ = ticks_;
    // Said again, as if the network had doubled it, but for the wish. Not where the disk fails: it
    // would sound like life.
    if (!told && !primary_term_ && !disk_failing_ && last_ack_ && last_ack_->epoch == hard_state_.epoch)
        send(*last_ack_);
    return {};
}

bool Core::wants_commit_updates() const {
    return !reads_.empty() || (last_read_wait_ && ticks_ - *last_read_wait_ < config_.recent_read_ticks);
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
