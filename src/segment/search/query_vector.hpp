// SPDX-License-Identifier: Apache-2.0
// Validates query vectors against the column that they are compared with.
// Errors: kBadInput for an unknown vector name, or for the wrong kind or dimension.
#pragma once

#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::segment {

Error unknown_vector(const std::string& name);

Result<model::DenseVector> to_dense_query(const model::VectorValue& input, std::uint32_t dimension);
/// A dense vector becomes a multivector with one inner vector.
Result<model::MultiVector> to_multi_query(const model::VectorValue& input, std::uint32_t dimension);
Result<model::SparseVector> to_sparse_query(const model::VectorValue& input);

}  // namespace qdrantd::segment
