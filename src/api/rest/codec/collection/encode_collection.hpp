// SPDX-License-Identifier: Apache-2.0
// Encodes the results of collection requests as JSON.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/model/report/optimization.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

void append_collection_info(JsonWriter& out, const cluster::CollectionInfo& info);
/// Appends "ok", or the error of the optimizer.
void append_optimizer_status(JsonWriter& out, const std::string& error);
/// Appends how an optimization ended: "done", or an object with the reason.
void append_optimization_outcome(JsonWriter& out, const model::Optimization& optimization);
/// Appends the schema of a payload index and the number of points that it covers.
void append_field(JsonWriter& out, const cluster::CollectionInfo::FieldInfo& field);
void append_collection_list(JsonWriter& out, const std::vector<std::string>& names);
/// Qdrant has no field for the primary, so it appears only on request.
void append_collection_cluster(JsonWriter& out, const cluster::CollectionClusterInfo& info,
                               bool with_primaries);
void append_shard_transfers(JsonWriter& out, const cluster::CollectionClusterInfo& info);
/// Appends a list that has one entry during resharding and is empty otherwise.
void append_reshardings(JsonWriter& out, const cluster::CollectionClusterInfo& info,
                        bool with_stage);
/// `keys` is nullopt for a collection without custom sharding, and is encoded as null.
void append_shard_keys(JsonWriter& out, const std::optional<std::vector<model::ShardKey>>& keys);
void append_aliases(JsonWriter& out, const std::vector<cluster::AliasInfo>& aliases);

}  // namespace qdrantd::rest
