// SPDX-License-Identifier: Apache-2.0
// Encodes a shard for GET /telemetry, which presents each shard as a single segment.
// Thread safety: the function is stateless.
#pragma once

#include <string>

#include <qdrantd/cluster/services/collection_service.hpp>

namespace qdrantd::rest {

void append_segment(std::string& out, const cluster::ShardOptimizationInfo& shard,
                    const cluster::CollectionInfo& collection);

}  // namespace qdrantd::rest
