// SPDX-License-Identifier: Apache-2.0
// Room that a peer keeps for what its shards must write when the disk, or a quota of the file
// system, is used up: deletions of points, and the tables and checkpoints that give room back. One
// file `write-reserve` in the storage folder, taken while there is plenty; anybody may remove it.
// How to use: start() once; where a write finds no room, release_space() and try again; while the
// reserve is_released(), refuse what adds data, and maintain() now and then, which takes it back. Sizes in
// bytes. Thread safety: all methods. Ownership: the file stays when the process ends, and with it
// whether it is given. Errors: none; where the file cannot be made there is no reserve.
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
        /// Is to be free beside it when it is first taken, ...
        std::uint64_t initial_headroom = std::uint64_t{512} << 20U;
        /// ... and when it is taken back.
        std::uint64_t reacquire_headroom = std::uint64_t{16} << 20U;
    };

    explicit WriteReserve(std::string directory) : WriteReserve(std::move(directory), Sizes()) {}
    /// `sizes`: given by tests.
    WriteReserve(std::string directory, Sizes sizes);

    void start();
    void maintain();
    [[nodiscard]] std::uint64_t bytes() const { return sizes_.reserve; }
    [[nodiscard]] bool is_released() const { return released_.load(std::memory_order_relaxed); }
    /// How often room was made; to be read before the write that release_space() is told of.
    [[nodiscard]] std::uint64_t release_count() const { return release_count_.load(); }
    /// True: there may be room now that the write did not find.
    [[nodiscard]] bool release_space(std::uint64_t release_count);
    /// While it is given: half of it is for what other copies of a shard let in.
    [[nodiscard]] bool admit_replicated(std::uint64_t bytes);

  private:
    bool acquire(std::uint64_t beside);
    void set_released(bool given);

    const std::string directory_;
    const std::string file_;
    const std::string released_marker_;   // there while it is given
    const std::string probe_;  // there while the reserve is taken
    const Sizes sizes_;
    std::atomic<bool> released_{false};
    std::atomic<std::uint64_t> release_count_{0};
    std::atomic<std::uint64_t> replicated_bytes_{0};
    std::atomic<TimePoint> next_check_{TimePoint{}};

    std::mutex mutex_;  // of the files
    bool held_ = false;
    TimePoint next_commit_{};
};

/// Of the disk that the stores of these resources are on. REQUIRES: none of them is open yet.
void set_write_reserve(SharedResources& shared, std::shared_ptr<WriteReserve> reserve);
/// Null: there is none.
[[nodiscard]] const std::shared_ptr<WriteReserve>& write_reserve_of(const SharedResources& shared);

}  // namespace qdrantd::storage
