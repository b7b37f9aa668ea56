// SPDX-License-Identifier: Apache-2.0
// Anonymous memory for large arrays that are read at random: handed out piece by piece,
// zero-filled, 64-byte aligned, given back only as a whole. The first region begins with pages of
// 4 KiB, so that a small owner costs only what it touches; what small pieces have filled of it, and
// later regions of 64 MiB, have 2 MiB pages (Linux madvise(2), MADV_HUGEPAGE), which make random
// reads cheaper. With a folder the memory is that of nameless files there instead, which the system
// may write out and read again as it needs room; what the disk does not give back is zeros then
// (common/file_pages.hpp).
// Thread safety: all methods. Ownership: pieces live as long as the arena. Errors:
// kInsufficientStorage when the system gives no memory or no space, kIo.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::vec {

class PageArena {
  public:
    /// kHuge: a first piece that fills a huge page has such pages, too; for who touches all of it.
    enum class Pages : bool { kSmallThenHuge, kHuge };

    PageArena() = default;
    explicit PageArena(Pages pages) : pages_(pages) {}
    explicit PageArena(std::string directory) : directory_(std::move(directory)) {}
    ~PageArena();
    PageArena(const PageArena&) = delete;
    PageArena& operator=(const PageArena&) = delete;

    Result<std::span<std::byte>> allocate(std::size_t size);
    /// Bytes handed out; untouched ones cost no memory yet.
    [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
    /// Of an arena in files: those that are in the system's cache.
    [[nodiscard]] std::uint64_t cached() const;

  private:
    struct Region {
        std::byte* base = nullptr;
        std::size_t size = 0;
        MappingGuard cover = {};  // of a file
    };

    Status open_region(std::size_t at_least);
    Status open_file_region(std::size_t at_least);

    const std::string directory_;
    const Pages pages_ = Pages::kSmallThenHuge;
    mutable std::mutex mutex_;  // guards regions_ and used_
    std::vector<Region> regions_;
    std::size_t used_ = 0;  // of the last region
    std::atomic<std::size_t> bytes_{0};
};

}  // namespace qdrantd::vec
