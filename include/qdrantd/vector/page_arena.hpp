// SPDX-License-Identifier: Apache-2.0
// An arena for large, randomly accessed arrays. Allocations are zero-filled and 64-byte aligned,
// and are freed only together with the arena.
//
// The first region starts with 4 KiB pages, so a small owner pays only for what it touches. Parts
// of it that small allocations have filled, and all later 64 MiB regions, use 2 MiB pages
// (MADV_HUGEPAGE), which make random reads cheaper.
//
// Given a directory, the arena maps unlinked files there instead, which the kernel can page out
// under memory pressure. Pages that cannot be read back appear as zeros (see MappingGuard).
//
// Thread safety: all methods are thread-safe.
// Ownership: allocations live as long as the arena.
// Errors: kInsufficientStorage if memory or disk space runs out; kIo.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <new>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::vec {

constexpr std::size_t round_up(std::size_t value, std::size_t unit) {
    return (value + unit - 1) / unit * unit;
}

class PageArena {
  public:
    /// With kHuge, a first allocation of at least 2 MiB gets huge pages too. Use it if the whole
    /// allocation will be touched.
    enum class Pages : bool { kSmallThenHuge, kHuge };

    PageArena() = default;
    explicit PageArena(Pages pages) : pages_(pages) {}
    explicit PageArena(std::string directory) : directory_(std::move(directory)) {}
    ~PageArena();
    PageArena(const PageArena&) = delete;
    PageArena& operator=(const PageArena&) = delete;

    Result<std::span<std::byte>> allocate(std::size_t size);
    /// Allocates `count` zeroed values, which for pointers are null. Throws std::bad_alloc.
    template <typename T>
    T* allocate_array(std::size_t count) {
        const auto memory = allocate(count * sizeof(T));
        if (!memory.ok()) throw std::bad_alloc();
        return reinterpret_cast<T*>(memory->data());
    }
    /// Points an entry of a block table at a new array, unless it is set already.
    template <typename T>
    void allocate_once(std::atomic<T*>& entry, std::size_t count) {
        if (entry.load(std::memory_order_acquire) != nullptr) return;
        const std::lock_guard lock(once_mutex_);
        if (entry.load(std::memory_order_relaxed) == nullptr)
            entry.store(allocate_array<T>(count), std::memory_order_release);
    }
    /// Bytes allocated. Untouched pages are not resident yet.
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
    /// For a file-backed arena, the bytes that are in the page cache.
    [[nodiscard]] std::uint64_t cached() const;

    // These two move one region of an anonymous arena, and return false if none is left to move.
    // Addresses stay valid, and readers do not notice. REQUIRES: no thread writes to the memory.

    /// Moves a region to an unlinked file in `directory`, from which the kernel can page it in.
    Result<bool> spill_region(const std::string& directory);
    /// Moves a spilled region back to anonymous memory.
    Result<bool> restore_region();

  private:
    struct Region {
        std::byte* base = nullptr;
        std::size_t size = 0;
        MappingGuard guard = {};  // only for regions that are or were file-backed
        bool is_spilled = false;
    };

    Status open_region(std::size_t at_least);
    Status open_file_region(std::size_t at_least);
    [[nodiscard]] std::span<const std::byte> content_of(const Region& region) const {
        return {region.base, &region == &regions_.back() ? used_ : region.size};
    }

    const std::string directory_;
    const Pages pages_ = Pages::kSmallThenHuge;
    std::mutex once_mutex_;     // locked before mutex_
    mutable std::mutex mutex_;  // guards regions_ and used_
    std::vector<Region> regions_;
    std::size_t used_ = 0;  // bytes allocated from the last region
    std::atomic<std::size_t> bytes_{0};
};

}  // namespace qdrantd::vec
