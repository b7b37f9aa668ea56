// SPDX-License-Identifier: Apache-2.0
// Two ways to score rows against one vector: by the rows themselves, or by their codes. The
// walks are templates over a view, so nothing is decided inside them. How to use: bind a query or a
// row, then score batches of slots; or fetch() slots, do something else, and score_fetched().
// Thread safety: none; the graph, codes and rows are shared, a view is not. Ownership: borrows
// everything.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

#include <qdrantd/common/prefetch.hpp>
#include <qdrantd/vector/kernel_table.hpp>
#include <qdrantd/vector/row_codec.hpp>
#include <qdrantd/vector/row_reads.hpp>
#include <qdrantd/vector/vector_rows.hpp>

#include "index/hnsw/coded_rows.hpp"

namespace qdrantd::index::hnsw {

inline constexpr std::size_t kScoreBatch = 32;

/// Fetches the start of a row or code that is read soon. A batch of them fills half of a
/// first-level cache; what lies behind the start the processor fetches by itself.
inline void fetch_ahead(const void* memory, std::size_t bytes) {
    constexpr std::size_t kMost = 512;
    prefetch(memory, std::min(bytes, kMost));
}

class RowView {
  public:
    RowView(const vec::VectorRows& rows, vec::RowQuery& query) : rows_(rows), query_(query) {}

    void bind_query(const float* query) { query_.set_vector(query); }
    void bind_row(Slot slot) { query_.set_linked_row(rows_.encoded(slot)); }

    void fetch(Slot slot) const {
        const std::span row(rows_.encoded(slot), rows_.codec().row_bytes());
        reads_.ask_for(row);
        fetch_ahead(row.data(), row.size());
    }
    void score(const Slot* slots, std::size_t count, float* out) const {
        for (std::size_t i = 0; i < count; ++i)
            fetch(slots[i]);
        score_fetched(slots, count, out);
    }
    void score_fetched(const Slot* slots, std::size_t count, float* out) const {
        std::array<const std::byte*, kScoreBatch> pointers;
        for (std::size_t done = 0; done < count; done += kScoreBatch) {
            const std::size_t batch = std::min(kScoreBatch, count - done);
            for (std::size_t i = 0; i < batch; ++i)
                pointers[i] = rows_.encoded(slots[done + i]);
            query_.raw_many(pointers.data(), batch, out + done);
        }
    }

  private:
    const vec::VectorRows& rows_;
    vec::RowQuery& query_;
    const vec::RowReads reads_;
};

class CodeView {
  public:
    CodeView(const CodedRows& codes, QueryCode& scratch)
        : codes_(codes), coder_(codes.coder()), kernel_(coder_.kernel()), query_(scratch) {}

    void bind_query(const float* query) { coder_.encode_query(query, query_); }
    /// REQUIRES: codes of 8 bits.
    void bind_row(Slot slot) {
        coder_.query_from_code(codes_.code(slot), codes_.scale(slot), query_);
    }

    void fetch(Slot slot) const {
        fetch_ahead(codes_.code(slot), coder_.bytes());
        prefetch(&codes_.scale(slot));
    }
    void score(const Slot* slots, std::size_t count, float* out) const {
        for (std::size_t i = 0; i < count; ++i)
            fetch(slots[i]);
        score_fetched(slots, count, out);
    }
    void score_fetched(const Slot* slots, std::size_t count, float* out) const {
        codes_.estimate(kernel_, query_, slots, count, out);
    }

  private:
    const CodedRows& codes_;
    const RowCoder& coder_;
    const vec::KernelTable::CodeDotMany kernel_;
    QueryCode& query_;
};

/// Scores rows by any function of their slots, for rankings that are not a distance to one vector.
class FunctionView {
  public:
    FunctionView(const vec::VectorRows& rows, const std::function<float(Slot)>& function)
        : rows_(rows), function_(function) {}

    void fetch(Slot slot) const { fetch_ahead(rows_.encoded(slot), rows_.codec().row_bytes()); }
    void score(const Slot* slots, std::size_t count, float* out) const {
        score_fetched(slots, count, out);
    }
    void score_fetched(const Slot* slots, std::size_t count, float* out) const {
        for (std::size_t i = 0; i < count; ++i)
            out[i] = function_(slots[i]);
    }

  private:
    const vec::VectorRows& rows_;
    const std::function<float(Slot)>& function_;
};

}  // namespace qdrantd::index::hnsw
