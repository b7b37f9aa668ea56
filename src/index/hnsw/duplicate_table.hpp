// SPDX-License-Identifier: Apache-2.0
// Finds the graph node whose vector equals a new vector, so that the new one can be stored as a
// duplicate (graph.hpp). Vectors are equal if they differ only by rounding errors, as a vector and
// its double do after normalization.
// Thread safety: all methods are thread-safe. Ownership: borrows the vector storage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/vector/vector_storage.hpp>

namespace qdrantd::index::hnsw {

class DuplicateTable {
  public:
    explicit DuplicateTable(const vec::VectorStorage& rows) : rows_(rows) {}

    /// Returns the node with the same vector as `slot`. If there is none, registers and returns
    /// `slot`.
    Slot node_of(Slot slot);
    /// Removes all nodes.
    void clear();
    [[nodiscard]] std::size_t bytes() const;

  private:
    [[nodiscard]] std::uint32_t fingerprint(const std::vector<float>& vector) const;
    [[nodiscard]] bool equals(const std::vector<float>& vector, Slot node) const;
    void grow();

    const vec::VectorStorage& rows_;
    mutable std::mutex mutex_;
    /// Open addressing. An entry is `fingerprint << 32 | (slot + 1)`, or 0 if it is empty.
    std::vector<std::uint64_t> entries_;
    std::size_t count_ = 0;
};

}  // namespace qdrantd::index::hnsw
