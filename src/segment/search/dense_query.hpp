// SPDX-License-Identifier: Apache-2.0
// Scores stored dense vectors against one query.
// Thread safety: one thread.
// Ownership: copies the query and borrows the stored vectors.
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
        : vector_(query.begin(), query.end()), storage_(rows), query_(rows.codec()) {
        QD_ASSERT(query.size() == rows.dimension());
        query_.set_vector(vector_.data());
    }

    [[nodiscard]] const float* data() const { return vector_.data(); }
    [[nodiscard]] float raw(Slot slot) const { return query_.raw(storage_.encoded(slot)); }

  private:
    const std::vector<float> vector_;
    const vec::VectorStorage& storage_;
    vec::VectorScorer query_;
};

}  // namespace qdrantd::segment
