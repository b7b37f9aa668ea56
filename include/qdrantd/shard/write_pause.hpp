// SPDX-License-Identifier: Apache-2.0
// Holds the new writes of all shards of a process for a moment, so that their files can be linked
// as of one moment (docs/backups.md). Writes that were let through before go on, and are answered.
// How to use: ShardOptions::pause; begin() and end() around the moment. Thread safety: all methods.
// Ownership: a waiting write belongs to the pause; its shard calls drain() before it goes. Errors:
// kUnavailable from begin() while another pause lasts. Limits: a pause ends by itself; who waits
// has its room in the queue of its shard, which bounds them.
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

    /// From its return on no write begins, until end() or for as long as `most`.
    Result<std::uint64_t> begin(Duration most);
    /// Whether that pause lasted until now. What waited runs on this thread, and must not block.
    bool end(std::uint64_t pause);

    [[nodiscard]] bool is_active() const { return active_.load(); }
    /// Runs `write` now, or when the pause ends.
    void pass(const void* shard, Task write);
    /// Runs what waits of that shard, and returns once none of it runs.
    void drain(const void* shard);

  private:
    WritePause() = default;
    using Lock = std::unique_lock<std::mutex>;
    void run(Lock& lock, const void* shard, Task write);

    std::atomic<bool> active_{false};
    std::mutex mutex_;
    std::condition_variable ran_;
    std::uint64_t number_ = 0;  // of the newest pause
    std::deque<std::pair<const void*, Task>> waiting_;
    std::map<const void*, std::size_t> running_;
};

}  // namespace qdrantd::shard
