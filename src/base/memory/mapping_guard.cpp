// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/mapping_guard.hpp>

#include <sched.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace qdrantd {

/// The signal handler may read a range at any time. `begin` is written last, and is 0 while the
/// entry is free.
struct MappingGuard::Range {
    std::atomic<std::uintptr_t> begin{0};
    std::atomic<std::uintptr_t> end{0};
    std::atomic<std::size_t> directory{0};  // hashed
    std::atomic<int> file{-1};              // set only for a heap
    std::atomic<bool> lost{false};
    std::atomic<bool> detached{false};
};

namespace {

using Range = MappingGuard::Range;

// The table exceeds the default limit of 65,530 mappings (max_map_count in proc(5)), because that
// limit can be raised.
constexpr std::size_t kBlockRanges = 4096;
constexpr std::size_t kBlocksMax = 1024;
constexpr std::size_t kReplacedMax = 65536;
/// A heap is replaced in pieces of this size, because each piece costs a mapping.
constexpr std::uintptr_t kHeapPiece = std::uintptr_t{1} << 20U;

std::array<std::atomic<Range*>, kBlocksMax> blocks{};  // filled from the front, never freed
std::atomic<std::size_t> lost_ranges{0};
std::atomic<std::size_t> detached_ranges{0};
int scratch_fd = -1;  // a memfd, created before the handler is installed
std::uintptr_t page_bytes = 4096;

/// The pages that have been replaced, so that the second of two threads that fault on one page does
/// not replace it again. Outside the handler, hold the lock only while not touching mapped memory.
class ReplacedPages {
  public:
    void lock() {
        while (busy_.test_and_set(std::memory_order_acquire))
            ::sched_yield();
    }
    void unlock() { busy_.clear(std::memory_order_release); }
    // REQUIRES: the lock is held for all methods below.
    [[nodiscard]] bool has(std::uintptr_t piece) const {
        return std::find(pieces_.begin(), pieces_.begin() + count_, piece) !=
               pieces_.begin() + count_;
    }
    bool add(std::uintptr_t piece) {
        if (count_ == static_cast<std::ptrdiff_t>(kReplacedMax)) return false;
        pieces_[static_cast<std::size_t>(count_++)] = piece;
        return true;
    }
    void forget(std::uintptr_t begin, std::uintptr_t end) {
        const auto left = std::remove_if(pieces_.begin(), pieces_.begin() + count_,
                                         [&](auto piece) { return piece >= begin && piece < end; });
        count_ = left - pieces_.begin();
    }

