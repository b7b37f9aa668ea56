// SPDX-License-Identifier: Apache-2.0
// Disk space that a peer sets aside so that its shards can still delete points, flush and
// checkpoint, and thereby free space, when the disk or a file system quota is full. The reserve is
// the file `write-reserve` in the storage directory, which is safe to delete.
// Usage: call start() once. If a write fails for lack of space, call release_space() and retry.
// While is_released(), reject writes that add data, and call maintain() periodically to reacquire
// the reserve.
// Thread safety: all methods are thread-safe.
// Ownership: the file, and whether it is released, outlive the process.
// Errors: none. If the file cannot be created, there is no reserve.
// Units: bytes.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include <qdrantd/base/clock.hpp>

namespace qdrantd::storage {

class SharedResources;

class WriteReserve {
  public:
    struct Sizes {
        std::uint64_t reserve = std::uint64_t{64} << 20U;
        /// The space that must remain free when the reserve is first acquired.
        std::uint64_t initial_headroom = std::uint64_t{512} << 20U;
        /// The space that must remain free when the reserve is reacquired.
        std::uint64_t reacquire_headroom = std::uint64_t{16} << 20U;
    };

    explicit WriteReserve(std::string directory) : WriteReserve(std::move(directory), Sizes()) {}
    /// Tests override `sizes`.
    WriteReserve(std::string directory, Sizes sizes);

    void start();
    void maintain();
    [[nodiscard]] std::uint64_t bytes() const { return sizes_.reserve; }
    [[nodiscard]] bool is_released() const { return released_.load(std::memory_order_relaxed); }
    /// Counts the releases. Read it before a write, and pass it to release_space() on failure.
    [[nodiscard]] std::uint64_t release_count() const { return release_count_.load(); }
    /// Returns true if space has been freed since `release_count` was read, so a retry may succeed.
    [[nodiscard]] bool release_space(std::uint64_t release_count);
    /// While the reserve is released, admits up to half of it for writes that a primary on another
    /// peer has already accepted.
    [[nodiscard]] bool admit_replicated(std::uint64_t bytes);

  private:
    bool acquire(std::uint64_t headroom);
    void set_released(bool released);

    const std::string directory_;
    const std::string file_;
    const std::string released_marker_;  // exists while the reserve is released
    const std::string probe_;            // exists only during acquire()
    const Sizes sizes_;
    std::atomic<bool> released_{false};
    std::atomic<std::uint64_t> release_count_{0};
    std::atomic<std::uint64_t> replicated_bytes_{0};
    std::atomic<TimePoint> next_check_{TimePoint{}};

    std::mutex mutex_;  // guards the files and the members below
    bool held_ = false;
    TimePoint next_commit_{};
};

/// Sets the reserve for all stores that use `shared`. REQUIRES: none of them is open yet.
void set_write_reserve(SharedResources& shared, std::shared_ptr<WriteReserve> reserve);
/// Returns null if no reserve is set.
[[nodiscard]] const std::shared_ptr<WriteReserve>& write_reserve_of(const SharedResources& shared);

}  // namespace qdrantd::storage
