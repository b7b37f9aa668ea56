// SPDX-License-Identifier: Apache-2.0
// Maps each epoch to its first sequence number. This gives the epoch of any entry without reading
// the log, and the point at which two logs diverge. The history survives log compaction.
// Thread safety: none.
// Invariants: epochs and first sequence numbers both increase.
// Source: docs/internals/replication.md; Kafka's KIP-101 uses the same idea.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

class EpochHistory {
  public:
    EpochHistory() = default;
    /// Drops out-of-order elements, because `starts` may come from a message.
    explicit EpochHistory(const std::vector<EpochStart>& starts);

    /// Records an entry appended at the end of the log.
    void add(LogPosition position);
    void truncate_after(OpSeq seq);
    /// Returns Epoch(0) for seq 0, and nullopt if `seq` precedes the known history.
    [[nodiscard]] std::optional<Epoch> epoch_at(OpSeq seq) const;
    /// Returns the first entry of the epoch of `seq`. REQUIRES: seq != 0 and its epoch is known.
    [[nodiscard]] OpSeq start_of(OpSeq seq) const;
    [[nodiscard]] std::vector<EpochStart> newest(std::size_t count) const;
    [[nodiscard]] const std::vector<EpochStart>& starts() const { return starts_; }

  private:
    [[nodiscard]] const EpochStart* at(OpSeq seq) const;
    std::vector<EpochStart> starts_;
};

/// Returns the highest sequence number at which both logs hold the same entry, or 0 if there is
/// none. Returns nullopt if a history does not reach back far enough to tell.
std::optional<OpSeq> last_common_seq(const EpochHistory& left, OpSeq left_last,
                                     const EpochHistory& right, OpSeq right_last);

}  // namespace qdrantd::replication
