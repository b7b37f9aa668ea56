// SPDX-License-Identifier: Apache-2.0
// Decides whether the scores of a query depend on corpus statistics, and for which terms.
#pragma once

#include <optional>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/query/query.hpp>

namespace qdrantd::collection {

/// The query of a TermStatisticsRequest: the text of a BM25 query, or one sparse vector
/// with the dimensions of all vectors of a query that is weighted by IDF. Absent for other queries.
std::optional<model::QueryRequest> statistics_request(const model::CollectionParams& params,
                                                      const model::QueryRequest& query);

}  // namespace qdrantd::collection
