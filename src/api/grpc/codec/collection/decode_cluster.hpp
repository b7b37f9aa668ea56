// SPDX-License-Identifier: Apache-2.0
// Changes of a collection's shards (spec cluster.md §2.6). Thread safety: free functions. Errors:
// kFormat for what says nothing, kValidation as the other door.
#pragma once

#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/base/result.hpp>

#include "qdrant/collections.pb.h"

namespace qdrantd::grpc_api {

Result<cluster::CreateShardingKey> decode_create_key(const qdrant::CreateShardKey& request);
Result<cluster::DropShardingKey> decode_delete_key(const qdrant::DeleteShardKey& request);
Result<cluster::CollectionClusterOperation> decode_cluster_operation(
    const qdrant::UpdateCollectionClusterSetupRequest& request);

}  // namespace qdrantd::rpc
