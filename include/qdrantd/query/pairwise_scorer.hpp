// SPDX-License-Identifier: Apache-2.0
// Raw similarities among vectors of one name, for stages that compare results with each other (spec
// search.md §1.4, §4): larger is closer; of sparse vectors the dot product, of multivectors the sum
// of each row's best match. How to use: add() all, then ask for pairs by their places.
// Thread safety: const methods. Ownership: keeps copies.
#pragma once

#include <cstddef>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::query {

class PairwiseScorer {
  public:
    explicit PairwiseScorer(model::Distance distance) : distance_(distance) {}

    /// At the next place, from 0 on. Errors: kInternal for a vector of another kind or dimension
    /// than those before, which the collection has refused.
    Status add(const model::VectorValue& vector);
    [[nodiscard]] std::size_t size() const { return extents_.size(); }
    /// Of `from` to `to`: of multivectors each row of `from` finds its best match.
    [[nodiscard]] float similarity(std::size_t from, std::size_t to) const;
    /// About how many multiplications that similarity takes.
    [[nodiscard]] std::size_t cost(std::size_t from, std::size_t to) const;

  private:
    struct Extent {
        std::size_t first = 0;  // row, or element of sparse_
        std::size_t count = 0;
    };
    Status add_rows(const float* values, std::size_t rows, std::size_t dimension);

    const model::Distance distance_;
    std::size_t dimension_ = 0;
    std::size_t width_ = 0;      // of a row with its padding
    std::vector<float> values_;  // of all rows
    std::vector<model::SparseVector> sparse_;
    std::vector<Extent> extents_;
};

}  // namespace qdrantd::query
