// SPDX-License-Identifier: Apache-2.0
// Encodes the cluster health report as JSON (docs/operations/monitoring.md).
#pragma once

#include <string>

#include <qdrantd/cluster/services/cluster_health.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

/// Appends the result of GET /cluster/health.
void append_health(JsonWriter& out, const cluster::ClusterHealth& health);

}  // namespace qdrantd::rest
