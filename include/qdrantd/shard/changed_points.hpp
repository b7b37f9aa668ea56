// SPDX-License-Identifier: Apache-2.0
// The points that operations of a shard touched, for who keeps something else equal to them.
// Thread safety: value.
#pragma once

#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::shard {

struct ChangedPoints {
    std::vector<model::PointId> ids;  // sorted, each once; some may be gone
    OpSeq until;                      // the last operation that was looked at
};

}  // namespace qdrantd::shard
