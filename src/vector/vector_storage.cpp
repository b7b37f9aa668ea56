// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/vector_storage.hpp>

#include <algorithm>
#include <bit>
#include <utility>

#include <fmt/format.h>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::vec {
namespace {

constexpr std::size_t kChunkBytes = std::size_t{4} << 20;
constexpr std::size_t kVectorsPerChunkMin = 64;
constexpr std::size_t kPage = 4096;
/// Pointers per chunk of an indirect storage, enough for kMaxChunks chunks to cover all slots.
constexpr std::size_t kPointersPerChunk = std::size_t{1} << 16;

class AnonymousChunks final : public ChunkSource {
  public:
    Result<std::span<std::byte>> chunk(std::size_t /*index*/, std::size_t size) override {
        // Allocate whole pages, so that a mapping of the chunk's file can replace them.
        QD_ASSIGN(const auto memory, arena_.allocate(round_up(size, kPage)));
        return memory.first(size);
    }

  private:
    PageArena arena_;
};

}  // namespace

std::unique_ptr<ChunkSource> make_anonymous_chunks() { return std::make_unique<AnonymousChunks>(); }

std::size_t VectorStorage::vectors_per_chunk(const VectorCodec& codec) {
    return std::max(kVectorsPerChunkMin, std::bit_floor(kChunkBytes / codec.encoded_bytes()));
}

VectorStorage::VectorStorage(std::uint32_t dimension, std::unique_ptr<ChunkSource> source)
    : VectorStorage(VectorCodec(dimension, model::Distance::kDot), std::move(source)) {}

VectorStorage::VectorStorage(VectorCodec codec, std::unique_ptr<ChunkSource> source)
    : VectorStorage(std::move(codec), std::move(source), false) {}

VectorStorage::VectorStorage(VectorCodec codec)
    : VectorStorage(std::move(codec), make_anonymous_chunks(), true) {}

VectorStorage::VectorStorage(VectorCodec codec, std::unique_ptr<ChunkSource> source, bool indirect)
    : codec_(std::move(codec)),
      indirect_(indirect),
      entry_bytes_(indirect ? sizeof(const std::byte*) : codec_.encoded_bytes()),
      shift_(static_cast<std::uint32_t>(
          std::countr_zero(indirect ? kPointersPerChunk : vectors_per_chunk(codec_)))),
      mask_((1U << shift_) - 1),
      source_(std::move(source)),
      chunks_(table_memory_.allocate_array<std::atomic<std::byte*>>(kMaxChunks)) {}

VectorStorage::~VectorStorage() = default;

Status VectorStorage::reserve(Slot slot) {
    const std::size_t index = slot >> shift_;
    if (index >= kMaxChunks) {
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("slot {} exceeds the vector storage's limit of {} chunks", slot,
                                 kMaxChunks)};
    }
    if (chunks_[index].load(std::memory_order_relaxed) != nullptr) return {};
    QD_ASSIGN(const std::span<std::byte> memory, new_chunk(slot));
    set_chunk(slot, memory);
    return {};
}

Result<std::span<std::byte>> VectorStorage::new_chunk(Slot slot) {
    return source_->chunk(slot >> shift_, chunk_bytes());
}

void VectorStorage::set_chunk(Slot slot, std::span<const std::byte> memory) {
    QD_ASSERT(memory.size() == chunk_bytes());
    auto* rows = const_cast<std::byte*>(memory.data());
    const auto* before = chunks_[slot >> shift_].exchange(rows, std::memory_order_acq_rel);
    if (before == nullptr) chunk_count_.fetch_add(1, std::memory_order_relaxed);
}

std::size_t VectorStorage::bytes() const { return chunk_count() * chunk_bytes(); }

}  // namespace qdrantd::vec
