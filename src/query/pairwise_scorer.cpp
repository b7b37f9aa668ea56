// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/pairwise_scorer.hpp>

#include <algorithm>
#include <span>

#include <qdrantd/model/validate.hpp>
#include <qdrantd/vector/distance.hpp>
#include <qdrantd/vector/kernel_table.hpp>

namespace qdrantd::query {

namespace {

constexpr std::size_t kRowStep = 16;  // the kernels need a multiple of this many floats

Error incompatible_vectors() {
    return {ErrorCode::kInternal, "vectors of one name differ in kind or dimension"};
}

float sparse_dot(const model::SparseVector& a, const model::SparseVector& b) {
    float sum = 0;
    for (std::size_t i = 0, j = 0; i < a.indices.size() && j < b.indices.size();) {
        if (a.indices[i] < b.indices[j]) {
            ++i;
        } else if (b.indices[j] < a.indices[i]) {
            ++j;
        } else {
            sum += a.values[i++] * b.values[j++];
        }
    }
    return vec::clamp_similarity(sum);
}

}  // namespace

Status PairwiseScorer::add(const model::VectorValue& vector) {
    if (const auto* dense = std::get_if<model::DenseVector>(&vector))
        return add_rows(dense->data(), 1, dense->size());
    if (const auto* multi = std::get_if<model::MultiVector>(&vector)) {
        if (multi->dimension == 0) return incompatible_vectors();
        return add_rows(multi->values.data(), multi->values.size() / multi->dimension,
                        multi->dimension);
    }
    const auto* sparse = std::get_if<model::SparseVector>(&vector);
    if (sparse == nullptr || dimension_ != 0) return incompatible_vectors();
    extents_.push_back({sparse_.size(), 1});
    sparse_.push_back(*sparse);
    return {};
}

Status PairwiseScorer::add_rows(const float* values, std::size_t rows, std::size_t dimension) {
    if (dimension == 0 || !sparse_.empty() || (dimension_ != 0 && dimension_ != dimension))
        return incompatible_vectors();
    dimension_ = dimension;
    width_ = (dimension + kRowStep - 1) / kRowStep * kRowStep;
    extents_.push_back({values_.size() / width_, rows});
    for (std::size_t row = 0; row < rows; ++row) {
        const auto begin = values_.size();
        values_.insert(values_.end(), values + row * dimension, values + (row + 1) * dimension);
        values_.resize(begin + width_);
        if (distance_ == model::Distance::kCosine)
            model::normalize(std::span(values_).subspan(begin, dimension));
    }
    return {};
}

std::size_t PairwiseScorer::cost(std::size_t from, std::size_t to) const {
    const auto& left = extents_[from];
    const auto& right = extents_[to];
    if (sparse_.empty()) return left.count * right.count * width_;
    return sparse_[left.first].indices.size() + sparse_[right.first].indices.size();
}

float PairwiseScorer::similarity(std::size_t from, std::size_t to) const {
    const auto& left = extents_[from];
    const auto& right = extents_[to];
    if (!sparse_.empty()) return sparse_dot(sparse_[left.first], sparse_[right.first]);
    const auto compare = vec::kernels().similarity(distance_);
    const auto* rows = values_.data();
    if (left.count == 1 && right.count == 1)
        return compare(rows + left.first * width_, rows + right.first * width_, width_);
    float sum = 0;
    for (std::size_t i = 0; i < left.count; ++i) {
        float best = -FLT_MAX;
        for (std::size_t j = 0; j < right.count; ++j) {
            best = std::max(best, compare(rows + (left.first + i) * width_,
                                          rows + (right.first + j) * width_, width_));
        }
        sum += best;
    }
    return vec::clamp_similarity(sum);
}

}  // namespace qdrantd::query
