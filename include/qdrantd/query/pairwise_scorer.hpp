// SPDX-License-Identifier: Apache-2.0
// Computes raw similarities (larger is closer) between vectors of one name, for query stages that
// compare results with each other. Sparse vectors use the dot product and multivectors use MaxSim.
// Call add() for all vectors, then request pairs by index.
//
// Thread safety: const methods are thread-safe.
// Ownership: the scorer copies the vectors.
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

    /// Appends a vector. Errors: kInternal if its kind or dimension differs from the earlier ones,
    /// which the collection's validation should have prevented.
    Status add(const model::VectorValue& vector);
    [[nodiscard]] std::size_t size() const { return extents_.size(); }
    /// Not symmetric for multivectors: each inner vector of `from` takes its best match in `to`.
    [[nodiscard]] float similarity(std::size_t from, std::size_t to) const;
    /// The approximate number of multiplications that similarity() performs.
    [[nodiscard]] std::size_t cost(std::size_t from, std::size_t to) const;

  private:
    struct Extent {
        std::size_t first = 0;  // index of a row in values_, or into sparse_
        std::size_t count = 0;
    };
    Status add_rows(const float* values, std::size_t rows, std::size_t dimension);

    const model::Distance distance_;
    std::size_t dimension_ = 0;
    std::size_t width_ = 0;      // floats per row, including padding
    std::vector<float> values_;  // all rows
    std::vector<model::SparseVector> sparse_;
    std::vector<Extent> extents_;
};

}  // namespace qdrantd::query
