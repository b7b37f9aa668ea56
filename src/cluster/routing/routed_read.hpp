// SPDX-License-Identifier: Apache-2.0
// Routes one read among the replicas of a shard; see docs/internals/replication.md. The in-sync
// replicas are tried in rounds for a result that reflects every acknowledged write, because none of
// them can give one during a failover. Only a peer that is partitioned from the majority serves a
// stale read.
// Thread safety: responses may arrive on any thread.
// Errors: an error in the request itself is returned at once. kUnavailable if no replica is
// reachable or none proved in time that it is current; kInternal if replicas failed and the caller
// did not demand consistency.
#pragma once

#include <qdrantd/cluster/routing/replica_router.hpp>

namespace qdrantd::cluster {

/// The most reads of one shard that are redirected from the local replica to the primary at a time.
inline constexpr std::uint32_t kRedirectedReadsMax = 4;

/// Whether another replica may succeed where this error occurred.
bool is_replica_specific(const Error& error);

void route_read(std::shared_ptr<ReplicaRouter::Shared> shared, collection::SharedRequest request,
                collection::ReadOptions options, Reply<collection::ShardResponse> reply);

}  // namespace qdrantd::cluster
