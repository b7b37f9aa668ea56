// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/services/operation_checks.hpp>

#include <fmt/core.h>

namespace qdrantd::cluster {

void check(const meta::TransferKey& transfer, const model::IssueSink& note) {
    const bool elsewhere = transfer.to_shard && *transfer.to_shard != transfer.shard;
    if (transfer.from != transfer.to || elsewhere) return;
    note("to_peer_id", fmt::format("must not match from_peer_id, both are {}", transfer.to.value));
}

void check(const CreateShardingKey& operation, const model::IssueSink& note) {
    constexpr std::string_view kNone = "value 0 invalid, must be 1 or larger";
    if (operation.shards_number == 0U) note("shards_number", kNone);
    if (operation.replication_factor == 0U) note("replication_factor", kNone);
}

void check(const ReplicatePoints& operation, const model::IssueSink& note) {
    if (operation.from == operation.to) note("to_shard_key", "must not match from_shard_key");
}

}  // namespace qdrantd::cluster
