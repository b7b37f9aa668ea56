// SPDX-License-Identifier: Apache-2.0
// The checks that the API front ends run on decoded shard operations. Checks that need the
// collection come later.
// How to use: see model/config_checks.hpp.
// Thread safety: free functions.
#pragma once

#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/model/config/config_checks.hpp>

namespace qdrantd::cluster {

void check(const meta::TransferKey& transfer, const model::IssueSink& issues);
void check(const CreateShardingKey& operation, const model::IssueSink& issues);
void check(const ReplicatePoints& operation, const model::IssueSink& issues);

}  // namespace qdrantd::cluster