  private:
    std::atomic_flag busy_;
    std::ptrdiff_t count_ = 0;
    std::array<std::uintptr_t, kReplacedMax> pieces_{};
};
ReplacedPages replaced;

/// Calls `visit(range, begin, end)` for each range in use until it returns true.
template <typename Visit>
bool any_range(Visit visit) {
    for (auto& block : blocks) {
        Range* const ranges = block.load(std::memory_order_acquire);
        if (ranges == nullptr) return false;
        for (std::size_t i = 0; i < kBlockRanges; ++i) {
            auto& range = ranges[i];
            const auto begin = range.begin.load(std::memory_order_acquire);
            if (begin == 0) continue;
            const auto end = range.end.load(std::memory_order_acquire);
            // The entry may have been reused for another mapping meanwhile.
            if (range.begin.load(std::memory_order_acquire) != begin) continue;
            if (visit(range, begin, end)) return true;
        }
    }
    return false;
}

void mark(std::atomic<bool>& flag, std::atomic<std::size_t>& ranges) {
    if (!flag.exchange(true)) ranges.fetch_add(1);
}

// The signal handler. It may use only system calls and atomics (see signal-safety(7)).

void* address(std::uintptr_t at) { return reinterpret_cast<void*>(at); }

/// Lets the kernel read the page, so that a bad page yields EFAULT instead of a signal.
bool copy_page(std::uintptr_t page) {
    return ::pwrite(scratch_fd, address(page), page_bytes, 0) == static_cast<ssize_t>(page_bytes);
}

/// A private mapping sees the current content of the file's pages and keeps later writes in memory,
/// so no concurrent write by another thread is lost.
bool replace_in_heap(const Range& range, std::uintptr_t begin, std::uintptr_t end,
                     std::uintptr_t page) {
    if (!copy_page(page)) {
        constexpr std::string_view kText =
            "Error: failed to read a page of file-backed memory from the storage directory\n";
        [[maybe_unused]] const auto written = ::write(STDERR_FILENO, kText.data(), kText.size());
        return false;
    }
    const auto piece = begin + (page - begin) / kHeapPiece * kHeapPiece;
    if (replaced.has(piece)) return true;
    const auto size = std::min(kHeapPiece, end - piece);
    return ::mmap(address(piece), size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED,
                  range.file.load(), static_cast<off_t>(piece - begin)) != MAP_FAILED &&
           replaced.add(piece);
}

bool replace_page(Range& range, std::uintptr_t page) {
    // Check readability too, because a file may have been mapped over the page since.
    if (replaced.has(page) && copy_page(page)) return true;
    void* const memory =
        ::mmap(nullptr, page_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) return false;
    const bool copied = copy_page(page) && ::pread(scratch_fd, memory, page_bytes, 0) ==
                                               static_cast<ssize_t>(page_bytes);
    // Set the flag before any thread can read the zeros.
    if (!copied) mark(range.lost, lost_ranges);
    mark(range.detached, detached_ranges);
    return ::mremap(memory, page_bytes, page_bytes, MREMAP_MAYMOVE | MREMAP_FIXED, address(page)) !=
               MAP_FAILED &&
           replaced.add(page);
}

bool replace(std::uintptr_t page) {
    return any_range([page](Range& range, std::uintptr_t begin, std::uintptr_t end) {
        if (page < begin || page >= end) return false;
        const std::lock_guard lock(replaced);
        return range.file.load() >= 0 ? replace_in_heap(range, begin, end, page)
                                      : replace_page(range, page);
    });
}

void on_bus_error(int signal_number, siginfo_t* info, void* /*context*/) {
    const int error = errno;
    // A signal that another process sent has no fault address.
    const bool is_fault = info->si_code > 0;
    const auto at = reinterpret_cast<std::uintptr_t>(info->si_addr);
    if (!is_fault || !replace(at / page_bytes * page_bytes)) {
        // Take the default action, either now or when the thread repeats the access.
        std::signal(signal_number, SIG_DFL);
        if (!is_fault) std::raise(signal_number);
    }
    errno = error;
}

// The table of ranges.

void install_handler() {
    page_bytes = static_cast<std::uintptr_t>(std::max(::sysconf(_SC_PAGE_SIZE), 4096L));
    // If this fails, every faulting page counts as lost.
    scratch_fd = ::memfd_create("pages", MFD_CLOEXEC);
    struct sigaction action {};
    action.sa_sigaction = on_bus_error;
    action.sa_flags = SA_SIGINFO | SA_RESTART;
    sigemptyset(&action.sa_mask);
    ::sigaction(SIGBUS, &action, nullptr);
}

struct FreeRanges {
    std::mutex mutex;
    std::vector<Range*> ranges;
    std::size_t blocks = 0;
};

FreeRanges& free_ranges() {
    // This is never destroyed, because mappings may outlive static destructors.
    static auto& instance = *new FreeRanges;
    return instance;
}

/// Returns null if the table is full.
Range* take_range() {
    auto& free = free_ranges();
    const std::lock_guard lock(free.mutex);
    if (free.ranges.empty()) {
        if (free.blocks == kBlocksMax) return nullptr;
        if (free.blocks == 0) install_handler();
        auto* const block = new Range[kBlockRanges];
        for (std::size_t i = kBlockRanges; i > 0; --i)
            free.ranges.push_back(&block[i - 1]);
        blocks.at(free.blocks++).store(block, std::memory_order_release);
    }
    auto* const range = free.ranges.back();
    free.ranges.pop_back();
    return range;
}

Range* register_range(std::span<const std::byte> mapped, std::string_view directory, int file) {
    auto* const range = mapped.empty() ? nullptr : take_range();
    if (range == nullptr) return nullptr;
    const auto begin = reinterpret_cast<std::uintptr_t>(mapped.data());
    // The kernel maps whole pages.
    const auto end = (begin + mapped.size() + page_bytes - 1) / page_bytes * page_bytes;
    range->directory.store(std::hash<std::string_view>()(directory));
    range->file.store(file);
    range->end.store(end);
    range->begin.store(begin, std::memory_order_release);
    return range;
}

}  // namespace

MappingGuard::MappingGuard(std::span<const std::byte> mapped, std::string_view directory)
    : range_(register_range(mapped, directory, -1)) {}

MappingGuard MappingGuard::for_heap(std::span<const std::byte> mapped, int file) {
    MappingGuard guard;
    guard.range_ = register_range(mapped, {}, file);
    return guard;
}

MappingGuard::~MappingGuard() {
    if (range_ == nullptr) return;
    const auto begin = range_->begin.exchange(0);
    if (range_->detached.exchange(false)) {
        detached_ranges.fetch_sub(1);
        const std::lock_guard lock(replaced);
        replaced.forget(begin, range_->end.load());
    }
    if (range_->lost.exchange(false)) lost_ranges.fetch_sub(1);
    auto& free = free_ranges();
    const std::lock_guard lock(free.mutex);
    free.ranges.push_back(range_);
}

Status check_mapped_pages(std::string_view directory) {
    if (lost_ranges.load() == 0) return {};
    const auto directory_hash = std::hash<std::string_view>()(directory);
    const bool found =
        any_range([directory_hash](const Range& range, std::uintptr_t, std::uintptr_t) {
            return range.lost.load() && range.directory.load() == directory_hash;
        });
    if (!found) return {};
    return Error{ErrorCode::kIo,
                 "failed to read a page of a mapped file in " + std::string(directory)};
}

bool is_detached(std::span<const std::byte> mapped) {
    if (detached_ranges.load() == 0) return false;
    const auto from = reinterpret_cast<std::uintptr_t>(mapped.data());
    return any_range([&](const Range& range, std::uintptr_t begin, std::uintptr_t end) {
        return range.detached.load() && begin < from + mapped.size() && from < end;
    });
}

}  // namespace qdrantd
