// SPDX-License-Identifier: Apache-2.0
// Collects this peer's view of the replicas of all collections, for telemetry and metrics.
// Collections that are deleted during the call are omitted.
#pragma once

#include <map>
#include <string>

#include <qdrantd/cluster/services/collection_service.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

using ReplicasByCollection = std::map<std::string, cluster::CollectionClusterInfo>;

/// With `from_all_peers`, also requests the statistics of the replicas on other peers.
void fetch_all_replicas(cluster::CollectionService& collections, bool from_all_peers,
                        Deadline deadline, Reply<ReplicasByCollection> reply);

/// Appends `{"id":…,"shards":[…],"shard_transfers":[…]}`, with the statistics that are available.
void append_replicas(JsonWriter& out, const std::string& name,
                     const cluster::CollectionClusterInfo& info);

}  // namespace qdrantd::rest
