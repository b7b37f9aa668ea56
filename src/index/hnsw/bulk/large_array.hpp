// SPDX-License-Identifier: Apache-2.0
// A zero-initialized array of trivial values for random access. A large array uses huge pages to
// avoid TLB misses, and its memory returns to the kernel as soon as it is destroyed.
// Thread safety: as for a plain array. Errors: throws std::bad_alloc.
#pragma once

#include <cstddef>
#include <type_traits>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/vector/page_arena.hpp>

namespace qdrantd::index::hnsw {

template <typename T>
class LargeArray {
    static_assert(std::is_trivially_destructible_v<T>);

  public:
    explicit LargeArray(std::size_t size) : size_(size), values_(arena_.allocate_array<T>(size)) {}

    [[nodiscard]] T& operator[](std::size_t at) { return values_[checked(at)]; }
    [[nodiscard]] const T& operator[](std::size_t at) const { return values_[checked(at)]; }

  private:
    /// Sanitizers do not know the bounds of arena memory.
    [[nodiscard]] std::size_t checked(std::size_t at) const {
        QD_DCHECK(at < size_);
        return at;
    }

    const std::size_t size_;
    vec::PageArena arena_{vec::PageArena::Pages::kHuge};
    T* values_ = nullptr;
};

}  // namespace qdrantd::index::hnsw
