// SPDX-License-Identifier: Apache-2.0
#include "segment/search/query_vector.hpp"

#include <utility>

namespace qdrantd::segment {
namespace {

Error no_conversion(const char* kind) {
    return {ErrorCode::kBadInput,
            std::string("Conversion between ") + kind + " and regular vectors failed"};
}

Error unresolved_inference() {
    return {ErrorCode::kInternal, "an inference object reached the segment unresolved"};
}

Status check_dimension(std::size_t input, std::uint32_t dimension) {
    if (input == dimension) return {};
    return Error{ErrorCode::kBadInput,
                 "Vector dimension error: expected dim: " + std::to_string(dimension) + ", got " +
                     std::to_string(input)};
}

}  // namespace

Error unknown_vector(const std::string& name) {
    return {ErrorCode::kBadInput, "Not existing vector name error: " + name};
}

Result<model::DenseVector> to_dense_query(const model::VectorValue& input,
                                          std::uint32_t dimension) {
    if (std::holds_alternative<model::SparseVector>(input)) return no_conversion("sparse");
    if (std::holds_alternative<model::MultiVector>(input)) return no_conversion("multi");
    const auto* dense = std::get_if<model::DenseVector>(&input);
    if (dense == nullptr) return unresolved_inference();
    QD_TRY(check_dimension(dense->size(), dimension));
    return *dense;
}

Result<model::MultiVector> to_multi_query(const model::VectorValue& input,
                                          std::uint32_t dimension) {
    if (std::holds_alternative<model::SparseVector>(input)) return no_conversion("sparse");
    if (const auto* multi = std::get_if<model::MultiVector>(&input)) {
        QD_TRY(check_dimension(multi->dimension, dimension));
        return *multi;
    }
    QD_ASSIGN(auto row, to_dense_query(input, dimension));
    return model::MultiVector{dimension, std::move(row)};
}

Result<model::SparseVector> to_sparse_query(const model::VectorValue& input) {
    const auto* sparse = std::get_if<model::SparseVector>(&input);
    if (sparse != nullptr) return *sparse;
    if (std::holds_alternative<model::PendingVector>(input)) return unresolved_inference();
    return no_conversion("sparse");
}

}  // namespace qdrantd::segment
