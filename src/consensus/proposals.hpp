// SPDX-License-Identifier: Apache-2.0
// Proposals under way and those who wait for them. A proposal is handed to the leader again, under
// the same id, until it is applied here or nobody waits any more; meta applies an id once.
// How to use: add(); submit_due() whenever a leader may take them; applied() for each applied
// command; expire() by the clock. Thread safety: none. Ownership: owns the replies.
// Errors: texts of the cluster's spec, §3.2. Units: ages in ticks.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/meta/command.hpp>

namespace qdrantd::consensus {

/// No leader within the time, or nothing applied within it.
Error no_leader_error(std::int64_t seconds);
Error not_committed_error(std::int64_t seconds);
/// Whole seconds from `now` to the deadline, at least one; for texts.
std::int64_t seconds_until(Deadline deadline, TimePoint now);

class Proposals {
  public:
    Proposals(std::uint64_t origin, std::size_t waiters_max)
        : origin_(origin), waiters_max_(waiters_max) {}

    /// A change that is equal to the newest one under way shares it; cluster keys never do, so that
    /// each write of one takes its place in the order. Answers at once when there are too many.
    void add(meta::Change change, Deadline deadline, std::int64_t seconds, Reply<bool> reply);

    /// Calls `propose` for each one that is due: new, sent before mark_all_due(), or old.
    using Propose = std::function<Status(const std::string& command)>;
    void submit_due(const Propose& propose);
    /// The leader changed: all are due again.
    void mark_all_due();
    /// One tick passed; a proposal of `again` ticks is due again.
    void tick(std::uint32_t again);

    void applied(const meta::ProposalId& id, const Result<bool>& answer);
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
        std::string content;  // the change alone: what makes two equal
        std::string command;
        std::vector<Waiter> waiters;
        bool due = true;
        bool submitted = false;  // at least once
        std::uint32_t age = 0;
    };
    using Table = std::map<meta::ProposalId, Pending>;  // in the order of add()

    Table::iterator remove(Table::iterator place);
    void answer(Table::iterator place, const Result<bool>& result);

    const std::uint64_t origin_;
    const std::size_t waiters_max_;
    std::uint64_t counter_ = 0;
    std::size_t waiters_ = 0;
    std::size_t bytes_ = 0;
    Table pending_;
};

}  // namespace qdrantd::consensus
