// SPDX-License-Identifier: Apache-2.0
// Keeps the open shards within what the process may spend on them: closes idle ones, that used
// longest ago first (docs/decisions/0013-idle-shards-are-closed.md). How to use: one object for the
// process, given to its collections; a shard enters before it opens, and leaves by the end of its
// place. stop() before the executor ends. Thread safety: all methods. Ownership: borrows the
// executor; knows the shards weakly. Errors: kUnavailable where there is no room, and none becomes
// free in time because all shards are at work.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::collection {

/// A shard that can be opened again.
class ClosableShard {
  public:
    virtual ~ClosableShard() = default;
    /// Closes it, unless it is in use. Blocks on the disk. Returns whether it is closed now.
    virtual bool close_if_idle() = 0;
    /// The tick() of its last use.
    [[nodiscard]] virtual std::uint64_t last_used() const = 0;
    /// Descriptors that it holds, roughly; 0 while it is not open yet.
    [[nodiscard]] virtual std::size_t open_files() = 0;
    /// It will not be closed for others.
    [[nodiscard]] virtual bool is_pinned_open() const = 0;
};

class OpenShardCache : public std::enable_shared_from_this<OpenShardCache> {
  public:
    struct Limits {
        /// Of descriptors. Idle shards are closed to hold no more; where all are at work, others
        /// open all the same, up to `files_max`.
        std::size_t files = 6000;
        std::size_t files_max = 8000;
        std::size_t shards = 4096;  // for their memory; as `files`, without a second limit
        Duration wait_timeout = std::chrono::seconds(5);  // of who finds no room
    };
    /// What a shard is taken to hold when it opens: five tables, and the files of the store.
    static constexpr std::size_t kInitialFilesEstimate = 10;

    /// `closers` may block on the disk; shards are closed there ahead of need.
    static std::shared_ptr<OpenShardCache> make(Limits limits, Executor& closers);
    ~OpenShardCache() { stop(); }
    OpenShardCache(const OpenShardCache&) = delete;
    OpenShardCache& operator=(const OpenShardCache&) = delete;

    /// Of one open shard.
    class Registration {
      public:
        Registration() = default;
        Registration(std::shared_ptr<OpenShardCache> shards, std::uint64_t number)
            : shards_(std::move(shards)), number_(number) {}
        Registration(Registration&& other) noexcept = default;
        Registration& operator=(Registration&& other) noexcept {
            std::swap(shards_, other.shards_);
            std::swap(number_, other.number_);
            return *this;
        }
        ~Registration() {
            if (shards_) shards_->leave(number_);
        }

      private:
        std::shared_ptr<OpenShardCache> shards_;
        std::uint64_t number_ = 0;
    };

    /// Closes others where there is no room, which blocks on the disk.
    Result<Registration> enter(std::weak_ptr<ClosableShard> shard);
    /// Counts openings; by it shards note cheaply when they were used.
    [[nodiscard]] std::uint64_t tick() const { return tick_.load(std::memory_order_relaxed); }
    /// Whether one more may open without any being closed.
    [[nodiscard]] bool has_room() const;
    /// Whether so many more would have room that stay open.
    [[nodiscard]] bool could_keep_open(std::size_t shards) const;
    [[nodiscard]] std::size_t count() const;
    /// Asks the shards what they hold by now, and closes some ahead of need. Comes by itself now
    /// and then. Blocks on the disk.
    void run_eviction();
    /// Closes nothing from now on.
    void stop();

  private:
    struct Entry {
        std::uint64_t number = 0;
        std::weak_ptr<ClosableShard> shard;
        std::size_t files = kInitialFilesEstimate;
    };
    /// An entry whose shard is kept alive meanwhile.
    struct PinnedEntry {
        std::uint64_t number = 0;
        std::shared_ptr<ClosableShard> shard;
        std::size_t files = 0;
    };
    struct Load {
        std::size_t files = 0;
        std::size_t shards = 0;
        [[nodiscard]] bool within(const Load& most) const {
            return files <= most.files && shards <= most.shards;
        }
    };

    OpenShardCache(Limits limits, Executor& closers) : limits_(limits), closers_(closers) {}
    void leave(std::uint64_t number);
    /// REQUIRES: the lock is held.
    std::vector<Entry>::iterator find(std::uint64_t number);
    [[nodiscard]] std::vector<PinnedEntry> all() const;
    [[nodiscard]] Load load() const;
    [[nodiscard]] bool stopped() const;
    [[nodiscard]] Load limits_in_eighths(std::size_t number) const {
        return {limits_.files * number / 8, limits_.shards * number / 8};
    }
    void evict_soon();
    void schedule_eviction();
    /// Closes idle shards other than `spared` until no more than `most` are held, or none is left.
    void evict_down_to(const Load& most, std::uint64_t spared);

    const Limits limits_;
    Executor& closers_;
    std::atomic<std::uint64_t> tick_{1};
    mutable std::mutex mutex_;
    std::condition_variable capacity_freed_;
    std::vector<Entry> entries_;  // in ascending order of their numbers
    std::size_t files_ = 0;       // of all entries
    std::uint64_t next_ = 1;
    bool eviction_scheduled_ = false;  // now, or soon
    bool stopped_ = false;
    Timer::Ticket timer_{};
};

}  // namespace qdrantd::collection
