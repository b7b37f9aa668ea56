// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/average.hpp>

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::query {

namespace {

using Examples = std::vector<model::VectorValue>;

Error bad_input(std::string message) { return {ErrorCode::kBadInput, std::move(message)}; }

Error wrong_dimension(std::size_t expected, std::size_t got) {
    return bad_input(
        fmt::format("Vector dimension error: expected dim: {}, got {}", expected, got));
}

template <typename T>
bool any_is(const Examples& examples) {
    return std::any_of(examples.begin(), examples.end(),
                       [](const auto& value) { return std::holds_alternative<T>(value); });
}

/// Returns an empty vector if there are no examples.
Result<model::DenseVector> mean_of_dense(const Examples& examples, std::size_t dimension) {
    model::DenseVector mean;
    for (const auto& example : examples) {
        const auto& values = std::get<model::DenseVector>(example);
        if (values.size() != dimension) return wrong_dimension(dimension, values.size());
        mean.resize(dimension);
        for (std::size_t i = 0; i < dimension; ++i)
            mean[i] += values[i];
    }
    for (auto& value : mean)
        value /= static_cast<float>(examples.size());
    return mean;
}

std::map<std::uint32_t, float> mean_of_sparse(const Examples& examples) {
    std::map<std::uint32_t, float> mean;
    for (const auto& example : examples) {
        const auto& sparse = std::get<model::SparseVector>(example);
        for (std::size_t i = 0; i < sparse.indices.size(); ++i)
            mean[sparse.indices[i]] += sparse.values[i];
    }
    for (auto& [index, value] : mean)
        value /= static_cast<float>(examples.size());
    return mean;
}

model::SparseVector sparse_target(const Examples& positive, const Examples& negative) {
    auto target = mean_of_sparse(positive);
    if (!negative.empty()) {
        for (auto& [index, value] : target)
            value += value;
        for (const auto& [index, value] : mean_of_sparse(negative))
            target[index] -= value;
    }
    model::SparseVector sparse;
    for (const auto& [index, value] : target) {
        sparse.indices.push_back(index);
        sparse.values.push_back(value);
    }
    return sparse;
}

/// A dense vector counts as a multivector with one inner vector.
Status join_rows(const Examples& examples, float sign, model::MultiVector& target) {
    for (const auto& example : examples) {
        const auto* dense = std::get_if<model::DenseVector>(&example);
        const auto* multi = std::get_if<model::MultiVector>(&example);
        const auto& values = dense != nullptr ? *dense : multi->values;
        const auto dimension =
            dense != nullptr ? static_cast<std::uint32_t>(dense->size()) : multi->dimension;
        if (target.values.empty()) target.dimension = dimension;
        if (dimension != target.dimension) return wrong_dimension(target.dimension, dimension);
        for (const float value : values)
            target.values.push_back(sign * value);
    }
    return {};
}

}  // namespace

Result<model::VectorValue> average_target(const Examples& positive, const Examples& negative) {
    QD_ASSERT(!positive.empty());
    const bool sparse =
        any_is<model::SparseVector>(positive) || any_is<model::SparseVector>(negative);
    const bool dense = any_is<model::DenseVector>(positive) || any_is<model::DenseVector>(negative);
    const bool multi = any_is<model::MultiVector>(positive) || any_is<model::MultiVector>(negative);
    if (sparse && (dense || multi))
        return bad_input("Conversion between sparse and regular vectors failed");
    if (sparse) return model::VectorValue(sparse_target(positive, negative));
    if (multi) {
        model::MultiVector target;
        QD_TRY(join_rows(positive, 1, target));
        QD_TRY(join_rows(negative, -1, target));
        return model::VectorValue(std::move(target));
    }
    const auto dimension = std::get<model::DenseVector>(positive.front()).size();
    QD_ASSIGN(auto target, mean_of_dense(positive, dimension));
    QD_ASSIGN(const auto negative_mean, mean_of_dense(negative, dimension));
    for (std::size_t i = 0; i < negative_mean.size(); ++i)
        target[i] = target[i] + target[i] - negative_mean[i];
    return model::VectorValue(std::move(target));
}

}  // namespace qdrantd::query
