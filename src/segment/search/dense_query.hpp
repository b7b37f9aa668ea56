// SPDX-License-Identifier: Apache-2.0
// A query vector and the scoring of rows against it. Thread safety: one thread. Ownership: owns a
// copy of the vector, borrows the rows.
#pragma once

#include <span>
#include <vector>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/vector/vector_codec.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::segment {

class DenseQuery {
  public:
    /// REQUIRES: `query` has the dimension of `rows`.
    DenseQuery(std::span<const float> query, const vec::VectorStorage& rows)
        : vector_(query.begin(), query.end()), rows_(rows), query_(rows.codec()) {
        QD_ASSERT(query.size() == rows.dimension());
        query_.set_vector(vector_.data());
    }

    [[nodiscard]] const float* data() const { return vector_.data(); }
    [[nodiscard]] float raw(Slot slot) const { return query_.raw(rows_.encoded(slot)); }

  private:
    const std::vector<float> vector_;
    const vec::VectorStorage& rows_;
    vec::VectorScorer query_;
};

}  // namespace qdrantd::segment
