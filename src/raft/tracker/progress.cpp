// SPDX-License-Identifier: Apache-2.0
#include "raft/tracker/progress.hpp"

#include <algorithm>

#include "raft/mutant.hpp"

namespace qdrantd::raft {

bool Progress::paused() const {
    switch (state_) {
        case ProgressState::kProbe:
            return probe_sent_;
        case ProgressState::kReplicate:
            return inflights_.full() && !mutant(Mutant::kInflightsUnbounded);
        case ProgressState::kSnapshot:
            return true;
    }
    return true;
}

void Progress::become_probe() {
    // If a snapshot was delivered, the follower's log reaches at least the snapshot's index.
    const Index from = state_ == ProgressState::kSnapshot ? pending_snapshot_ : match_;
    next_ = std::max(match_, from) + 1;
    state_ = ProgressState::kProbe;
    probe_sent_ = false;
    pending_snapshot_ = 0;
    inflights_.clear();
}

void Progress::become_replicate() {
    state_ = ProgressState::kReplicate;
    next_ = match_ + 1;
    probe_sent_ = false;
    pending_snapshot_ = 0;
    inflights_.clear();
}

void Progress::become_snapshot(Index index) {
    state_ = ProgressState::kSnapshot;
    pending_snapshot_ = index;
    snapshot_ticks_ = 0;
    inflights_.clear();
}

void Progress::abort_snapshot() {
    pending_snapshot_ = 0;
    become_probe();
}

void Progress::sent_entries(std::size_t count, std::size_t bytes) {
    if (state_ == ProgressState::kProbe) {
        probe_sent_ = true;
        return;
    }
    if (count == 0) return;
    next_ += count;
    inflights_.add(next_ - 1, bytes);
}

bool Progress::acknowledged(Index index) {
    probe_sent_ = false;
    inflights_.free_to(index);
    if (index <= match_) return false;
    match_ = index;
    next_ = std::max(next_, index + 1);
    return true;
}

bool Progress::rejected(Index rejected, Index hint) {
    if (state_ == ProgressState::kSnapshot) return false;
    if (state_ == ProgressState::kReplicate) {
        if (rejected <= match_) return false;  // Stale: the log is known to match that far.
        become_probe();
        return true;
    }
    if (next_ - 1 != rejected) return false;  // Not the response to the current probe.
    next_ = std::max(std::min(rejected, hint + 1), match_ + 1);
    probe_sent_ = false;
    return true;
}

void Progress::regress(Index hint) {
    match_ = 0;
    become_probe();
    next_ = hint + 1;
}

bool Progress::snapshot_timed_out(std::uint32_t limit) {
    return state_ == ProgressState::kSnapshot && ++snapshot_ticks_ >= limit;
}

}  // namespace qdrantd::raft
