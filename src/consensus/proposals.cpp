// SPDX-License-Identifier: Apache-2.0
#include "consensus/proposals.hpp"

#include <fmt/core.h>

namespace qdrantd::consensus {

namespace {

/// Of all commands under way.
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
    const auto left = std::chrono::round<std::chrono::seconds>(deadline.when() - now).count();
    return std::max<std::int64_t>(1, left);
}

void Proposals::add(meta::Change change, Deadline deadline, std::int64_t seconds,
                    Reply<bool> reply) {
    auto content = meta::encode({{}, change});
    if (waiters_ >= waiters_max_ || bytes_ + content.size() > kBytesMax) {
        reply(Error{ErrorCode::kInternal, "too many changes of the metadata are waiting"});
        return;
    }
    ++waiters_;
    // One that is equal to an older proposal may be there to undo what came in between: by this
    // peer, or by others once the older one has left here.
    const bool is_key = std::holds_alternative<meta::SetClusterKey>(change);
    if (!is_key && !pending_.empty()) {
        auto& last = pending_.rbegin()->second;
        if (!last.submitted && last.content == content) {
            last.waiters.push_back({deadline, seconds, std::move(reply)});
            return;
        }
    }
    const meta::ProposalId id{origin_, ++counter_};
    Pending fresh;
    fresh.command = meta::encode({id, std::move(change)});
    fresh.content = std::move(content);
    fresh.waiters.push_back({deadline, seconds, std::move(reply)});
    bytes_ += fresh.command.size();
    pending_.emplace(id, std::move(fresh));
}

void Proposals::submit_due(const Propose& propose) {
    for (auto at = pending_.begin(); at != pending_.end();) {
        const auto place = at++;
        auto& pending = place->second;
        if (!pending.due) continue;
        const auto submitted = propose(pending.command);
        if (submitted.ok()) {
            pending.due = false;
            pending.submitted = true;
            pending.age = 0;
        } else if (submitted.error().code != ErrorCode::kUnavailable) {
            answer(place, submitted.error());
        }
    }
}

void Proposals::mark_all_due() {
    for (auto& [id, pending] : pending_)
        pending.due = true;
}

void Proposals::tick(std::uint32_t again) {
    for (auto& [id, pending] : pending_) {
        if (++pending.age >= again) pending.due = true;
    }
}

void Proposals::applied(const meta::ProposalId& id, const Result<bool>& result) {
    const auto place = pending_.find(id);
    if (place != pending_.end()) answer(place, result);
}

void Proposals::expire(TimePoint now) {
    for (auto at = pending_.begin(); at != pending_.end();) {
        auto& pending = at->second;
        const auto passed = [now](const Waiter& waiter) {
            return !waiter.deadline.is_never() && waiter.deadline.when() <= now;
        };
        const auto late = std::stable_partition(pending.waiters.begin(), pending.waiters.end(),
                                                [&](const Waiter& w) { return !passed(w); });
        for (auto waiter = late; waiter != pending.waiters.end(); ++waiter) {
            waiter->reply(pending.submitted ? not_committed_error(waiter->seconds)
                                         : no_leader_error(waiter->seconds));
            --waiters_;
        }
        pending.waiters.erase(late, pending.waiters.end());
        at = pending.waiters.empty() ? remove(at) : std::next(at);
    }
}

void Proposals::fail_all(const Error& error) {
    while (!pending_.empty())
        answer(pending_.begin(), error);
}

Proposals::Table::iterator Proposals::remove(Table::iterator place) {
    bytes_ -= place->second.command.size();
    return pending_.erase(place);
}

void Proposals::answer(Table::iterator place, const Result<bool>& result) {
    auto waiters = std::move(place->second.waiters);
    remove(place);
    waiters_ -= waiters.size();
    for (auto& waiter : waiters)
        waiter.reply(result);
}

}  // namespace qdrantd::consensus
