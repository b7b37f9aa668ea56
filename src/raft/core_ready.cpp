// SPDX-License-Identifier: Apache-2.0
// Assembles each Ready, and updates the core once the driver has made that Ready durable.
#include <qdrantd/base/assert.hpp>

#include "raft/core.hpp"
#include "raft/mutant.hpp"

namespace qdrantd::raft {

bool Core::has_ready() const {
    if (outstanding_) return false;
    if (!messages_.empty() || !messages_after_sync_.empty() || !read_states_.empty() ||
        !lost_reads_.empty())
        return true;
    if (!log_.unstable().entries().empty() || log_.unstable().snapshot()) return true;
    return hard_state() != reported_hard_state_ || soft_state() != reported_soft_state_ ||
           log_.applied() < log_.committed();
}

Result<Ready> Core::ready() {
    QD_ASSERT(!outstanding_);
    Ready ready;
    OutstandingReady pending;
    const auto& unstable = log_.unstable();
    if (!unstable.snapshot()) {
        // Entries after a pending snapshot are delivered only once the snapshot is installed.
        QD_ASSIGN(ready.committed,
                  log_.entries(log_.applied() + 1, log_.committed(), config_.max_apply_bytes));
    }
    pending.applied = ready.committed.empty() ? log_.applied() : ready.committed.back().index;
    ready.snapshot = unstable.snapshot();
    if (ready.snapshot) pending.snapshot = ready.snapshot->index;
    // All unstable entries are included, because messages_after_sync_ may acknowledge any of them.
    ready.entries = unstable.entries();
    if (!ready.entries.empty())
        pending.last_entry = {ready.entries.back().index, ready.entries.back().term};

    auto hard = hard_state();
    if (mutant(Mutant::kVoteNotPersisted)) hard.vote = kNoPeer;
    if (mutant(Mutant::kTermNotPersisted) && ready.entries.empty()) {
        hard.term = reported_hard_state_.term;
        hard.vote = reported_hard_state_.vote;
    }
    ready.must_sync = !ready.entries.empty() || ready.snapshot != nullptr ||
                      hard.term != reported_hard_state_.term ||
                      hard.vote != reported_hard_state_.vote ||
                      hard.joining != reported_hard_state_.joining;
    if (hard != reported_hard_state_) ready.hard_state = hard;
    reported_hard_state_ = hard;
    pending.hard_state = hard_state();
    if (soft_state() != reported_soft_state_) ready.soft_state = soft_state();
    reported_soft_state_ = soft_state();
    ready.messages = std::exchange(messages_, {});
    ready.messages_after_sync = std::exchange(messages_after_sync_, {});
    ready.reads = std::exchange(read_states_, {});
    ready.lost_reads = std::exchange(lost_reads_, {});
    outstanding_ = pending;
    return ready;
}

void Core::advance() {
    QD_ASSERT(outstanding_);
    const OutstandingReady pending = *std::exchange(outstanding_, std::nullopt);
    if (pending.last_entry.index > 0) log_.stable_to(pending.last_entry);
    if (pending.snapshot > 0) log_.snapshot_stable_to(pending.snapshot);
    log_.applied_to(std::max(pending.applied, pending.snapshot));
    if (own_vote_pending_ && pending.hard_state.term == term_ && pending.hard_state.vote == id()) {
        own_vote_pending_ = false;
        record_vote(id(), true);
    }
    on_durable();
}

void Core::on_durable() {
    if (role_ != Role::kLeader) return;
    if (auto* own = tracker_.find(id())) own->acknowledged(log_.stable_index());
    const bool committed = maybe_commit();
    if (committed) broadcast_append();
    confirm_reads();
    if (committed) on_leader_commit();
}

}  // namespace qdrantd::raft
