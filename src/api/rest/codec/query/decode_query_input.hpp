// SPDX-License-Identifier: Apache-2.0
// Decodes the `query` field of a query stage: a vector in any form, a point id, or an object that
// names the kind of query.
// Errors: as in decode_common.hpp.
#pragma once

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

Result<model::QueryInput> decode_query_input(const JsonValue& value);
/// Accepts a vector, the id of a stored point, or an inference object.
Result<model::VectorInput> decode_vector_input(const JsonValue& value);

inline constexpr EnumName kRecommendStrategyNames[]{
    {"average_vector", model::RecommendInput::Strategy::kAverageVector},
    {"best_score", model::RecommendInput::Strategy::kBestScore},
    {"sum_scores", model::RecommendInput::Strategy::kSumScores}};

}  // namespace qdrantd::rest
