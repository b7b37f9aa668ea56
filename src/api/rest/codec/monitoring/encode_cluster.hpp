// SPDX-License-Identifier: Apache-2.0
// Encodes the status and telemetry of the cluster as JSON.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>

#include "api/rest/codec/json.hpp"
#include "api/rest/handlers/monitoring/replica_info.hpp"

namespace qdrantd::rest {

using PeersHealth = std::map<PeerId, cluster::PeerHealth>;

/// Appends the result of GET /cluster.
void append_cluster_info(JsonWriter& out, const cluster::ClusterInfo& info);

/// Appends the `cluster` section of GET /telemetry at a level from 0 to 4. `health` may be null and
/// is used from level 3 on. `keys` maps the cluster's metadata keys to their JSON values.
void append_cluster_telemetry(JsonWriter& out, const cluster::ClusterInfo& info,
                              const ReportedClusterSettings& settings, std::uint64_t level,
                              const PeersHealth* health,
                              const std::map<std::string, std::string>& keys);

/// Appends the result of GET /cluster/telemetry, with only the collections if `health` is null.
/// REQUIRES: cluster mode.
void append_distributed_telemetry(JsonWriter& out, const ReplicasByCollection& collections,
                                  const PeersHealth* health);

}  // namespace qdrantd::rest
