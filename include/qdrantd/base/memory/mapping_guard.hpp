// SPDX-License-Identifier: Apache-2.0
// Cover for pages of files that are mapped into memory. Where the disk does not give a page, or the
// file system has no room for what is written to one, the system sends SIGBUS (mmap(2)), which ends
// the whole process. Of a covered range, ordinary memory takes the page's place instead, and the
// thread goes on: with the same content where that can still be read, so that only the file lacks
// what is written from then on; or else with zeros, and the page counts as lost.
// How to use: one MappingGuard for each mapping, made before anybody touches it. Who used what he
// read asks check_mapped_pages() afterwards and before he answers or keeps anything. Who wants to
// find in the file what he wrote to the mapping asks is_detached() first.
// Thread safety: all. The handler of the signal takes no lock that anything else holds while it
// touches mapped memory. Ownership: the mapping is the caller's; it is given up after its cover.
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
    /// `directory`: by which check_mapped_pages() knows them.
    MappingGuard(std::span<const std::byte> mapped, std::string_view directory);
    /// For memory that holds addresses, and that many threads write at once: `file` is mapped there
    /// from its beginning and stays open. Nothing can go on without a lost page of it, so such a
    /// page ends the process after all. Units: the range begins at a whole page.
    static MappingGuard for_heap(std::span<const std::byte> mapped, int file);
    ~MappingGuard();
    MappingGuard(MappingGuard&& other) noexcept : range_(std::exchange(other.range_, nullptr)) {}
    MappingGuard& operator=(MappingGuard&& other) noexcept {
        std::swap(range_, other.range_);
        return *this;
    }

    struct Range;  // the inside

  private:
    Range* range_ = nullptr;
};

/// kIo while a range of this folder has a lost page: what was read there may be wrong. Costs
/// nothing worth counting while no page is lost.
[[nodiscard]] Status check_mapped_pages(std::string_view directory);
/// Whether something written to this mapped memory may be missing in its file.
[[nodiscard]] bool is_detached(std::span<const std::byte> mapped);

}  // namespace qdrantd
