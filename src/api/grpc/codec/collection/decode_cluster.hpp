// SPDX-License-Identifier: Apache-2.0
// Decodes operations on the shards of a collection.
// Errors: kFormat for a missing operation or shard key, and kValidation as in the REST API.
#pragma once

#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>

#include "qdrant/collections.pb.h"

namespace qdrantd::grpc_api {

Result<cluster::CreateShardingKey> decode_create_key(const qdrant::CreateShardKey& request);
Result<cluster::DropShardingKey> decode_delete_key(const qdrant::DeleteShardKey& request);
Result<cluster::CollectionClusterOperation> decode_cluster_operation(
    const qdrant::UpdateCollectionClusterSetupRequest& request);

}  // namespace qdrantd::grpc_api
