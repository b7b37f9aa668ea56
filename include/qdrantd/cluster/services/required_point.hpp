// SPDX-License-Identifier: Apache-2.0
// Whether the point is there that a caller's token asks for (spec operations.md §2.3). Thread
// safety: any thread; `points` must live until the reply. Errors: kUnauthenticated where there is
// none, kTokenRejected where the collection is missing; those of reads.
#pragma once

#include <qdrantd/access/caller.hpp>
#include <qdrantd/cluster/services/point_service.hpp>

namespace qdrantd::cluster {

/// REQUIRES: `caller.required` is set.
void ensure_required_point_exists(PointService& points, const access::Caller& caller, Deadline deadline,
                       Reply<void> reply);

}  // namespace qdrantd::cluster
