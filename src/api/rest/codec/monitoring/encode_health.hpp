// SPDX-License-Identifier: Apache-2.0
// Encodes the cluster health report as JSON (docs/operations/monitoring.md).
// Thread safety: the function is stateless.
#pragma once

#include <string>

#include <qdrantd/cluster/services/cluster_health.hpp>

namespace qdrantd::rest {

/// Appends the result of GET /cluster/health.
void append_health(std::string& out, const cluster::ClusterHealth& health);

}  // namespace qdrantd::rest
