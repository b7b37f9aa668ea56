// SPDX-License-Identifier: Apache-2.0
// How the cluster is, as JSON (docs/cluster.md, health). Thread safety: free
// functions.
#pragma once

#include <string>

#include <qdrantd/cluster/services/cluster_health.hpp>

namespace qdrantd::rest {

/// The result of GET /cluster/health.
void append_health(std::string& out, const cluster::ClusterHealth& health);

}  // namespace qdrantd::rest
