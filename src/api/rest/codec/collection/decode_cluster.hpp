// SPDX-License-Identifier: Apache-2.0
// Decodes the bodies of POST /collections/{c}/cluster and of the shard key requests.
// Errors: as in json_value.hpp.
#pragma once

#include <qdrantd/cluster/services/collection_cluster.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

inline constexpr EnumName kTransferMethodNames[]{
    {"stream_records", meta::TransferMethod::kStreamRecords},
    {"snapshot", meta::TransferMethod::kSnapshot},
    {"wal_delta", meta::TransferMethod::kWalDelta},
    {"resharding_stream_records", meta::TransferMethod::kReshardingStreamRecords}};

Result<cluster::CollectionClusterOperation> decode_cluster_operation(const JsonValue& value);
Result<cluster::CreateShardingKey> decode_create_sharding_key(const JsonValue& value);
Result<cluster::DropShardingKey> decode_drop_sharding_key(const JsonValue& value);

}  // namespace qdrantd::rest
