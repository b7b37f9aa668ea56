// SPDX-License-Identifier: Apache-2.0
// Validates query vectors against the column that they are compared with.
// Thread safety: free functions.
// Errors: kBadInput for an unknown vector name, or for the wrong kind or dimension.
#pragma once

#include <memory>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>

#include "segment/columns/dense_column.hpp"
#include "segment/columns/multi_vector_column.hpp"
#include "segment/search/idf_weights.hpp"
#include "segment/search/raw_similarity.hpp"

namespace qdrantd::segment {

Error unknown_vector(const std::string& name);

Result<model::DenseVector> to_dense_query(const model::VectorValue& input, std::uint32_t dimension);
/// A dense vector becomes a multivector with one inner vector.
Result<model::MultiVector> to_multi_query(const model::VectorValue& input, std::uint32_t dimension);
Result<model::SparseVector> to_sparse_query(const model::VectorValue& input);

std::unique_ptr<RawSimilarity> dense_similarity(const model::DenseVector& input,
                                                const DenseColumn& column);
/// The similarity is 0 for points that share no dimension with the query.
std::unique_ptr<RawSimilarity> sparse_similarity(model::SparseVector weighted,
                                                 const SparseVectorColumn& column);

}  // namespace qdrantd::segment
