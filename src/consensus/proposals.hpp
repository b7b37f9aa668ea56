// SPDX-License-Identifier: Apache-2.0
// Pending proposals and their waiters. A proposal is resubmitted to the leader under the same id
// until it is applied here or has no waiters left; meta::State applies each id once. Call
// submit_due() whenever there is a leader, applied() for each applied command, and expire()
// periodically.
// Thread safety: none.
// Ownership: owns the replies.
// Units: ages are in ticks.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/meta/command.hpp>

namespace qdrantd::consensus {

/// Qdrant's errors for a proposal that found no leader, or was not applied, in time.
Error no_leader_error(std::int64_t seconds);
Error not_committed_error(std::int64_t seconds);
/// Returns the whole seconds from `now` to the deadline, at least 1, for error messages.
std::int64_t seconds_until(Deadline deadline, TimePoint now);

class Proposals {
  public:
    Proposals(std::uint64_t origin, std::size_t waiters_max)
        : origin_(origin), waiters_max_(waiters_max) {}

    /// A change that equals the latest unsubmitted one shares its proposal. Cluster key writes
    /// never do, so that each keeps its place in the order. Fails immediately if too many are
    /// pending.
    void add(meta::Change change, Deadline deadline, std::int64_t seconds, Reply<bool> reply);

    /// Calls `propose` for each proposal that is new, overdue, or marked by mark_all_due().
    using Propose = std::function<Status(const std::string& command)>;
    void submit_due(const Propose& propose);
    /// Makes all proposals due again, for example after a leader change.
    void mark_all_due();
    /// Ages the proposals by one tick. One that is `retry_ticks` old becomes due again.
    void tick(std::uint32_t retry_ticks);

    void applied(const meta::ProposalId& id, const Result<bool>& result);
    void expire(TimePoint now);
    void fail_all(const Error& error);
    [[nodiscard]] std::size_t waiters() const { return waiters_; }

  private:
    struct Waiter {
        Deadline deadline;
        std::int64_t seconds = 0;
        Reply<bool> reply;
    };
    struct Pending {
        std::string content;  // The encoded change without its id, for detecting duplicates.
        std::string command;
        std::vector<Waiter> waiters;
        bool due = true;
        bool submitted = false;  // At least once.
        std::uint32_t age = 0;
    };
    using Table = std::map<meta::ProposalId, Pending>;  // In the order of add().

    Table::iterator remove(Table::iterator it);
    void complete(Table::iterator it, const Result<bool>& result);

    const std::uint64_t origin_;
    const std::size_t waiters_max_;
    std::uint64_t counter_ = 0;
    std::size_t waiters_ = 0;
    std::size_t bytes_ = 0;
    Table pending_;
};

}  // namespace qdrantd::consensus
