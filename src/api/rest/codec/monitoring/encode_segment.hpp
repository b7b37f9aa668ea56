// SPDX-License-Identifier: Apache-2.0
// A shard as GET /telemetry tells of its segments: it has one. Thread safety: free function.
#pragma once

#include <string>

#include <qdrantd/cluster/services/collection_service.hpp>

namespace qdrantd::rest {

void append_segment(std::string& out, const cluster::ShardOptimizationInfo& shard,
                    const cluster::CollectionInfo& collection);

}  // namespace qdrantd::rest
