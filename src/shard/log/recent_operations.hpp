// SPDX-License-Identifier: Apache-2.0
// Remembers the ids of a shard's latest operations, to deduplicate retries. It keeps at least the
// last 65,536 ids and those of the last ten minutes, but never more than 1,048,576.
// Thread safety: not thread-safe.
// Ownership: borrows the clock.
#pragma once

#include <deque>
#include <optional>
#include <unordered_map>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::shard {

class RecentOperations {
  public:
    static constexpr std::size_t kRetainedMin = 65'536;
    static constexpr std::size_t kRetainedMax = 1'048'576;
    static constexpr Duration kRetention = std::chrono::minutes(10);

    explicit RecentOperations(const Clock& clock) : clock_(clock) {}

    /// Ignores ids with origin 0. REQUIRES: `seq` is greater than all earlier ones.
    void add(OpSeq seq, OperationId id);
    [[nodiscard]] std::optional<OpSeq> find(OperationId id) const;
    /// Forgets the operations after `seq`.
    void truncate_after(OpSeq seq);
    /// Returns the oldest remembered operation, or OpSeq(0) if there is none.
    [[nodiscard]] OpSeq oldest() const;
    [[nodiscard]] std::size_t size() const { return entries_.size(); }

    struct Entry {
        OperationId id;
        OpSeq seq;
        TimePoint added;
    };
    [[nodiscard]] const std::deque<Entry>& entries() const { return entries_; }

  private:
    struct Hash {
        std::size_t operator()(const OperationId& id) const noexcept {
            return static_cast<std::size_t>(id.origin * 0x9E3779B97F4A7C15ULL ^ id.counter);
        }
    };
    void drop_oldest();

    const Clock& clock_;
    std::deque<Entry> entries_;
    std::unordered_map<OperationId, OpSeq, Hash> by_id_;
};

}  // namespace qdrantd::shard
