// SPDX-License-Identifier: Apache-2.0
// Stores the dense vectors of one vector name by slot. The storage is append-only and its chunks
// never move, so readers need no lock. Each row is in the codec's format (vector_codec.hpp). A
// float32 row has `stride()` floats: the vector, zero-padded to a multiple of 64 bytes, so that
// kernels need no remainder loop.
//
// The writer calls reserve(slot), then write() or, for float32, fills mutable_row(slot). It
// publishes the slot to readers by its own means. An indirect storage holds only pointers to
// vectors that are stored elsewhere; see place().
//
// Thread safety: one writer, and any number of readers of published slots.
// Ownership: chunks belong to the ChunkSource (anonymous huge pages by default, mapped files for
// on-disk vectors).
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

/// Provides the memory of chunks 0, 1, 2 and so on. A chunk stays valid and in place for the
/// lifetime of the source.
class ChunkSource {
  public:
    virtual ~ChunkSource() = default;
    /// Returns `size` bytes, 64-byte aligned and zero-filled if new.
    /// Errors: kIo, kInsufficientStorage.
    virtual Result<std::span<std::byte>> chunk(std::size_t index, std::size_t size) = 0;
};

/// Anonymous memory, which switches to 2 MiB pages as the storage grows (page_arena.hpp).
std::unique_ptr<ChunkSource> make_anonymous_chunks();

class VectorStorage {
  public:
    static constexpr std::size_t kMaxChunks = 65536;

    /// The power of two, at least 64, that makes a chunk about 4 MiB. It depends only on the
    /// encoded size of a vector and is part of the disk format.
    static std::size_t vectors_per_chunk(const VectorCodec& codec);

    VectorStorage(VectorCodec codec, std::unique_ptr<ChunkSource> source);
    /// Creates an indirect storage.
    explicit VectorStorage(VectorCodec codec);
    /// Creates a float32 storage. REQUIRES: dimension > 0.
    VectorStorage(std::uint32_t dimension, std::unique_ptr<ChunkSource> source);
    ~VectorStorage();
    VectorStorage(const VectorStorage&) = delete;
    VectorStorage& operator=(const VectorStorage&) = delete;

    [[nodiscard]] const VectorCodec& codec() const { return codec_; }
    [[nodiscard]] ChunkSource& source() { return *source_; }
    [[nodiscard]] std::uint32_t dimension() const { return codec_.dimension(); }
    /// The distance between rows in floats. REQUIRES: float32, like every method that returns
    /// floats.
    [[nodiscard]] std::size_t stride() const { return codec_.encoded_bytes() / sizeof(float); }
    /// Allocates the chunk of `slot` if it does not exist yet.
    Status reserve(Slot slot);
    /// Makes `memory`, a full chunk, the chunk of `slot`. Use it to load existing vectors before
    /// reserve(), or to move a chunk while readers are active; the previous memory must then stay
    /// readable for the lifetime of the storage. Calls for the same chunk must not overlap.
    void set_chunk(Slot slot, std::span<const std::byte> memory);
    /// Allocates memory for set_chunk() from the source. Errors: as for reserve().
    Result<std::span<std::byte>> new_chunk(Slot slot);
    [[nodiscard]] std::size_t chunk_bytes() const {
        return (std::size_t{mask_} + 1) * entry_bytes_;
    }
    /// REQUIRES: reserve(slot) succeeded; the caller is the writer.
    void write(Slot slot, const float* vector) {
        codec_.encode(vector, const_cast<std::byte*>(encoded(slot)));
    }
    /// Points `slot` at `row`, which must stay valid for the lifetime of the storage.
    /// REQUIRES: the storage is indirect; reserve(slot) succeeded; the caller is the writer.
    void place(Slot slot, const std::byte* row) {
        *reinterpret_cast<const std::byte**>(entry(slot)) = row;
    }
    /// Returns the encoded vector.
    [[nodiscard]] const std::byte* encoded(Slot slot) const noexcept {
        const std::byte* address = entry(slot);
        return indirect_ ? *reinterpret_cast<const std::byte* const*>(address) : address;
    }
    [[nodiscard]] float* mutable_row(Slot slot) noexcept { return const_cast<float*>(row(slot)); }
    [[nodiscard]] const float* row(Slot slot) const noexcept {
        return reinterpret_cast<const float*>(encoded(slot));
    }
    /// The total size of the allocated chunks.
    [[nodiscard]] std::size_t bytes() const;
    [[nodiscard]] std::size_t chunk_count() const {
        return chunk_count_.load(std::memory_order_relaxed);
    }
    /// Whether the chunk that contains `slot` exists.
    [[nodiscard]] bool has_chunk(Slot slot) const noexcept {
        return (slot >> shift_) < kMaxChunks &&
               chunks_[slot >> shift_].load(std::memory_order_acquire) != nullptr;
    }

  private:
    VectorStorage(VectorCodec codec, std::unique_ptr<ChunkSource> source, bool indirect);
    [[nodiscard]] std::byte* entry(Slot slot) const noexcept {
        return chunks_[slot >> shift_].load(std::memory_order_acquire) +
               (slot & mask_) * entry_bytes_;
    }

    const VectorCodec codec_;
    const bool indirect_;            // chunks hold pointers to vectors
    const std::size_t entry_bytes_;  // the size of one vector or pointer
    const std::uint32_t shift_;
    const std::uint32_t mask_;
    const std::unique_ptr<ChunkSource> source_;
    std::atomic<std::size_t> chunk_count_{0};
    PageArena table_memory_;  // backs chunks_; untouched entries are not resident
    std::atomic<std::byte*>* chunks_ = nullptr;
};

}  // namespace qdrantd::vec
