// SPDX-License-Identifier: Apache-2.0
// An array indexed by slot whose chunks never move, so readers need no lock. Chunk k holds 1024 *
// 2^k values, so the chunk table is tiny and an empty segment costs nothing. The writer calls
// reserve(slot), writes the value and publishes the slot by its own means.
//
// Thread safety: one writer, and any number of readers of published slots.
// Ownership: owns the chunks.
// Invariants: new values are zero-filled.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <type_traits>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::segment {

template <typename T>
class ChunkedColumn {
    static_assert(std::is_trivially_copyable_v<T> && std::is_trivially_destructible_v<T>);

  public:
    ChunkedColumn() = default;
    ChunkedColumn(const ChunkedColumn&) = delete;
    ChunkedColumn& operator=(const ChunkedColumn&) = delete;
    ~ChunkedColumn() {
        for (auto& chunk : chunks_)
            std::free(static_cast<void*>(chunk.load(std::memory_order_relaxed)));
    }

    /// Allocates memory for all slots up to and including `slot`.
    void reserve(Slot slot) {
        const auto last = locate(slot).chunk;
        for (; chunk_count_ <= last; ++chunk_count_) {
            // calloc returns zero pages that are not resident until they are touched.
            auto* chunk = static_cast<T*>(std::calloc(kFirst << chunk_count_, sizeof(T)));
            QD_ASSERT(chunk != nullptr);
            chunks_[chunk_count_].store(chunk, std::memory_order_release);
        }
    }
    /// REQUIRES: reserve(slot) was called.
    T& operator[](Slot slot) noexcept { return *address(slot); }
    const T& operator[](Slot slot) const noexcept { return *address(slot); }

    /// Atomic access, for values that change while readers are active.
    [[nodiscard]] T load(Slot slot) const noexcept {
        return std::atomic_ref<T>(*address(slot)).load(std::memory_order_acquire);
    }
    void store(Slot slot, T value) noexcept {
        std::atomic_ref<T>(*address(slot)).store(value, std::memory_order_release);
    }

  private:
    static constexpr std::size_t kFirst = 1024;
    static constexpr unsigned kFirstBits = 11;  // bit_width(kFirst)
    static constexpr std::size_t kChunks = 23;  // enough for every 32-bit slot

    struct Location {
        std::size_t chunk;
        std::size_t offset;
    };
    static Location locate(Slot slot) noexcept {
        const std::uint64_t n = std::uint64_t{slot} + kFirst;
        const auto chunk = static_cast<std::size_t>(std::bit_width(n)) - kFirstBits;
        return {chunk, n - (kFirst << chunk)};
    }
    T* address(Slot slot) const noexcept {
        const auto location = locate(slot);
        return chunks_[location.chunk].load(std::memory_order_acquire) + location.offset;
    }

    std::array<std::atomic<T*>, kChunks> chunks_{};
    std::size_t chunk_count_ = 0;
};

}  // namespace qdrantd::segment
