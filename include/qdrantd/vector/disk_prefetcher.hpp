// SPDX-License-Identifier: Apache-2.0
// Prefetches memory-mapped vectors that do not fit into RAM. Scoring scattered vectors would
// otherwise take one major page fault each, and the kernel's read-ahead of about 100 KiB per fault
// would evict useful pages. Requesting a batch up front reads only those vectors, in parallel.
//
// Create one DiskPrefetcher per scoring batch, call read_ahead() for each vector, then read the
// vectors. The cost is negligible when everything is cached: prefetching is active only after
// start-up and after a recent batch anywhere in the process took a major fault.
// Thread safety: an object belongs to the thread that created it.
#pragma once

#include <cstddef>
#include <span>

namespace qdrantd::vec {

class DiskPrefetcher {
  public:
    DiskPrefetcher();
    ~DiskPrefetcher();
    DiskPrefetcher(const DiskPrefetcher&) = delete;
    DiskPrefetcher& operator=(const DiskPrefetcher&) = delete;

    /// Whether prefetching is active.
    [[nodiscard]] bool from_disk() const { return from_disk_; }
    /// Starts reading the pages of a vector without waiting for them.
    void read_ahead(std::span<const std::byte> row) const noexcept;

  private:
    const bool from_disk_;
    const long major_faults_;  // this thread's count before the batch
};

}  // namespace qdrantd::vec
