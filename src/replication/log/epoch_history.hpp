// SPDX-License-Identifier: Apache-2.0
// For each epoch its first sequence number: the epoch of every entry without reading the log, and
// where two logs part. Outlives the cutting of the log. Thread safety: none. Invariants: epochs and
// first numbers both grow. Source: docs/replication.md; the same idea is Kafka's KIP-101.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/replication/entry.hpp>

namespace qdrantd::replication {

class EpochHistory {
  public:
    EpochHistory() = default;
    /// Drops what breaks the order, since it may come from a message.
    explicit EpochHistory(const std::vector<EpochStart>& starts);

    /// An entry of `epoch` stands at `seq`, behind all others.
    void add(LogPosition position);
    void truncate_after(OpSeq seq);
    /// Epoch(0) for seq 0; nothing for a number in front of what is known.
    [[nodiscard]] std::optional<Epoch> epoch_at(OpSeq seq) const;
    /// First number of the epoch that `seq` is in. REQUIRES: epoch_at(seq) is a value, seq not 0.
    [[nodiscard]] OpSeq start_of(OpSeq seq) const;
    [[nodiscard]] std::vector<EpochStart> newest(std::size_t count) const;
    [[nodiscard]] const std::vector<EpochStart>& starts() const { return starts_; }

  private:
    [[nodiscard]] const EpochStart* at(OpSeq seq) const;
    std::vector<EpochStart> starts_;
};

/// The highest number at which both logs hold the same entry, 0 if none; nothing if one of the
/// histories does not reach back far enough to tell.
std::optional<OpSeq> last_common_seq(const EpochHistory& one, OpSeq one_last, const EpochHistory& other,
                               OpSeq other_last);

}  // namespace qdrantd::replication
