// SPDX-License-Identifier: Apache-2.0
// Checks that the point which a caller's token requires (the `value_exists` claim) exists.
// Thread safety: any thread. `points` must live until the reply.
// Errors: kUnauthenticated if no such point exists; kTokenRejected if the collection does not
// exist; those of reads.
#pragma once

#include <qdrantd/access/caller.hpp>
#include <qdrantd/cluster/services/point_service.hpp>

namespace qdrantd::cluster {

/// REQUIRES: `caller.required` is set.
void ensure_required_point_exists(PointService& points, const access::Caller& caller,
                                  Deadline deadline, Reply<void> reply);

}  // namespace qdrantd::cluster
