// SPDX-License-Identifier: Apache-2.0
// Sends one stage of a query to the shards of a collection and merges their hits. A query that
// is scored by IDF or BM25 over several shards first collects their term statistics.
// How to use: query_targets(), then fan_out_query().
// Thread safety: free functions; the reply comes on any thread.
// Errors: the first error of any shard; a response is never partial.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/collection/collection.hpp>

namespace qdrantd::collection {

/// One shard that a query covers.
struct QueryTarget {
    std::shared_ptr<ShardClient> shard;
    std::optional<model::ShardKey> key;
    /// Conditions that this shard applies in addition to the filter of the request.
    std::vector<model::Condition> must, must_not;
    /// False if the scope of the query leaves no point in this shard, which still counts
    /// towards the term statistics.
    bool searched = true;
};

/// Returns the shards of the keys that `selector` names, each with its part of `scope`.
Result<std::vector<QueryTarget>> query_targets(
    const ShardMap& shard_map, const std::map<ShardId, std::shared_ptr<ShardClient>>& shards,
    const model::ShardKeySelector& selector, const PointScope& scope);

/// Shards return payloads and vectors with their hits: read later, they might belong to a newer
/// version of the point than the score does.
void fan_out_query(const model::CollectionParams& params, std::vector<QueryTarget> targets,
                   model::QueryRequest request, ReadOptions options,
                   Reply<std::vector<model::ScoredPoint>> reply);

}  // namespace qdrantd::collection
