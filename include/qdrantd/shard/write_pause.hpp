// SPDX-License-Identifier: Apache-2.0
// Briefly pauses new writes on all shards of a process, so that a backup can link their files at
// one point in time (docs/operations/backups.md). Writes that were admitted earlier complete.
// Usage: pass it in ShardOptions::pause, and call begin() and end() around the linking.
// Thread safety: all methods are thread-safe.
// Ownership: the pause owns the waiting writes, so a shard calls drain() before it stops.
// Errors: begin() returns kUnavailable while another pause is active.
// Limits: a pause expires by itself. Waiting writes hold queue permits, which bounds their number.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

class WritePause : public std::enable_shared_from_this<WritePause> {
  public:
    static std::shared_ptr<WritePause> make() {
        return std::shared_ptr<WritePause>(new WritePause());
    }

    /// Holds all new writes until end() is called or `duration_max` passes. Returns the pause's id.
    Result<std::uint64_t> begin(Duration duration_max);
    /// Returns whether that pause was still active. The waiting writes run on this thread, and must
    /// not block.
    bool end(std::uint64_t pause);

    [[nodiscard]] bool is_active() const { return active_.load(); }
    /// Runs `write` now, or when the pause ends.
    void pass(const void* shard, Task write);
    /// Runs the waiting writes of `shard`, and returns once none of them is running.
    void drain(const void* shard);

  private:
    WritePause() = default;
    using Lock = std::unique_lock<std::mutex>;
    void run(Lock& lock, const void* shard, Task write);

    std::atomic<bool> active_{false};
    std::mutex mutex_;
    std::condition_variable ran_;
    std::uint64_t number_ = 0;  // the id of the latest pause
    std::deque<std::pair<const void*, Task>> waiting_;
    std::map<const void*, std::size_t> running_;
};

}  // namespace qdrantd::shard
