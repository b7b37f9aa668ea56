// SPDX-License-Identifier: Apache-2.0
// One answer from the answers of many shards, exactly what one shard with all points would give.
// Pure. Thread safety: pure functions.
#pragma once

#include <cstdint>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::collection {

/// Best first. Ties go by id (search.md §1.4): the larger one first where larger values are better.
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

/// The best `limit` after skipping `offset`. Of a point in several parts only the newest version
/// stays; one part may have it more than once, with other order values. Equal ids under different
/// shard keys are different points.
std::vector<model::ScoredPoint> merge_hits(std::vector<std::vector<model::ScoredPoint>> parts,
                                           HitOrder order, std::uint64_t offset,
                                           std::uint64_t limit);

/// The first `limit` of all pages by id, and where the next page starts.
model::ScrollPage merge_pages(std::vector<model::ScrollPage> pages, std::uint64_t limit);

/// Records in the order of `ids`, each once per shard key; ids without a record are skipped.
std::vector<model::Record> order_records(std::vector<model::Record> records,
                                         const std::vector<model::PointId>& ids);

/// The result of an operation from those of its parts: largest sequence number, least advanced
/// promise.
model::UpdateResult merge_results(const std::vector<model::UpdateResult>& parts);

}  // namespace qdrantd::collection
