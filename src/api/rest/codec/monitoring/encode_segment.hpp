// SPDX-License-Identifier: Apache-2.0
// Encodes a shard for GET /telemetry, which presents each shard as a single segment.
#pragma once

#include <string>

#include <qdrantd/cluster/services/collection_service.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

void append_segment(JsonWriter& out, const cluster::ShardOptimizationInfo& shard,
                    const cluster::CollectionInfo& collection);

}  // namespace qdrantd::rest
