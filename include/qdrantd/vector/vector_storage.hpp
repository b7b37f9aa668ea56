// SPDX-License-Identifier: Apache-2.0
// The rows of one dense vector field, addressed by slot: append-only, in chunks that never move, so
// readers need no lock. A row is as its codec stores it (row_codec.hpp); of float32 it is
// `stride()` floats: the vector, then zeros up to a multiple of 64 bytes, so kernels need no tail
// code. How to use: one writer calls reserve(slot) then write()s the vector, or fills
// mutable_row(slot) where rows are floats; it publishes the slot to readers by its own means. Or
// rows are only listed: they lie anywhere, as place() says.
// Thread safety: one writer; any number of readers of rows published to them. Ownership: chunks
// belong to the ChunkSource (anonymous huge pages by default, mapped files for vectors on disk).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/vector/page_arena.hpp>
#include <qdrantd/vector/vector_codec.hpp>

namespace qdrantd::vec {

/// Hands out the memory of chunk 0, 1, 2, …; each stays valid and in place as long as the source
/// lives.
class ChunkSource {
  public:
    virtual ~ChunkSource() = default;
    /// `size` bytes, 64-byte aligned, zero-filled if new. Errors: kIo, kInsufficientStorage.
    virtual Result<std::span<std::byte>> chunk(std::size_t index, std::size_t size) = 0;
};

/// Anonymous memory, with 2 MiB pages once a field has outgrown its first chunks (page_arena.hpp).
std::unique_ptr<ChunkSource> make_anonymous_chunks();

class VectorStorage {
  public:
    static constexpr std::size_t kMaxChunks = 65536;

    /// Rows per chunk: the power of two that makes a chunk about 4 MiB, at least 64. A function of
    /// the size of a row only (it is part of the disk format).
    static std::size_t vectors_per_chunk(const VectorCodec& codec);

    VectorStorage(VectorCodec codec, std::unique_ptr<ChunkSource> source);
    /// For rows that lie elsewhere.
    explicit VectorStorage(VectorCodec codec);
    /// Rows of floats. REQUIRES: dimension > 0.
    VectorStorage(std::uint32_t dimension, std::unique_ptr<ChunkSource> source);
    ~VectorStorage();
    VectorStorage(const VectorStorage&) = delete;
    VectorStorage& operator=(const VectorStorage&) = delete;

    [[nodiscard]] const VectorCodec& codec() const { return codec_; }
    [[nodiscard]] std::uint32_t dimension() const { return codec_.dimension(); }
    /// Floats from one row to the next. REQUIRES: rows of floats, as all that hands out floats.
    [[nodiscard]] std::size_t stride() const { return codec_.encoded_bytes() / sizeof(float); }
    /// Makes sure that the chunk of `slot` is there.
    Status reserve(Slot slot);
    /// Has the chunk of `slot` read from `memory`, of its full size, from now on: rows that are
    /// there already, before reserve(), or the same ones elsewhere, beside readers. What held them
    /// before must stay readable as long as the rows live. One caller for each chunk at a time.
    void set_chunk(Slot slot, std::span<const std::byte> memory);
    /// Memory for the chunk of `slot` from its source, for set_chunk(). Errors: as reserve().
    Result<std::span<std::byte>> new_chunk(Slot slot);
    [[nodiscard]] std::size_t chunk_bytes() const { return (std::size_t{mask_} + 1) * entry_bytes_; }
    /// REQUIRES: reserve(slot) succeeded; the caller is the writer.
    void write(Slot slot, const float* vector) {
        codec_.encode(vector, const_cast<std::byte*>(encoded(slot)));
    }
    /// Has `slot` read from `row`, which must stay there as long as these rows live. REQUIRES: rows
    /// that lie elsewhere; reserve(slot) succeeded; the caller is the writer.
    void place(Slot slot, const std::byte* row) {
        *reinterpret_cast<const std::byte**>(entry(slot)) = row;
    }
    /// The row as its codec reads it.
    [[nodiscard]] const std::byte* encoded(Slot slot) const noexcept {
        const std::byte* found = entry(slot);
        return indirect_ ? *reinterpret_cast<const std::byte* const*>(found) : found;
    }
    [[nodiscard]] float* mutable_row(Slot slot) noexcept { return const_cast<float*>(row(slot)); }
    [[nodiscard]] const float* row(Slot slot) const noexcept {
        return reinterpret_cast<const float*>(encoded(slot));
    }
    /// Memory of the chunks in use.
    [[nodiscard]] std::size_t bytes() const;
    [[nodiscard]] std::size_t chunk_count() const {
        return chunk_count_.load(std::memory_order_relaxed);
    }
    /// Whether reserve(slot) has succeeded for this slot or one of its chunk.
    [[nodiscard]] bool has_chunk(Slot slot) const noexcept {
        return (slot >> shift_) < kMaxChunks &&
               chunks_[slot >> shift_].load(std::memory_order_acquire) != nullptr;
    }

  private:
    VectorStorage(VectorCodec codec, std::unique_ptr<ChunkSource> source, bool indirect);
    [[nodiscard]] std::byte* entry(Slot slot) const noexcept {
        return chunks_[slot >> shift_].load(std::memory_order_acquire) + (slot & mask_) * entry_bytes_;
    }

    const VectorCodec codec_;
    const bool indirect_;       // chunks hold the addresses of rows
    const std::size_t entry_bytes_;  // bytes from one row, or address, to the next
    const std::uint32_t shift_;
    const std::uint32_t mask_;
    const std::unique_ptr<ChunkSource> source_;
    std::atomic<std::size_t> chunk_count_{0};
    PageArena table_memory_;  // of chunks_: untouched entries cost nothing
    std::atomic<std::byte*>* chunks_ = nullptr;
};

}  // namespace qdrantd::vec
