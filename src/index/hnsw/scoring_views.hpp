// SPDX-License-Identifier: Apache-2.0
// Two ways to score rows against one vector: by the rows themselves, or by their codes. The
// walks are templates over a view, so nothing is decided inside them. How to use: bind a query or a
// row, then score batches of slots; or prefetch_data() slots, do something else, and score_prefetched().
// Thread safety: none; the graph, codes and rows are shared, a view is not. Ownership: borrows
// everything.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

#include <qdrantd/base/prefetch.hpp>
#include <qdrantd/vector/kernel_table.hpp>
#include <qdrantd/vector/vector_codec.hpp>
#include <qdrantd/vector/disk_prefetcher.hpp>
#include <qdrantd/vector/vector_storage.hpp>

#include "index/quantization/quantized_vectors.hpp"

namespace qdrantd::index::hnsw {

inline constexpr std::size_t kScoreBatch = 32;

/// Fetches the start of a row or code that is read soon. A batch of them fills half of a
/// first-level cache; what lies behind the start the processor fetches by itself.
inline void prefetch_prefix(const void* memory, std::size_t bytes) {
    constexpr std::size_t kMost = 512;
    prefetch(memory, std::min(bytes, kMost));
}

class ExactView {
  public:
    ExactView(const vec::VectorStorage& rows, vec::VectorScorer& query) : rows_(rows), query_(query) {}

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
        : codes_(codes), quantizer_(codes.quantizer()), kernel_(quantizer_.kernel()), query_(scratch) {}

    void bind_query(const float* query) { quantizer_.quantize_query(query, query_); }
    /// REQUIRES: codes of 8 bits.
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

/// Scores rows by any function of their slots, for rankings that are not a distance to one vector.
class FunctionView {
  public:
    FunctionView(const vec::VectorStorage& rows, const std::function<float(Slot)>& function)
        : rows_(rows), function_(function) {}

    void prefetch_data(Slot slot) const { prefetch_prefix(rows_.encoded(slot), rows_.codec().encoded_bytes()); }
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
