// SPDX-License-Identifier: Apache-2.0
#include "server/process/allocation.hpp"

#include <qdrantd/base/memory/file_backed_heap.hpp>
#include <qdrantd/base/memory/mapping_guard.hpp>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)

namespace qdrantd {

Status open_file_backed_heap(const std::string& /*folder*/) {
    return Error{ErrorCode::kUnsupported, "this build has the allocator of a sanitizer"};
}

std::optional<metrics::AllocatorStatistics> allocator_statistics() { return std::nullopt; }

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

/// Addresses are never used twice, so the place in the file is the place in the range.
constexpr std::size_t kRange = std::size_t{1} << 43U;
/// The file grows by so much: jemalloc asks for some pages at a time, and a file system takes
/// milliseconds to reserve room.
constexpr std::size_t kGrowth = std::size_t{16} << 20U;

struct FileRange {
    int file = -1;
    std::byte* base = nullptr;
    std::mutex mutex;  // guards the next two
    std::size_t used = 0;
    std::size_t mapped = 0;
};
FileRange range;
std::atomic<int> flags_of_arena{0};  // of mallocx(); 0: there is none

std::size_t round_up(std::size_t value, std::size_t to) { return (value + to - 1) / to * to; }

/// REQUIRES: the lock is held.
bool grow(std::size_t at_least) {
    const auto more = round_up(at_least - range.mapped, kGrowth);
    const auto begin = static_cast<off_t>(range.mapped);
    // Room is taken now, while RAM may be taken instead. Where a later write finds none even so, on
    // file systems that copy on write, its page becomes ordinary memory (common/file_pages.hpp).
    if (::posix_fallocate(range.file, begin, static_cast<off_t>(more)) != 0) return false;
    void* const at = ::mmap(range.base + range.mapped, more, PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_FIXED, range.file, begin);
    if (at == MAP_FAILED) return false;
    range.mapped += more;
    return true;
}

// Called by jemalloc, which may hold locks: no allocation, no logging.
void* make_extent(extent_hooks_t* /*hooks*/, void* wanted, std::size_t size, std::size_t alignment,
                  bool* zero, bool* commit, unsigned /*arena*/) {
    if (wanted != nullptr) return nullptr;
    const std::lock_guard lock(range.mutex);
    const auto begin = round_up(range.used, alignment);
    if (begin > kRange || kRange - begin < size) return nullptr;
    if (begin + size > range.mapped && !grow(begin + size)) return nullptr;
    range.used = begin + size;
    *zero = true;
    *commit = true;
    return range.base + begin;
}

/// True would mean: keep it.
bool drop_extent(extent_hooks_t* /*hooks*/, void* at, std::size_t size, bool /*committed*/,
                 unsigned /*arena*/) {
    const auto begin = static_cast<std::byte*>(at) - range.base;
    if (::mmap(at, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED, -1,
               0) == MAP_FAILED)
        return true;
    // A file system that cannot give room back does so when the process ends.
    [[maybe_unused]] const int given_back = ::fallocate(
        range.file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, begin, static_cast<off_t>(size));
    return false;
}

// One mapping or several: what is done to a range works on either.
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

/// What jemalloc 5.3 takes for "experimental.arenas_create_ext" (its arena_types.h).
struct ArenaConfig {
    extent_hooks_t* hooks;
    bool keeps_own_records_there;
};

/// Its records stay in ordinary memory: jemalloc's own thread changes them, and blocks all signals,
/// so that a page which the disk refuses there would end the process.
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

int nameless_file(const std::string& directory) {
    const int file = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (file >= 0 || (errno != EOPNOTSUPP && errno != EISDIR && errno != ENOENT)) return file;
    auto path = directory + "/memory-XXXXXX";
    const int named = ::mkostemp(path.data(), O_CLOEXEC);
    if (named >= 0) ::unlink(path.c_str());
    return named;
}

void* allocate(std::size_t size) noexcept {
    if (FileBackedHeap::wanted()) {
        const int flags = flags_of_arena.load(std::memory_order_relaxed);
        // Where the files have no room, RAM may.
        if (void* const found = flags != 0 ? ::mallocx(size, flags) : nullptr; found != nullptr)
            return found;
    }
    return std::malloc(size);
}

}  // namespace

Status open_file_backed_heap(const std::string& directory) {
    const auto failed = [](const char* what) {
        return Error{ErrorCode::kIo,
                     fmt::format("memory in files: {}: {}", what, std::strerror(errno))};
    };
    if (range.base != nullptr) return {};
    const int file = nameless_file(directory);
    if (file < 0) return failed("no file in the storage folder");
    void* const base =
        ::mmap(nullptr, kRange, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (base == MAP_FAILED) {
        const auto error = failed("no range of addresses");
        ::close(file);
        return error;
    }
    range.file = file;
    range.base = static_cast<std::byte*>(base);
    // As long as the process lives: it is never destroyed.
    alignas(MappingGuard) static std::byte room[sizeof(MappingGuard)];
    new (room) MappingGuard(MappingGuard::for_heap({range.base, kRange}, file));
    unsigned arena = 0;
    if (const int error = make_arena(arena); error != 0) {
        errno = error;
        return failed("no arena");
    }
    // Threads keep nothing of it for themselves, or ordinary pieces would come to lie there.
    flags_of_arena.store(static_cast<int>(MALLOCX_ARENA(arena)) | MALLOCX_TCACHE_NONE);
    FileBackedHeap::set_open(true);
    return {};
}

std::optional<metrics::AllocatorStatistics> allocator_statistics() {
    // Threads keep their own numbers until somebody asks for sums, which takes a while.
    constexpr auto kFresh = std::chrono::milliseconds(100);
    static std::mutex mutex;
    static TimePoint summed;
    const std::lock_guard lock(mutex);
    if (const auto now = SystemClock::instance().now(); now - summed >= kFresh) {
        std::uint64_t epoch = 1;
        if (::mallctl("epoch", nullptr, nullptr, &epoch, sizeof(epoch)) != 0) return std::nullopt;
        summed = now;
    }
    bool known = true;
    const auto read = [&known](const char* name) {
        std::size_t value = 0;
        std::size_t length = sizeof(value);
        known = ::mallctl(name, &value, &length, nullptr, 0) == 0 && known;
        return std::uint64_t{value};
    };
    metrics::AllocatorStatistics memory;
    memory.active = read("stats.active");
    memory.allocated = read("stats.allocated");
    memory.metadata = read("stats.metadata");
    memory.resident = read("stats.resident");
    memory.retained = read("stats.retained");
    if (!known) return std::nullopt;
    return memory;
}

}  // namespace qdrantd

void* operator new(std::size_t size) {
    while (true) {
        if (void* const found = qdrantd::allocate(size == 0 ? 1 : size); found != nullptr)
            return found;
        const auto handler = std::get_new_handler();
        if (handler == nullptr) throw std::bad_alloc();
        handler();
    }
}
void operator delete(void* piece) noexcept { std::free(piece); }
void operator delete(void* piece, std::size_t /*size*/) noexcept { std::free(piece); }

#endif
