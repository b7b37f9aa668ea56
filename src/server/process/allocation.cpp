// SPDX-License-Identifier: Apache-2.0
#include "server/process/allocation.hpp"

#include <qdrantd/base/memory/file_backed_heap.hpp>
#include <qdrantd/base/memory/mapping_guard.hpp>

#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)

namespace qdrantd {

Status open_file_backed_heap(const std::string& /*directory*/) {
    return Error{ErrorCode::kUnsupported, "this build uses a sanitizer's allocator"};
}

std::optional<metrics::AllocatorStatistics> allocator_statistics() { return std::nullopt; }

void purge_allocator() {}

}  // namespace qdrantd

#else

#include <fcntl.h>
#include <jemalloc/jemalloc.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <new>

#include <fmt/core.h>

#include <qdrantd/base/clock.hpp>

namespace qdrantd {

namespace {

/// Addresses are never reused, so an offset in this range is also the offset in the file.
constexpr std::size_t kRangeBytes = std::size_t{1} << 43U;
/// The file grows in large steps, because jemalloc requests a few pages at a time and a file system
/// takes milliseconds to reserve space.
constexpr std::size_t kGrowthBytes = std::size_t{16} << 20U;

struct FileRange {
    int file = -1;
    std::byte* base = nullptr;
    std::mutex mutex;  // guards `used` and `mapped`
    std::size_t used = 0;
    std::size_t mapped = 0;
};
FileRange range;
std::atomic<int> arena_flags{0};  // the flags for mallocx(); 0 until the arena exists

std::size_t round_up(std::size_t value, std::size_t to) { return (value + to - 1) / to * to; }

/// REQUIRES: the lock is held.
bool grow(std::size_t at_least) {
    const auto growth = round_up(at_least - range.mapped, kGrowthBytes);
    const auto begin = static_cast<off_t>(range.mapped);
    // Reserve the disk space now, while the allocation can still fall back to RAM. If a later write
    // runs out of space anyway, as it can on copy-on-write file systems, its page becomes anonymous
    // memory (see MappingGuard).
    if (::posix_fallocate(range.file, begin, static_cast<off_t>(growth)) != 0) return false;
    void* const at = ::mmap(range.base + range.mapped, growth, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_FIXED, range.file, begin);
    if (at == MAP_FAILED) return false;
    range.mapped += growth;
    return true;
}

// jemalloc calls these hooks while it may hold locks, so they must not allocate or log.
void* make_extent(extent_hooks_t* /*hooks*/, void* fixed_address, std::size_t size,
                  std::size_t alignment, bool* zero, bool* commit, unsigned /*arena*/) {
    if (fixed_address != nullptr) return nullptr;
    const std::lock_guard lock(range.mutex);
    const auto begin = round_up(range.used, alignment);
    if (begin > kRangeBytes || kRangeBytes - begin < size) return nullptr;
    if (begin + size > range.mapped && !grow(begin + size)) return nullptr;
    range.used = begin + size;
    *zero = true;
    *commit = true;
    return range.base + begin;
}

/// Returns false on success. Returning true makes jemalloc retain the extent.
bool drop_extent(extent_hooks_t* /*hooks*/, void* at, std::size_t size, bool /*committed*/,
                 unsigned /*arena*/) {
    const auto begin = static_cast<std::byte*>(at) - range.base;
    if (::mmap(at, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1,
               0) == MAP_FAILED)
        return true;
    // If the file system cannot punch holes, the space is released when the process exits.
    [[maybe_unused]] const int punched = ::fallocate(
        range.file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, begin, static_cast<off_t>(size));
    return false;
}

// Splitting and merging need no work, because mmap() and fallocate() accept any subrange.
bool split_extent(extent_hooks_t* /*hooks*/, void* /*at*/, std::size_t /*size*/,
                  std::size_t /*first*/, std::size_t /*second*/, bool /*committed*/,
                  unsigned /*arena*/) {
    return false;
}
bool merge_extents(extent_hooks_t* /*hooks*/, void* /*first*/, std::size_t /*first_size*/,
                   void* /*second*/, std::size_t /*second_size*/, bool /*committed*/,
                   unsigned /*arena*/) {
    return false;
}

extent_hooks_t hooks = {make_extent, drop_extent, nullptr,      nullptr,      nullptr,
                        nullptr,     nullptr,     split_extent, merge_extents};

/// The argument of "experimental.arenas_create_ext" in jemalloc 5.3 (see its arena_types.h).
struct ArenaConfig {
    extent_hooks_t* hooks;
    bool metadata_use_hooks;
};

/// The arena's metadata stays in anonymous memory. jemalloc's background thread modifies it with
/// all signals blocked, so a SIGBUS from a full disk would kill the process.
int make_arena(unsigned& arena) {
    std::size_t length = sizeof(arena);
    ArenaConfig config{&hooks, false};
    const int error =
        ::mallctl("experimental.arenas_create_ext", &arena, &length, &config, sizeof(config));
    if (error != ENOENT) return error;
    extent_hooks_t* chosen = &hooks;
    constexpr std::size_t kPointerBytes = sizeof(void*);
    return ::mallctl("arenas.create", &arena, &length, static_cast<void*>(&chosen), kPointerBytes);
}

int open_unlinked_file(const std::string& directory) {
    const int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (file >= 0 || (errno != EOPNOTSUPP && errno != EISDIR && errno != ENOENT)) return file;
    auto path = directory + "/memory-XXXXXX";
    const int named = ::mkostemp(path.data(), O_CLOEXEC);
    if (named >= 0) ::unlink(path.c_str());
    return named;
}

void* allocate(std::size_t size) noexcept {
    if (FileBackedHeap::is_enabled()) {
        const int flags = arena_flags.load(std::memory_order_relaxed);
        // If the disk is full, fall back to RAM.
        if (void* const block = flags != 0 ? ::mallocx(size, flags) : nullptr; block != nullptr)
            return block;
    }
    return std::malloc(size);
}

}  // namespace

Status open_file_backed_heap(const std::string& directory) {
    const auto failed = [](const char* step) {
        return Error{ErrorCode::kIo, fmt::format("cannot set up file-backed memory: {}: {}", step,
                                                 std::strerror(errno))};
    };
    if (range.base != nullptr) return {};
    const int file = open_unlinked_file(directory);
    if (file < 0) return failed("cannot create a file in the storage directory");
    void* const base =
        ::mmap(nullptr, kRangeBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (base == MAP_FAILED) {
        const auto error = failed("cannot reserve the address range");
        ::close(file);
        return error;
    }
    range.file = file;
    range.base = static_cast<std::byte*>(base);
    // The guard must last as long as the process, so it is never destroyed.
    alignas(MappingGuard) static std::byte guard_storage[sizeof(MappingGuard)];
    new (guard_storage) MappingGuard(MappingGuard::for_heap({range.base, kRangeBytes}, file));
    unsigned arena = 0;
    if (const int error = make_arena(arena); error != 0) {
        errno = error;
        return failed("cannot create the jemalloc arena");
    }
    // Bypass the thread caches, which would reuse this memory for ordinary allocations.
    arena_flags.store(static_cast<int>(MALLOCX_ARENA(arena)) | MALLOCX_TCACHE_NONE);
    FileBackedHeap::set_open(true);
    return {};
}

void purge_allocator() {
    static const auto command = fmt::format("arena.{}.purge", MALLCTL_ARENAS_ALL);
    ::mallctl(command.c_str(), nullptr, nullptr, nullptr, 0);
}

std::optional<metrics::AllocatorStatistics> allocator_statistics() {
    // Advancing the epoch aggregates the per-thread statistics. That is slow, so it is throttled.
    constexpr auto kRefreshInterval = std::chrono::milliseconds(100);
    static std::mutex mutex;
    static TimePoint refreshed_at;
    const std::lock_guard lock(mutex);
    if (const auto now = SystemClock::instance().now(); now - refreshed_at >= kRefreshInterval) {
        std::uint64_t epoch = 1;
        if (::mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch)) != 0) return std::nullopt;
        refreshed_at = now;
    }
    bool available = true;
    const auto read = [&available](const char* name) {
        std::size_t value = 0;
        std::size_t length = sizeof(value);
        available = ::mallctl(name, &value, &length, nullptr, 0) == 0 && available;
        return std::uint64_t{value};
    };
    metrics::AllocatorStatistics memory;
    memory.active = read("stats.active");
    memory.allocated = read("stats.allocated");
    memory.metadata = read("stats.metadata");
    memory.resident = read("stats.resident");
    memory.retained = read("stats.retained");
    if (!available) return std::nullopt;
    return memory;
}

}  // namespace qdrantd

void* operator new(std::size_t size) {
    while (true) {
        if (void* const block = qdrantd::allocate(size == 0 ? 1 : size); block != nullptr)
            return block;
        const auto handler = std::get_new_handler();
        if (handler == nullptr) throw std::bad_alloc();
        handler();
    }
}
void operator delete(void* block) noexcept { std::free(block); }
void operator delete(void* block, std::size_t /*size*/) noexcept { std::free(block); }

#endif
