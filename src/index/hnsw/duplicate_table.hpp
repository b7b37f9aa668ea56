// SPDX-License-Identifier: Apache-2.0
// Finds the node of a graph whose vector a new one equals, so that it becomes a twin (graph.hpp).
// Vectors count as equal where they differ by no more than what rounding does to them: a vector and
// its double, normalised, are. Thread safety: all methods. Ownership: borrows the rows.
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

    /// The node with the vector of `slot`, or else `slot`, which is the node of its vector now.
    Slot node_of(Slot slot);
    /// All nodes.
    void forget();
    [[nodiscard]] std::size_t bytes() const;

  private:
    [[nodiscard]] std::uint32_t fingerprint(const std::vector<float>& vector) const;
    [[nodiscard]] bool equals(const std::vector<float>& vector, Slot node) const;
    void grow();

    const vec::VectorStorage& rows_;
    mutable std::mutex mutex_;
    /// Open addressing; an entry is the fingerprint above the slot plus one, or 0.
    std::vector<std::uint64_t> entries_;
    std::size_t count_ = 0;
};

}  // namespace qdrantd::index::hnsw
