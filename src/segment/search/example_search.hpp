// SPDX-License-Identifier: Apache-2.0
// Graph search for `best_score` recommendations and discovery over dense vectors.
//
// Both rank by the similarity to an anchor (a positive example, or the target) among the points on
// the positive side of the negative examples. The nearest neighbours of the anchors are therefore
// scored first, and they decide the query if no farther point could score higher. Otherwise the
// graph is searched by RankingScore::guide(), starting from those neighbours.
#pragma once

#include "segment/columns/dense_column.hpp"
#include "segment/query/read_context.hpp"
#include "segment/search/ranking_score.hpp"
#include "segment/search/top_k.hpp"

namespace qdrantd::segment {

/// Wraps score.guide() for the graph search, which cannot tell how expensive one score is. Once
/// `deadline` has passed, every slot gets -FLT_MAX without being scored, so the caller must check
/// the deadline before it uses the hits. The result borrows both arguments.
index::CustomScorer make_guide(const RankingScore& score, DeadlineCheck& deadline);

/// Returns the best points above the request's threshold. Returns nullopt if the
/// caller must scan: for other rankings, exact search, few points, selective filters, or too few
/// points on the positive side. `score` must be the score of request.ranking.
Result<std::optional<std::vector<Hit>>> search_by_examples(ReadContext& read,
                                                           const model::QueryRequest& request,
                                                           const DenseColumn& column,
                                                           const RankingScore& score);

}  // namespace qdrantd::segment
