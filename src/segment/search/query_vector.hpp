// SPDX-License-Identifier: Apache-2.0
// Vectors of a request, fitted to the name that they are compared under (spec search.md §1.3).
// Thread safety: free functions. Errors: kBadInput for an unknown name, another kind or dimension.
#pragma once

#include <memory>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>

#include "segment/search/idf_weights.hpp"
#include "segment/columns/multi_vector_column.hpp"
#include "segment/search/raw_similarity.hpp"
#include "segment/columns/dense_column.hpp"

namespace qdrantd::segment {

Error unknown_vector(const std::string& name);

Result<model::DenseVector> to_dense_query(const model::VectorValue& given, std::uint32_t dimension);
/// A dense vector is one row.
Result<model::MultiVector> to_multi_query(const model::VectorValue& given, std::uint32_t dimension);
Result<model::SparseVector> to_sparse_query(const model::VectorValue& given);

std::unique_ptr<RawSimilarity> dense_similarity(const model::DenseVector& given,
                                                const DenseColumn& field);
/// 0 for points that share no dimension.
std::unique_ptr<RawSimilarity> sparse_similarity(model::SparseVector weighted,
                                                 const SparseVectorColumn& field);

}  // namespace qdrantd::segment
