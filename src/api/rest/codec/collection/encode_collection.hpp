// SPDX-License-Identifier: Apache-2.0
// Results of collection calls as JSON text (spec data.md §2.1, §2.6). Thread safety: free
// functions.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/services/collection_service.hpp>

namespace qdrantd::rest {

void append_collection_info(std::string& out, const cluster::CollectionInfo& info);
/// With how many points its index has.
void append_field(std::string& out, const cluster::CollectionInfo::FieldInfo& field);
void append_collection_list(std::string& out, const std::vector<std::string>& names);
void append_collection_cluster(std::string& out, const cluster::CollectionClusterInfo& info);
void append_shard_transfers(std::string& out, const cluster::CollectionClusterInfo& info);
/// A list of one, while the number of shards changes.
void append_reshardings(std::string& out, const cluster::CollectionClusterInfo& info,
                        bool with_stage);
void append_shard_key(std::string& out, const model::ShardKey& key);
/// Null for a collection without custom sharding.
void append_shard_keys(std::string& out, const std::optional<std::vector<model::ShardKey>>& keys);
void append_aliases(std::string& out, const std::vector<cluster::AliasInfo>& aliases);

}  // namespace qdrantd::rest
