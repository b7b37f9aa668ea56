// SPDX-License-Identifier: Apache-2.0
// Wraps hnswlib (Malkov, Debian's package) for hnsw_bench, so that only hnswlib is compiled with
// -O3 -march=native. Thread safety: insert() may be called concurrently.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace qdrantd::bench {

class HnswlibBaseline {
  public:
    HnswlibBaseline(std::size_t dimension, std::size_t capacity, std::size_t m,
                    std::size_t ef_construct);
    ~HnswlibBaseline();
    void insert(const float* row, std::uint32_t label);
    void set_ef(std::size_t ef);
    /// Returns the closest labels in no particular order.
    void search(const float* query, std::size_t k, std::vector<std::uint32_t>& out);

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::bench
