// SPDX-License-Identifier: Apache-2.0
#include "consensus/proposals.hpp"

#include <fmt/core.h>

namespace qdrantd::consensus {

namespace {

/// Limits the total size of the pending commands.
constexpr std::size_t kBytesMax = 64UL << 20;

}  // namespace

Error no_leader_error(std::int64_t seconds) {
    return {
        ErrorCode::kInternal,
        fmt::format("Failed to propose operation: leader is not established within {}s", seconds)};
}

Error not_committed_error(std::int64_t seconds) {
    return {ErrorCode::kInternal,
            fmt::format("Waiting for consensus operation commit failed. Timeout set at: {} seconds",
                        seconds)};
}

std::int64_t seconds_until(Deadline deadline, TimePoint now) {
    if (deadline.is_never()) return std::numeric_limits<std::int32_t>::max();
    const auto remaining = std::chrono::round<std::chrono::seconds>(deadline.when() - now).count();
    return std::max<std::int64_t>(1, remaining);
}

void Proposals::add(meta::Change change, Deadline deadline, std::int64_t seconds,
                    Reply<bool> reply) {
    auto content = meta::encode({{}, change});
    if (waiters_ >= waiters_max_ || bytes_ + content.size() > kBytesMax) {
        reply(Error{ErrorCode::kInternal, "too many metadata changes are waiting"});
        return;
    }
    ++waiters_;
    // A change that equals an older or submitted proposal may be meant to undo an intervening
    // change, from this peer or another, so it needs its own entry.
    const bool is_key = std::holds_alternative<meta::SetClusterKey>(change);
    if (!is_key && !pending_.empty()) {
        auto& last = pending_.rbegin()->second;
        if (!last.submitted && last.content == content) {
            last.waiters.push_back({deadline, seconds, std::move(reply)});
            return;
        }
    }
    const meta::ProposalId id{origin_, ++counter_};
    Pending proposal;
    proposal.command = meta::encode({id, std::move(change)});
    proposal.content = std::move(content);
    proposal.waiters.push_back({deadline, seconds, std::move(reply)});
    bytes_ += proposal.command.size();
    pending_.emplace(id, std::move(proposal));
}

void Proposals::submit_due(const Propose& propose) {
    for (auto it = pending_.begin(); it != pending_.end();) {
        const auto current = it++;
        auto& pending = current->second;
        if (!pending.due) continue;
        const auto submitted = propose(pending.command);
        if (submitted.ok()) {
            pending.due = false;
            pending.submitted = true;
            pending.age = 0;
        } else if (submitted.error().code != ErrorCode::kUnavailable) {
            complete(current, submitted.error());
        }
    }
}

void Proposals::mark_all_due() {
    for (auto& [id, pending] : pending_)
        pending.due = true;
}

void Proposals::tick(std::uint32_t retry_ticks) {
    for (auto& [id, pending] : pending_) {
        if (++pending.age >= retry_ticks) pending.due = true;
    }
}

void Proposals::applied(const meta::ProposalId& id, const Result<bool>& result) {
    const auto it = pending_.find(id);
    if (it != pending_.end()) complete(it, result);
}

void Proposals::expire(TimePoint now) {
    for (auto it = pending_.begin(); it != pending_.end();) {
        auto& pending = it->second;
        const auto passed = [now](const Waiter& waiter) {
            return !waiter.deadline.is_never() && waiter.deadline.when() <= now;
        };
        const auto expired = std::stable_partition(pending.waiters.begin(), pending.waiters.end(),
                                                   [&](const Waiter& w) { return !passed(w); });
        for (auto waiter = expired; waiter != pending.waiters.end(); ++waiter) {
            waiter->reply(pending.submitted ? not_committed_error(waiter->seconds)
                                            : no_leader_error(waiter->seconds));
            --waiters_;
        }
        pending.waiters.erase(expired, pending.waiters.end());
        it = pending.waiters.empty() ? remove(it) : std::next(it);
    }
}

void Proposals::fail_all(const Error& error) {
    while (!pending_.empty())
        complete(pending_.begin(), error);
}

Proposals::Table::iterator Proposals::remove(Table::iterator it) {
    bytes_ -= it->second.command.size();
    return pending_.erase(it);
}

void Proposals::complete(Table::iterator it, const Result<bool>& result) {
    auto waiters = std::move(it->second.waiters);
    remove(it);
    waiters_ -= waiters.size();
    for (auto& waiter : waiters)
        waiter.reply(result);
}

}  // namespace qdrantd::consensus
