// SPDX-License-Identifier: Apache-2.0
// Protects file mappings against SIGBUS, which the kernel raises (see mmap(2)) when a page cannot
// be read from disk or there is no space to write it. In a guarded range, the signal handler
// replaces the page with anonymous memory and the thread continues. If the content is still
// readable, it is preserved and the range is "detached": later writes do not reach the file.
// Otherwise the page is filled with zeros and counts as "lost".
// Usage: create one MappingGuard per mapping before the first access. After reading, call
// check_mapped_pages() before returning or persisting a result. Call is_detached() before relying
// on the file to contain what was written through the mapping.
// Thread safety: thread-safe. No thread touches mapped memory while it holds a lock that the signal
// handler takes.
// Ownership: the caller owns the mapping, and unmaps it after destroying the guard.
// Errors: kIo for lost pages.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <utility>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

class MappingGuard {
  public:
    MappingGuard() = default;
    /// `directory` is the key under which check_mapped_pages() finds this range.
    MappingGuard(std::span<const std::byte> mapped, std::string_view directory);
    /// Guards heap memory, which contains pointers and is written by many threads at once. A lost
    /// heap page is unrecoverable and still terminates the process.
    /// REQUIRES: `mapped` is page-aligned and maps `file` from offset 0, and `file` stays open.
    static MappingGuard for_heap(std::span<const std::byte> mapped, int file);
    ~MappingGuard();
    MappingGuard(MappingGuard&& other) noexcept : range_(std::exchange(other.range_, nullptr)) {}
    MappingGuard& operator=(MappingGuard&& other) noexcept {
        std::swap(range_, other.range_);
        return *this;
    }

    struct Range;

  private:
    Range* range_ = nullptr;
};

/// Returns kIo while a range of `directory` has a lost page, because data read from it may be
/// wrong. The call is nearly free while no page is lost.
[[nodiscard]] Status check_mapped_pages(std::string_view directory);
/// Returns whether writes to this mapped memory may be missing from its file.
[[nodiscard]] bool is_detached(std::span<const std::byte> mapped);

}  // namespace qdrantd
