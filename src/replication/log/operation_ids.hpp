// SPDX-License-Identifier: Apache-2.0
// Ids of the operations whose entries are in memory, and the clients that wait for an entry. The
// ids of durable entries are the driver's table. Thread safety: none. Ownership: values.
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
    /// Forgets the id if it names this entry.
    void remove(OperationId id, OpSeq seq);
    [[nodiscard]] std::optional<OpSeq> find(OperationId id) const;

  private:
    std::map<OperationId, OpSeq> seqs_;
};

struct Waiter {
    std::uint64_t ticket = 0;
    OpSeq seq;
    bool wait = true;
    std::uint64_t since = 0;  // tick
};

/// Waiters by sequence number; those of one number in the order they came.
class Waiters {
  public:
    void add(Waiter waiter);
    /// Those that are answered once everything up to these marks is confirmed and applied.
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
