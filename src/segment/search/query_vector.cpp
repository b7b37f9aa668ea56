// SPDX-License-Identifier: Apache-2.0
#include "segment/search/query_vector.hpp"

#include <utility>

#include <qdrantd/vector/distance.hpp>

#include "segment/search/dense_query.hpp"

namespace qdrantd::segment {
namespace {

class DenseSimilarity final : public RawSimilarity {
  public:
    DenseSimilarity(const model::DenseVector& given, const DenseColumn& field)
        : row_(given, field.rows()) {}
    [[nodiscard]] float of(Slot slot) const noexcept override { return row_.raw(slot); }

  private:
    const DenseQuery row_;
};

class SparseSimilarity final : public RawSimilarity {
  public:
    SparseSimilarity(model::SparseVector given, const SparseVectorColumn& field)
        : given_(std::move(given)), query_({given_.indices, given_.values}), field_(field) {}
    [[nodiscard]] float of(Slot slot) const noexcept override {
        float product = 0;
        query_.dot(field_.row(slot), product);
        return vec::clamp_similarity(product);
    }

  private:
    const model::SparseVector given_;
    const index::SparseQuery query_;
    const SparseVectorColumn& field_;
};

Error no_conversion(const char* kind) {
    return {ErrorCode::kBadInput,
            std::string("Conversion between ") + kind + " and regular vectors failed"};
}

Error unmade() {
    return {ErrorCode::kInternal, "a vector reached the segment that no model has made"};
}

Status check_dimension(std::size_t given, std::uint32_t dimension) {
    if (given == dimension) return {};
    return Error{ErrorCode::kBadInput,
                 "Vector dimension error: expected dim: " + std::to_string(dimension) + ", got " +
                     std::to_string(given)};
}

}  // namespace

Error unknown_vector(const std::string& name) {
    return {ErrorCode::kBadInput, "Not existing vector name error: " + name};
}

Result<model::DenseVector> to_dense_query(const model::VectorValue& given, std::uint32_t dimension) {
    if (std::holds_alternative<model::SparseVector>(given)) return no_conversion("sparse");
    if (std::holds_alternative<model::MultiVector>(given)) return no_conversion("multi");
    const auto* dense = std::get_if<model::DenseVector>(&given);
    if (dense == nullptr) return unmade();
    QD_TRY(check_dimension(dense->size(), dimension));
    return *dense;
}

Result<model::MultiVector> to_multi_query(const model::VectorValue& given, std::uint32_t dimension) {
    if (std::holds_alternative<model::SparseVector>(given)) return no_conversion("sparse");
    if (const auto* multi = std::get_if<model::MultiVector>(&given)) {
        QD_TRY(check_dimension(multi->dimension, dimension));
        return *multi;
    }
    QD_ASSIGN(auto row, to_dense_query(given, dimension));
    return model::MultiVector{dimension, std::move(row)};
}

Result<model::SparseVector> to_sparse_query(const model::VectorValue& given) {
    const auto* sparse = std::get_if<model::SparseVector>(&given);
    if (sparse != nullptr) return *sparse;
    if (std::holds_alternative<model::PendingVector>(given)) return unmade();
    return no_conversion("sparse");
}

std::unique_ptr<RawSimilarity> dense_similarity(const model::DenseVector& given,
                                                const DenseColumn& field) {
    return std::make_unique<DenseSimilarity>(given, field);
}

std::unique_ptr<RawSimilarity> sparse_similarity(model::SparseVector weighted,
                                                 const SparseVectorColumn& field) {
    return std::make_unique<SparseSimilarity>(std::move(weighted), field);
}

}  // namespace qdrantd::segment
