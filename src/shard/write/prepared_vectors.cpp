// SPDX-License-Identifier: Apache-2.0
#include "shard/write/prepared_vectors.hpp"

#include <algorithm>
#include <numeric>
#include <span>

#include <fmt/core.h>

#include <qdrantd/vector/vector_codec.hpp>

namespace qdrantd::shard {

namespace {

Error wrong_kind(const model::VectorValue& value) {
    const bool multi = std::holds_alternative<model::MultiVector>(value);
    return {ErrorCode::kBadInput,
            fmt::format("Wrong usage of {} vectors", multi ? "multi" : "sparse")};
}

Status check_dimension(std::size_t expected, std::size_t actual) {
    if (expected == actual) return {};
    return Error{ErrorCode::kBadInput,
                 fmt::format("Vector dimension error: expected dim: {}, got {}", expected, actual)};
}

Status check_dense(const model::VectorParams& params, const model::VectorValue& value) {
    if (const auto* dense = std::get_if<model::DenseVector>(&value))
        return check_dimension(params.size, dense->size());
    const auto* multi = std::get_if<model::MultiVector>(&value);
    if (multi == nullptr || !params.multivector) return wrong_kind(value);
    QD_TRY(check_dimension(params.size, multi->dimension));
    if (multi->values.empty() || multi->values.size() % params.size != 0)
        return Error{ErrorCode::kBadInput, "multi vector must not be empty"};
    return {};
}

const model::VectorValue& sorted_by_index(const model::VectorValue& value,
                                          model::VectorValue& scratch) {
    const auto& sparse = std::get<model::SparseVector>(value);
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the write batch owns `value`.
    if (std::is_sorted(sparse.indices.begin(), sparse.indices.end())) return value;
    std::vector<std::size_t> order(sparse.indices.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::sort(order.begin(), order.end(),
              [&](std::size_t a, std::size_t b) { return sparse.indices[a] < sparse.indices[b]; });
    auto& sorted = scratch.emplace<model::SparseVector>(sparse);
    for (std::size_t i = 0; i < order.size(); ++i) {
        sorted.indices[i] = sparse.indices[order[i]];
        sorted.values[i] = sparse.values[order[i]];
    }
    return scratch;
}

Status check_sparse(const model::VectorValue& value) {
    const auto* sparse = std::get_if<model::SparseVector>(&value);
    if (sparse == nullptr) return wrong_kind(value);
    if (sparse->indices.size() != sparse->values.size())
        return Error{ErrorCode::kBadInput, "values: must be the same length as indices"};
    model::VectorValue scratch;
    const auto& indices = std::get<model::SparseVector>(sorted_by_index(value, scratch)).indices;
    if (std::adjacent_find(indices.begin(), indices.end()) == indices.end()) return {};
    return Error{ErrorCode::kBadInput, "indices: must be unique"};
}

}  // namespace

Error no_such_vector(std::string_view name) {
    return {ErrorCode::kBadInput, fmt::format("Not existing vector name error: {}", name)};
}

Status check_client_vectors(const model::CollectionParams& params,
                            const model::NamedVectors& vectors) {
    for (const auto& vector : vectors) {
        const auto dense = params.vectors.by_name.find(vector.name);
        if (dense != params.vectors.by_name.end()) {
            QD_TRY(check_dense(dense->second, vector.value));
        } else if (params.sparse_vectors.contains(vector.name)) {
            QD_TRY(check_sparse(vector.value));
        } else {
            return no_such_vector(vector.name);
        }
    }
    return {};
}

const model::VectorValue& prepare_vector(const model::CollectionParams& params,
                                         const model::NamedVector& vector,
                                         model::VectorValue& scratch) {
    const auto found = params.vectors.by_name.find(vector.name);
    if (found == params.vectors.by_name.end()) return sorted_by_index(vector.value, scratch);
    const auto& config = found->second;
    const bool is_cosine = config.distance == model::Distance::kCosine;
    const auto* dense = std::get_if<model::DenseVector>(&vector.value);
    if (dense != nullptr && config.multivector) {
        scratch = model::MultiVector{config.size, *dense};
    } else if (is_cosine) {
        scratch = vector.value;
    } else {
        return vector.value;
    }
    std::span<float> rest = config.multivector ? std::get<model::MultiVector>(scratch).values
                                               : std::get<model::DenseVector>(scratch);
    const auto datatype = config.datatype.value_or(model::Datatype::kFloat32);
    for (; is_cosine && !rest.empty(); rest = rest.subspan(config.size))
        vec::scale_for_cosine(rest.first(config.size), datatype);
    return scratch;
}

}  // namespace qdrantd::shard
