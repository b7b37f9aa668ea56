// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/services/operation_checks.hpp>

#include <fmt/core.h>

namespace qdrantd::cluster {

void check(const meta::TransferKey& transfer, const model::IssueSink& issues) {
    const bool other_shard = transfer.to_shard && *transfer.to_shard != transfer.shard;
    if (transfer.from != transfer.to || other_shard) return;
    issues("to_peer_id",
           fmt::format("must not match from_peer_id, both are {}", transfer.to.value));
}

void check(const CreateShardingKey& operation, const model::IssueSink& issues) {
    constexpr std::string_view kMustBePositive = "value 0 invalid, must be 1 or larger";
    if (operation.shards_number == 0U) issues("shards_number", kMustBePositive);
    if (operation.replication_factor == 0U) issues("replication_factor", kMustBePositive);
}

void check(const ReplicatePoints& operation, const model::IssueSink& issues) {
    if (operation.from == operation.to) issues("to_shard_key", "must not match from_shard_key");
}

}  // namespace qdrantd::cluster
