// SPDX-License-Identifier: Apache-2.0
// What of a branch, the operations that another copy took alone, is carried out here: each point
// for itself, by the rules of replication/merge.hpp. How to use: decide_merge() when everything
// logged is applied; all of its entries are then logged together. Thread safety: pure but for what
// `here` reads. Errors: kBadInput for an effect that cannot be read; those of `here`.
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

/// What the shard knows of its points.
class LastWrites {
  public:
    virtual ~LastWrites() = default;
    /// Nothing where the point never was there, or its removal is forgotten.
    [[nodiscard]] virtual Result<std::optional<LastWrite>> of(const model::PointId& id) = 0;
    /// Needed only to break a tie. REQUIRES: the point exists.
    [[nodiscard]] virtual Result<model::Point> point(const model::PointId& id) = 0;
};

struct MergeDecision {
    std::vector<replication::MergedEntry> entries;
    MergeOutcome outcome;
};

/// `history`: of this shard's log.
Result<MergeDecision> decide_merge(const std::vector<replication::Entry>& divergence,
                                   const std::vector<replication::EpochStart>& history,
                                   LastWrites& here);

}  // namespace qdrantd::shard
