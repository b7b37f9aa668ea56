// SPDX-License-Identifier: Apache-2.0
// The points that a range of operations changed, for callers that mirror a shard elsewhere.
#pragma once

#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::shard {

struct ChangedPoints {
    std::vector<model::PointId> ids;  // sorted and unique; may include deleted points
    OpSeq until;                      // the last operation included
};

}  // namespace qdrantd::shard
