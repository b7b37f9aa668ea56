// SPDX-License-Identifier: Apache-2.0
// Merges the responses of several shards into the response that a single shard with all the points
// would give.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/shard/shard_info.hpp>

namespace qdrantd::collection {

/// The order of hits, best first. Ties are broken by id, in the same direction as the values.
struct HitOrder {
    enum class By : std::uint8_t {
        kScoreDescending,
        kScoreAscending,  // Euclid and Manhattan distances
        kId,              // no query
        kValueAscending,  // ScoredPoint::order_value
        kValueDescending,
        kSample,  // model::sample_hash() with the seed
    };
    By by = By::kScoreDescending;
    std::uint64_t seed = 0;
};
/// REQUIRES: the request is valid for the collection.
HitOrder hit_order(const model::CollectionParams& params, const model::QueryRequest& request);

/// Returns the best `limit` hits after skipping `offset`. If a point occurs in several parts, only
/// its newest version is kept. One part may contain a point several times, with different order
/// values. Equal ids under different shard keys are different points.
std::vector<model::ScoredPoint> merge_hits(std::vector<std::vector<model::ScoredPoint>> parts,
                                           HitOrder order, std::uint64_t offset,
                                           std::uint64_t limit);

/// Returns the first `limit` points of all pages by id, and the offset of the next page.
model::ScrollPage merge_pages(std::vector<model::ScrollPage> pages, std::uint64_t limit);

/// Returns the first `limit` points by value and then by id, in reverse if `descending` is set. A
/// point occurs once for each of its values. There is no next offset: a client continues from the
/// last value.
model::ScrollPage merge_ordered_pages(std::vector<model::ScrollPage> pages, bool descending,
                                      std::uint64_t limit);

/// Returns the request to send to each of `shards` shards. A value that is rare in one shard may be
/// frequent overall, so the limit is raised, and an exact facet requests all values.
model::FacetRequest shard_facet_request(model::FacetRequest request, std::size_t shards);

/// Returns the `limit` values with the highest total counts, ordered by count and then by value.
std::vector<model::FacetHit> merge_facets(std::vector<std::vector<model::FacetHit>> parts,
                                          std::uint64_t limit);

/// Adds the info of shard `id` to the info of its collection.
void add_shard_info(shard::ShardInfo& sum, ShardId id, const shard::ShardInfo& part);

/// Returns the records in the order of `ids`, each once per shard key. Ids without a record are
/// skipped.
std::vector<model::Record> order_records(std::vector<model::Record> records,
                                         const std::vector<model::PointId>& ids);

/// Combines the results of an operation's parts: the highest sequence number and the least advanced
/// status.
model::UpdateResult merge_results(const std::vector<model::UpdateResult>& parts);

}  // namespace qdrantd::collection
