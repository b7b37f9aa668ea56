// SPDX-License-Identifier: Apache-2.0
#include "shard/write/prepared_vectors.hpp"

#include <algorithm>
#include <numeric>
#include <span>

#include <fmt/core.h>

#include <qdrantd/model/config/vector_generations.hpp>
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

Status prepare(const model::VectorParams& params, model::VectorValue& value) {
    std::span<float> components;
    if (params.multivector) {
        if (auto* single = std::get_if<model::DenseVector>(&value)) {
            QD_TRY(check_dimension(params.size, single->size()));
            auto values = std::move(*single);
            value = model::MultiVector{params.size, std::move(values)};
        }
        auto* multi = std::get_if<model::MultiVector>(&value);
        if (multi == nullptr) return wrong_kind(value);
        QD_TRY(check_dimension(params.size, multi->dimension));
        if (multi->values.empty() || multi->values.size() % params.size != 0)
            return Error{ErrorCode::kBadInput, "multi vector must not be empty"};
        components = multi->values;
    } else {
        auto* dense = std::get_if<model::DenseVector>(&value);
        if (dense == nullptr) return wrong_kind(value);
        QD_TRY(check_dimension(params.size, dense->size()));
        components = *dense;
    }
    if (params.distance != model::Distance::kCosine) return {};
    const auto datatype = params.datatype.value_or(model::Datatype::kFloat32);
    for (; !components.empty(); components = components.subspan(params.size))
        vec::scale_for_cosine(components.first(params.size), datatype);
    return {};
}

/// Sorts the vector by index, and rejects duplicate indices.
Status prepare_sparse(model::VectorValue& value) {
    auto* sparse = std::get_if<model::SparseVector>(&value);
    if (sparse == nullptr) return wrong_kind(value);
    auto& indices = sparse->indices;
    if (indices.size() != sparse->values.size())
        return Error{ErrorCode::kBadInput, "values: must be the same length as indices"};
    if (!std::is_sorted(indices.begin(), indices.end())) {
        std::vector<std::size_t> order(indices.size());
        std::iota(order.begin(), order.end(), std::size_t{0});
        std::sort(order.begin(), order.end(),
                  [&](std::size_t a, std::size_t b) { return indices[a] < indices[b]; });
        model::SparseVector sorted;
        sorted.indices.reserve(order.size());
        sorted.values.reserve(order.size());
        for (const auto at : order) {
            sorted.indices.push_back(indices[at]);
            sorted.values.push_back(sparse->values[at]);
        }
        *sparse = std::move(sorted);
    }
    if (std::adjacent_find(sparse->indices.begin(), sparse->indices.end()) == sparse->indices.end())
        return {};
    return Error{ErrorCode::kBadInput, "indices: must be unique"};
}

}  // namespace

Error no_such_vector(std::string_view name) {
    return {ErrorCode::kBadInput, fmt::format("Not existing vector name error: {}", name)};
}

Status prepare_vectors(const model::CollectionParams& params, model::NamedVectors& vectors) {
    for (auto& vector : vectors) {
        const auto dense = params.vectors.by_name.find(vector.name);
        if (dense != params.vectors.by_name.end()) {
            QD_TRY(prepare(dense->second, vector.value));
        } else if (params.sparse_vectors.contains(vector.name)) {
            QD_TRY(prepare_sparse(vector.value));
        } else {
            return no_such_vector(vector.name);
        }
        vector.name = model::stored_name(params, vector.name);
    }
    return {};
}

}  // namespace qdrantd::shard
