// SPDX-License-Identifier: Apache-2.0
// Views that score slots against one vector, using either the original or the quantized vectors.
// The search algorithms are templates over a view, so their inner loops need no dispatch.
// How to use: bind a query or a stored vector, then score() batches of slots. To hide memory
// latency, call prefetch_data(), do other work, and then call score_prefetched().
// Thread safety: none; each thread has its own view. Ownership: a view borrows everything.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/vector/disk_prefetcher.hpp>
#include <qdrantd/vector/kernel_table.hpp>
#include <qdrantd/vector/vector_codec.hpp>
#include <qdrantd/vector/vector_storage.hpp>

#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index::hnsw {

inline constexpr std::size_t kScoreBatch = 32;

/// Prefetches the start of a vector or code. A batch of these prefixes fills half of the L1 cache,
/// and the hardware prefetcher fetches the rest.
inline void prefetch_prefix(const void* memory, std::size_t bytes) {
    constexpr std::size_t kPrefixBytes = 512;
    prefetch(memory, std::min(bytes, kPrefixBytes));
}

class ExactView {
  public:
    ExactView(const vec::VectorStorage& rows, vec::VectorScorer& query)
        : rows_(rows), query_(query) {}

    void bind_query(const float* query) { query_.set_vector(query); }
    void bind_stored(Slot slot) { query_.set_stored_for_indexing(rows_.encoded(slot)); }

    void prefetch_data(Slot slot) const {
        const std::span row(rows_.encoded(slot), rows_.codec().encoded_bytes());
        prefetcher_.read_ahead(row);
        prefetch_prefix(row.data(), row.size());
    }
    void score(const Slot* slots, std::size_t count, float* out) const {
        for (std::size_t i = 0; i < count; ++i)
            prefetch_data(slots[i]);
        score_prefetched(slots, count, out);
    }
    void score_prefetched(const Slot* slots, std::size_t count, float* out) const {
        std::array<const std::byte*, kScoreBatch> pointers;
        for (std::size_t done = 0; done < count; done += kScoreBatch) {
            const std::size_t batch = std::min(kScoreBatch, count - done);
            for (std::size_t i = 0; i < batch; ++i)
                pointers[i] = rows_.encoded(slots[done + i]);
            query_.score_batch(pointers.data(), batch, out + done);
        }
    }

  private:
    const vec::VectorStorage& rows_;
    vec::VectorScorer& query_;
    const vec::DiskPrefetcher prefetcher_;
};

class QuantizedView {
  public:
    QuantizedView(const QuantizedVectors& codes, QuantizedQuery& scratch)
        : codes_(codes),
          quantizer_(codes.quantizer()),
          kernel_(quantizer_.kernel()),
          query_(scratch) {}

    void bind_query(const float* query) { quantizer_.quantize_query(query, query_); }
    /// REQUIRES: the codes have 8 bits.
    void bind_stored(Slot slot) {
        quantizer_.query_from_code(codes_.code(slot), codes_.scale(slot), query_);
    }

    void prefetch_data(Slot slot) const {
        prefetch_prefix(codes_.code(slot), quantizer_.bytes());
        prefetch(&codes_.scale(slot));
    }
    void score(const Slot* slots, std::size_t count, float* out) const {
        for (std::size_t i = 0; i < count; ++i)
            prefetch_data(slots[i]);
        score_prefetched(slots, count, out);
    }
    void score_prefetched(const Slot* slots, std::size_t count, float* out) const {
        codes_.estimate(kernel_, query_, slots, count, out);
    }

  private:
    const QuantizedVectors& codes_;
    const Quantizer& quantizer_;
    const vec::KernelTable::CodeDotMany kernel_;
    QuantizedQuery& query_;
};

/// Scores slots with an arbitrary function, for rankings that are not a distance to one vector.
class FunctionView {
  public:
    FunctionView(const vec::VectorStorage& rows, const std::function<float(Slot)>& function)
        : rows_(rows), function_(function) {}

    void prefetch_data(Slot slot) const {
        prefetch_prefix(rows_.encoded(slot), rows_.codec().encoded_bytes());
    }
    void score(const Slot* slots, std::size_t count, float* out) const {
        score_prefetched(slots, count, out);
    }
    void score_prefetched(const Slot* slots, std::size_t count, float* out) const {
        for (std::size_t i = 0; i < count; ++i)
            out[i] = function_(slots[i]);
    }

  private:
    const vec::VectorStorage& rows_;
    const std::function<float(Slot)>& function_;
};

}  // namespace qdrantd::index::hnsw
