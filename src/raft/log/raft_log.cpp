// SPDX-License-Identifier: Apache-2.0
#include "raft/log/raft_log.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>

#include "raft/mutant.hpp"

namespace qdrantd::raft {

RaftLog::RaftLog(const LogReader& log, Index committed, Index applied)
    : log_(&log), unstable_(log.last_index() + 1), committed_(committed), applied_(applied) {
    QD_ASSERT(applied_ <= committed_);
    QD_ASSERT(committed_ <= log.last_index());
}

Index RaftLog::first_index() const {
    if (unstable_.snapshot()) return unstable_.snapshot()->index + 1;
    return log_->first_index();
}

Index RaftLog::last_index() const {
    if (const auto last = unstable_.last_index()) return *last;
    // Durable entries at or after the offset are already logically truncated.
    return unstable_.offset() - 1;
}

Term RaftLog::last_term() const {
    const auto last = term(last_index());
    QD_ASSERT(last.has_value());
    return *last;
}

std::optional<Term> RaftLog::term(Index index) const {
    if (const auto found = unstable_.term(index)) return found;
    if (index >= unstable_.offset() || unstable_.snapshot()) return std::nullopt;
    if (index + 1 < log_->first_index()) return std::nullopt;
    return log_->term(index);
}

bool RaftLog::up_to_date(LogPosition last) const {
    if (mutant(Mutant::kVoteComparesIndexFirst)) return last.index >= last_index();
    return last.term > last_term() || (last.term == last_term() && last.index >= last_index());
}

Result<std::vector<Entry>> RaftLog::entries(Index low, Index last, std::size_t max_bytes) const {
    std::vector<Entry> result;
    const Index end = std::min(last, last_index()) + 1;
    if (low >= end) return result;
    if (low < first_index()) return Error{ErrorCode::kNotFound, "log is compacted"};
    std::size_t bytes = 0;
    if (low < unstable_.offset()) {
        const Index durable_end = std::min(end, unstable_.offset());
        QD_ASSIGN(result, log_->entries(low, durable_end, max_bytes));
        QD_ASSERT(!result.empty() && result.front().index == low);
        if (result.back().index + 1 < durable_end) return result;
        for (const auto& entry : result)
            bytes += entry_bytes(entry);
    }
    for (Index index = std::max(low, unstable_.offset()); index < end; ++index) {
        const auto& entry = unstable_.entries()[index - unstable_.offset()];
        bytes += entry_bytes(entry);
        if (bytes > max_bytes && !result.empty()) break;
        result.push_back(entry);
    }
    return result;
}

Result<std::shared_ptr<const Snapshot>> RaftLog::snapshot() const {
    if (unstable_.snapshot()) return unstable_.snapshot();
    return log_->snapshot();
}

Index RaftLog::find_conflict(const std::vector<Entry>& entries) const {
    for (const auto& entry : entries) {
        if (!matches({entry.index, entry.term})) return entry.index;
    }
    return 0;
}

LogPosition RaftLog::last_at_or_below(Index index, Term term_max) const {
    index = std::min(index, last_index());
    for (; index > 0; --index) {
        const auto entry_term = term(index);
        if (!entry_term)
            return {index, 0};  // Compacted: the term is unknown, so the leader probes here.
        if (*entry_term <= term_max) return {index, *entry_term};
    }
    return {0, 0};
}

void RaftLog::append(const std::vector<Entry>& entries) {
    if (entries.empty()) return;
    QD_ASSERT(entries.front().index > committed_);
    QD_ASSERT(entries.front().index <= last_index() + 1);
    unstable_.append(entries);
}

bool RaftLog::commit_to(Index index) {
    if (index <= committed_) return false;
    QD_ASSERT(index <= last_index());
    committed_ = index;
    return true;
}

void RaftLog::applied_to(Index index) {
    QD_ASSERT(index <= committed_);
    applied_ = std::max(applied_, index);
}

void RaftLog::restore(std::shared_ptr<const Snapshot> snapshot) {
    committed_ = snapshot->index;
    unstable_.restore(std::move(snapshot));
}

void RaftLog::restore_keeping_tail(const std::shared_ptr<const Snapshot>& snapshot) {
    std::vector<Entry> tail;
    if (last_index() > snapshot->index) {
        auto read = entries(snapshot->index + 1, last_index(), SIZE_MAX);
        if (read.ok()) tail = std::move(read).value();
    }
    restore(snapshot);
    append(tail);
}

}  // namespace qdrantd::raft
