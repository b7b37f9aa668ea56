// SPDX-License-Identifier: Apache-2.0
// Decides what may use the last free space of a peer's disk. It holds two reserves, which are files
// in the storage directory and are safe to delete:
// - The write reserve lets shards delete points, flush and checkpoint, and thereby free space, when
//   the disk or a file system quota is full. While it is released, reject writes that add data.
// - The metadata reserve lets the peer open its metadata and commit the deletion of a collection.
// Usage: SharedResources owns the budget, and its stores release the write reserve by themselves.
// There are no reserves before start(), or if their files cannot be created.
// Thread safety: thread-safe after start(), but only one thread may use the metadata reserve.
// Ownership: the files, and whether the write reserve is released, outlive the process.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {

class DiskBudget {
  public:
    /// Tests override these.
    struct Options {
        std::uint64_t reserve_bytes = std::uint64_t{64} << 20U;
        /// What must remain free when the write reserve is first acquired, and when reacquired.
        std::uint64_t initial_headroom = std::uint64_t{512} << 20U;
        std::uint64_t reacquire_headroom = std::uint64_t{16} << 20U;
        std::function<std::uint64_t(const std::string&)> free_bytes = storage::free_bytes;
    };

    /// REQUIRES: no store is open yet.
    void start(const std::string& directory) { start(directory, Options()); }
    void start(const std::string& directory, Options options);

    /// Returns the free space at `directory`, and reacquires a released write reserve if it fits.
    [[nodiscard]] std::uint64_t poll(const std::string& directory);
    /// Returns whether optional work may use `bytes`. It never may while the reserve is released.
    [[nodiscard]] bool has_space(const std::string& directory, std::uint64_t bytes) const {
        return !is_released() && options_.free_bytes(directory) >= bytes;
    }
    /// Tries `bytes` with a temporary file at `path`, because only an allocation reveals a quota.
    /// Releases the write reserve if necessary.
    [[nodiscard]] bool probe(const std::string& path, std::uint64_t bytes);

    [[nodiscard]] bool is_released() const { return released_.load(std::memory_order_relaxed); }
    /// The half of the write reserve that may be filled with data. Deletions need the other half.
    [[nodiscard]] std::uint64_t spendable_bytes() const { return options_.reserve_bytes / 2; }
    /// While the write reserve is released, limits writes that a primary on another peer has
    /// already accepted to spendable_bytes() in total.
    [[nodiscard]] bool admit_replicated(std::uint64_t bytes);
    /// Runs `work`. If it fails for lack of space, releases the write reserve and runs it again.
    Status run_with_reserve(const std::function<Status()>& work);
    /// Read this before a write, and pass it to release() if the write finds no space.
    [[nodiscard]] std::uint64_t release_count() const { return release_count_.load(); }
    /// Returns true if space has been freed since `release_count` was read, so a retry may succeed.
    [[nodiscard]] bool release(std::uint64_t release_count);
    /// Like release(), but a file of the metadata store may also use the metadata reserve. Under a
    /// quota, only a failed write reveals that it is needed.
    [[nodiscard]] bool release_for(const std::string& path, std::uint64_t release_count);

    /// Acquires or releases according to the free space. Call it before each metadata write.
    void maintain_metadata_reserve();
    /// Releases one file of the metadata reserve. Returns false if none is left.
    bool release_metadata_reserve();

  private:
    // These require `mutex_`.
    bool acquire(std::uint64_t headroom);
    void set_released(bool released);
    bool commit_deletions();

    std::string directory_;
    Options options_;
    std::atomic<bool> released_{false};
    std::atomic<std::uint64_t> release_count_{0};
    std::atomic<std::uint64_t> replicated_bytes_{0};
    std::atomic<TimePoint> next_check_{TimePoint{}};

    std::mutex mutex_;  // guards the files of the write reserve and the members below
    bool held_ = false;
    TimePoint next_commit_{};
};

/// Fails with kInsufficientStorage unless the disk of `directory` can take files of `file_bytes`,
/// with their overhead, and still have `headroom` bytes free.
Status require_free_space(const std::string& directory, std::uint64_t headroom,
                          std::uint64_t file_bytes = 0);

}  // namespace qdrantd::storage
