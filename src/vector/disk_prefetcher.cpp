// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/disk_prefetcher.hpp>

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>

namespace qdrantd::vec {
namespace {

/// Prefetching stops after this many batches without a major page fault.
constexpr int kBatchesAfterFault = 256;

/// Prefetching starts enabled because the page cache may be cold.
std::atomic<int> prefetch_batches_left{kBatchesAfterFault};

long thread_major_faults() {
    rusage usage{};
    return ::getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_majflt : 0;
}

}  // namespace

DiskPrefetcher::DiskPrefetcher()
    : from_disk_(prefetch_batches_left.load(std::memory_order_relaxed) > 0),
      major_faults_(thread_major_faults()) {}

DiskPrefetcher::~DiskPrefetcher() {
    if (thread_major_faults() != major_faults_) {
        prefetch_batches_left.store(kBatchesAfterFault, std::memory_order_relaxed);
    } else if (from_disk_) {
        prefetch_batches_left.fetch_sub(1, std::memory_order_relaxed);
    }
}

void DiskPrefetcher::read_ahead(std::span<const std::byte> row) const noexcept {
    static const auto page = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
    if (!from_disk_ || row.empty()) return;
    const auto at = reinterpret_cast<std::uintptr_t>(row.data());
    const auto begin = at / page * page;
    // This is only advice, so a failure is harmless.
    ::madvise(reinterpret_cast<void*>(begin), at + row.size() - begin, MADV_WILLNEED);
}

}  // namespace qdrantd::vec
