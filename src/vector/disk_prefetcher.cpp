// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/vector/disk_prefetcher.hpp>

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>

namespace qdrantd::vec {
namespace {

/// So many turns without a wait show that memory has room again.
constexpr int kTurnsToForget = 256;

/// After a start memory may have nothing yet.
std::atomic<int> turns_from_disk{kTurnsToForget};

long waits_of_thread() {
    rusage usage{};
    return ::getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_majflt : 0;
}

}  // namespace

DiskPrefetcher::DiskPrefetcher()
    : from_disk_(turns_from_disk.load(std::memory_order_relaxed) > 0), major_faults_(waits_of_thread()) {}

DiskPrefetcher::~DiskPrefetcher() {
    if (waits_of_thread() != major_faults_) {
        turns_from_disk.store(kTurnsToForget, std::memory_order_relaxed);
    } else if (from_disk_) {
        turns_from_disk.fetch_sub(1, std::memory_order_relaxed);
    }
}

void DiskPrefetcher::read_ahead(std::span<const std::byte> row) const noexcept {
    static const auto page = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
    if (!from_disk_ || row.empty()) return;
    const auto at = reinterpret_cast<std::uintptr_t>(row.data());
    const auto begin = at / page * page;
    // Advice only; memory without a file takes it for none.
    ::madvise(reinterpret_cast<void*>(begin), at + row.size() - begin, MADV_WILLNEED);
}

}  // namespace qdrantd::vec
