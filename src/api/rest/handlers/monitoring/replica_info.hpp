// SPDX-License-Identifier: Apache-2.0
// Where the copies of the shards of all collections are, as this peer sees it: for telemetry and
// metrics (spec cluster.md §2.3, operations.md §4.3). Collections that go away meanwhile are left
// out. Thread safety: free functions.
#pragma once

#include <map>
#include <string>

#include <qdrantd/cluster/services/collection_service.hpp>

namespace qdrantd::rest {

using ReplicasByCollection = std::map<std::string, cluster::CollectionClusterInfo>;

/// `everywhere`: with the numbers of copies on other peers, which are asked.
void fetch_all_replicas(cluster::CollectionService& collections, bool everywhere, Deadline deadline,
                       Reply<ReplicasByCollection> reply);

/// `{"id":…,"shards":[…],"shard_transfers":[…]}`, with the numbers that are known.
void append_replicas(std::string& out, const std::string& name,
                   const cluster::CollectionClusterInfo& info);

}  // namespace qdrantd::rest
