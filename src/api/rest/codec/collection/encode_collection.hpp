// SPDX-License-Identifier: Apache-2.0
// Encodes the results of collection requests as JSON.
// Thread safety: all functions are stateless.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/services/collection_service.hpp>

namespace qdrantd::rest {

void append_collection_info(std::string& out, const cluster::CollectionInfo& info);
/// Appends the schema of a payload index and the number of points that it covers.
void append_field(std::string& out, const cluster::CollectionInfo::FieldInfo& field);
void append_collection_list(std::string& out, const std::vector<std::string>& names);
void append_collection_cluster(std::string& out, const cluster::CollectionClusterInfo& info);
void append_shard_transfers(std::string& out, const cluster::CollectionClusterInfo& info);
/// Appends a list that has one entry during resharding and is empty otherwise.
void append_reshardings(std::string& out, const cluster::CollectionClusterInfo& info,
                        bool with_stage);
void append_shard_key(std::string& out, const model::ShardKey& key);
/// `keys` is nullopt for a collection without custom sharding, and is encoded as null.
void append_shard_keys(std::string& out, const std::optional<std::vector<model::ShardKey>>& keys);
void append_aliases(std::string& out, const std::vector<cluster::AliasInfo>& aliases);

}  // namespace qdrantd::rest
