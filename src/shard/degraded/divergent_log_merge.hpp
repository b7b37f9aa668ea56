// SPDX-License-Identifier: Apache-2.0
// Decides which writes of another replica's divergent log take effect here, point by point, by the
// rules of replication/merge.hpp.
// Usage: call decide_merge() while the whole log is applied, and append its entries together.
// Thread safety: pure, except for what `local` reads.
// Errors: kBadInput for a malformed mutation, and any error of `local`.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/model/point/update.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/shard/degraded_writes.hpp>

#include "shard/log/log_record.hpp"

namespace qdrantd::shard {

struct LastWrite {
    WriteTime time;
    bool removed = false;
};

/// The last write to each point on this replica.
class LastWrites {
  public:
    virtual ~LastWrites() = default;
    /// Returns nullopt if the point never existed or its deletion has been forgotten.
    [[nodiscard]] virtual Result<std::optional<LastWrite>> of(const model::PointId& id) = 0;
    /// Needed only to break a tie. REQUIRES: the point exists.
    [[nodiscard]] virtual Result<model::Point> point(const model::PointId& id) = 0;
};

struct MergeDecision {
    std::vector<replication::MergedEntry> entries;
    MergeOutcome outcome;
};

/// `history` is the epoch history of this replica's log.
Result<MergeDecision> decide_merge(const std::vector<replication::Entry>& divergence,
                                   const std::vector<replication::EpochStart>& history,
                                   LastWrites& local);

}  // namespace qdrantd::shard
