// SPDX-License-Identifier: Apache-2.0
// What the doors check of changes of a collection's shards once they decoded them (spec cluster.md
// §2.6); the rest needs the collection. How to use: as model/config_checks.hpp. Thread safety: free
// functions.
#pragma once

#include <qdrantd/cluster/services/collection_cluster.hpp>
#include <qdrantd/model/config/config_checks.hpp>

namespace qdrantd::cluster {

void check(const meta::TransferKey& transfer, const model::IssueSink& note);
void check(const CreateShardingKey& operation, const model::IssueSink& note);
void check(const ReplicatePoints& operation, const model::IssueSink& note);

}  // namespace qdrantd::cluster
