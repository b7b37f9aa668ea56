// SPDX-License-Identifier: Apache-2.0
// Decodes the bodies of POST /collections/{c}/cluster and of the shard key requests.
// Thread safety: all functions are stateless.
// Errors: as in json_value.hpp.
#pragma once

#include <qdrantd/cluster/services/collection_cluster.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<cluster::CollectionClusterOperation> decode_cluster_operation(const JsonValue& value);
Result<cluster::CreateShardingKey> decode_create_sharding_key(const JsonValue& value);
Result<cluster::DropShardingKey> decode_drop_sharding_key(const JsonValue& value);

}  // namespace qdrantd::rest
