// SPDX-License-Identifier: Apache-2.0
// The operation ids of the entries in memory, and the clients that wait for an entry. The driver
// keeps its own table for the ids of durable entries.
// Thread safety: none.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

class OperationIds {
  public:
    void add(OperationId id, OpSeq seq);
    /// Removes the id if it refers to this entry.
    void remove(OperationId id, OpSeq seq);
    [[nodiscard]] std::optional<OpSeq> find(OperationId id) const;

  private:
    std::map<OperationId, OpSeq> seqs_;
};

struct Waiter {
    std::uint64_t ticket = 0;
    OpSeq seq;
    bool wait = true;
    std::uint64_t since = 0;  // A tick.
};

/// Waiters ordered by sequence number, then by arrival.
class Waiters {
  public:
    void add(Waiter waiter);
    /// Removes and returns the waiters that these committed and applied positions complete.
    std::vector<Waiter> take_done(OpSeq committed, OpSeq applied);
    std::vector<Waiter> take_since(std::uint64_t tick);
    std::vector<Waiter> take_all();
    [[nodiscard]] const std::deque<Waiter>& all() const { return waiters_; }

  private:
    template <typename Match>
    std::vector<Waiter> take(Match match);
    std::deque<Waiter> waiters_;
};

}  // namespace qdrantd::replication
