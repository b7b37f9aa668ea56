// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/page_arena.hpp>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <fmt/format.h>

#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd::vec {
namespace {

constexpr std::size_t kHugePage = std::size_t{2} << 20;
constexpr std::size_t kFirstRegion = std::size_t{8} << 20;
constexpr std::size_t kRegion = std::size_t{64} << 20;
constexpr std::size_t kAlignment = 64;
// Linux 6.1 has MADV_COLLAPSE; the C library's headers may be older.
constexpr int kMadviseCollapse = 25;

/// Maps `size` bytes (a multiple of 2 MiB) at an address that is a multiple of 2 MiB.
std::byte* map_aligned(std::size_t size) {
    const std::size_t mapped = size + kHugePage;
    void* raw = ::mmap(nullptr, mapped, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (raw == MAP_FAILED) return nullptr;
    auto* start = static_cast<std::byte*>(raw);
    const std::size_t address = reinterpret_cast<std::uintptr_t>(start);
    const std::size_t skip = round_up(address, kHugePage) - address;
    if (skip > 0) ::munmap(start, skip);
    const std::size_t tail = kHugePage - skip;
    if (tail > 0) ::munmap(start + skip + size, tail);
    return start + skip;
}

/// This is only advice: if it fails, the memory keeps its small pages.
void make_huge(std::byte* memory, std::size_t size) {
    ::madvise(memory, size, MADV_HUGEPAGE);
    ::madvise(memory, size, kMadviseCollapse);
}

Error cannot_map_memory(std::size_t size) {
    return {ErrorCode::kInsufficientStorage,
            fmt::format("cannot map {} bytes of memory: {}", size, std::strerror(errno))};
}

/// Returns 0 or an errno value.
int write_whole(int file, std::span<const std::byte> content) {
    while (!content.empty()) {
        const auto written = ::write(file, content.data(), content.size());
        if (written < 0 && errno != EINTR) return errno;
        if (written > 0) content = content.subspan(static_cast<std::size_t>(written));
    }
    return 0;
}

/// Maps a new, unlinked file of `size` bytes that starts with `content`.
Result<std::byte*> map_scratch_file(const std::string& directory, std::size_t size,
                                    std::span<const std::byte> content) {
    const auto failed = [&](const char* action, int code) {
        const bool is_full = code == ENOSPC || code == EDQUOT;
        return Error{is_full ? ErrorCode::kInsufficientStorage : ErrorCode::kIo,
                     fmt::format("cannot {} {} bytes in {}: {}", action, size, directory,
                                 std::strerror(code))};
    };
    std::string path = directory + "/scratch-XXXXXX";
    const int file = ::mkostemp(path.data(), O_CLOEXEC);
    if (file < 0) return failed("create a file of", errno);
    ::unlink(path.c_str());
    // Preallocate so that a full disk is reported here. On copy-on-write file systems a later write
    // can still fail, and MappingGuard then substitutes anonymous memory.
    int code = ::posix_fallocate(file, 0, static_cast<off_t>(size));
    if (code == 0) code = write_whole(file, content);
    void* base = MAP_FAILED;
    if (code == 0) {
        const int flags = content.empty() ? MAP_SHARED : MAP_SHARED | MAP_POPULATE;
        base = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, flags, file, 0);
        code = errno;
    }
    ::close(file);
    if (base == MAP_FAILED) return failed("map", code);
    return static_cast<std::byte*>(base);
}

/// Moves the mapping `copy` over the one at `base`, atomically for all threads.
Status replace_mapping(std::byte* base, std::byte* copy, std::size_t size) {
    if (::mremap(copy, size, size, MREMAP_MAYMOVE | MREMAP_FIXED, base) != MAP_FAILED) return {};
    auto error = cannot_map_memory(size);
    ::munmap(copy, size);
    return error;
}

}  // namespace

PageArena::~PageArena() {
    for (Region& region : regions_) {
        region.guard = {};
        ::munmap(region.base, region.size);
    }
}

Status PageArena::open_file_region(std::size_t at_least) {
    const std::size_t size = round_up(at_least, kFirstRegion);
    QD_ASSIGN(auto* const memory, map_scratch_file(directory_, size, {}));
    regions_.push_back({memory, size, MappingGuard({memory, size}, directory_)});
    used_ = 0;
    return {};
}

Status PageArena::open_region(std::size_t at_least) {
    if (!directory_.empty()) return open_file_region(at_least);
    const bool first = regions_.empty();
    const std::size_t size =
        round_up(std::max(at_least, first ? kFirstRegion : kRegion), kHugePage);
    std::byte* base = map_aligned(size);
    if (base == nullptr) return cannot_map_memory(size);
    const bool is_small = first && (pages_ == Pages::kSmallThenHuge || at_least < kHugePage);
    ::madvise(base, size, is_small ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
    // The arena has grown large, so its first region switches to huge pages too.
    if (regions_.size() == 1) make_huge(regions_[0].base, regions_[0].size);
    regions_.push_back({base, size});
    used_ = 0;
    return {};
}

Result<std::span<std::byte>> PageArena::allocate(std::size_t size) {
    const std::size_t rounded = round_up(std::max<std::size_t>(size, 1), kAlignment);
    const std::lock_guard lock(mutex_);
    if (regions_.empty() || regions_.back().size - used_ < rounded) QD_TRY(open_region(rounded));
    std::byte* allocation = regions_.back().base + used_;
    const std::size_t page = used_ / kHugePage * kHugePage;
    used_ += rounded;
    // Small allocations are used at once, whereas a large one may be a sparsely touched table.
    const bool fills_page = rounded < kHugePage && used_ >= page + kHugePage;
    if (fills_page && regions_.size() == 1 && directory_.empty())
        make_huge(regions_[0].base + page, kHugePage);
    bytes_.fetch_add(rounded, std::memory_order_relaxed);
    return std::span<std::byte>(allocation, size);
}

std::uint64_t PageArena::cached() const {
    if (directory_.empty()) return 0;
    const std::lock_guard lock(mutex_);
    std::uint64_t sum = 0;
    for (const Region& region : regions_)
        sum += cached_bytes({region.base, region.size});
    return sum;
}

Result<bool> PageArena::spill_region(const std::string& directory) {
    const std::lock_guard lock(mutex_);
    const auto region = std::ranges::find(regions_, false, &Region::is_spilled);
    if (!directory_.empty() || region == regions_.end()) return false;
    QD_ASSIGN(auto* const copy, map_scratch_file(directory, region->size, content_of(*region)));
    region->guard = MappingGuard({region->base, region->size}, directory);
    QD_TRY(replace_mapping(region->base, copy, region->size));
    region->is_spilled = true;
    return true;
}

Result<bool> PageArena::restore_region() {
    const std::lock_guard lock(mutex_);
    const auto region = std::ranges::find(regions_, true, &Region::is_spilled);
    if (region == regions_.end()) return false;
    std::byte* const copy = map_aligned(region->size);
    if (copy == nullptr) return cannot_map_memory(region->size);
    ::madvise(copy, region->size, MADV_HUGEPAGE);
    std::memcpy(copy, region->base, content_of(*region).size());
    // The guard stays, because it remembers whether a page was lost.
    QD_TRY(replace_mapping(region->base, copy, region->size));
    region->is_spilled = false;
    return true;
}

}  // namespace qdrantd::vec
