// SPDX-License-Identifier: Apache-2.0
// What the cluster tells of itself, as JSON (spec cluster.md §2.2-2.3, operations.md §4.3). Thread
// safety: free functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>

#include "api/rest/handlers/monitoring/replica_info.hpp"

namespace qdrantd::rest {

using PeersHealth = std::map<PeerId, cluster::PeerHealth>;

/// The result of GET /cluster.
void append_cluster_info(std::string& out, const cluster::ClusterInfo& info);

/// `cluster` of GET /telemetry at a level from 0 to 4; `health` may be null, and is read at 3.
/// `keys`: of the metadata, with their JSON.
void append_cluster_telemetry(std::string& out, const cluster::ClusterInfo& info,
                              const ReportedClusterSettings& settings, std::uint64_t level,
                              const PeersHealth* health,
                              const std::map<std::string, std::string>& keys);

/// The result of GET /cluster/telemetry, of collections alone where `health` is null. REQUIRES:
/// cluster mode.
void append_distributed_telemetry(std::string& out, const ReplicasByCollection& collections,
                                  const PeersHealth* health);

}  // namespace qdrantd::rest
