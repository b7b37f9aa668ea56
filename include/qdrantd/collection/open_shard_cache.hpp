// SPDX-License-Identifier: Apache-2.0
// Bounds the resources of open shards by closing idle ones, least recently used first (decision
// 0013). Under memory pressure, it also closes small idle shards while it is below its limits.
// How to use: create one cache per process and pass it to every collection. A shard calls enter()
// before it opens and leaves by destroying its Registration. The owner calls stop() before it
// releases the cache or stops the executor.
// Thread safety: all methods.
// Ownership: borrows the executor and holds weak references to the shards.
// Errors: kUnavailable if the cache is full and every shard stays busy until the timeout.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::collection {

/// A shard that can be closed and reopened later.
class ClosableShard {
  public:
    virtual ~ClosableShard() = default;
    /// Closes the shard unless it is in use, and returns whether it did. Blocks on disk I/O.
    virtual bool close_if_idle() = 0;
    /// The value of OpenShardCache::tick() at the shard's last use.
    [[nodiscard]] virtual std::uint64_t last_used() const = 0;
    /// The approximate number of file descriptors that the shard holds; 0 until it is open.
    [[nodiscard]] virtual std::size_t open_files() = 0;
    /// The approximate anonymous memory of the shard's data; 0 unless it is open.
    [[nodiscard]] virtual std::uint64_t memory_bytes() = 0;
    /// True if the shard is never evicted.
    [[nodiscard]] virtual bool is_pinned_open() const = 0;
};

class OpenShardCache : public std::enable_shared_from_this<OpenShardCache> {
  public:
    struct Limits {
        /// `files` is the soft limit on file descriptors, enforced by closing idle shards. If all
        /// shards are busy, more may open, up to the hard limit `files_max`.
        std::size_t files = 6000;
        std::size_t files_max = 8000;
        std::size_t shards = 4096;  // a soft limit that bounds memory; there is no hard one
        Duration wait_timeout = std::chrono::seconds(5);  // how long enter() waits for capacity
    };
    /// The descriptors that a newly opened shard is assumed to hold: five tables, plus the other
    /// files of its store.
    static constexpr std::size_t kInitialFilesEstimate = 10;

    /// Background eviction runs on `closers`, which must tolerate blocking disk I/O.
    static std::shared_ptr<OpenShardCache> make(Limits limits, Executor& closers);

    /// The entry of one open shard. Destroying it removes the shard from the cache.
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

    /// Registers a shard. If the cache is full, closes other shards, which blocks on disk I/O.
    Result<Registration> enter(std::weak_ptr<ClosableShard> shard);
    /// A logical clock that counts calls of enter(), and evictions under memory pressure. Shards
    /// use it to record their last use cheaply.
    [[nodiscard]] std::uint64_t tick() const { return tick_.load(std::memory_order_relaxed); }
    /// True if one more shard can open without an eviction.
    [[nodiscard]] bool has_capacity() const;
    /// True if `shards` more shards that are pinned open would fit.
    [[nodiscard]] bool could_keep_open(std::size_t shards) const;
    [[nodiscard]] std::size_t count() const;
    /// Refreshes the descriptor count of every shard, and evicts shards if the cache is nearly
    /// full. Also runs periodically. Blocks on disk I/O.
    void run_eviction();
    /// Disables eviction, and waits for a background eviction in progress.
    void stop();

  private:
    struct Entry {
        std::uint64_t number = 0;
        std::weak_ptr<ClosableShard> shard;
        std::size_t files = kInitialFilesEstimate;
    };
    /// An entry that keeps its shard alive.
    struct PinnedEntry {
        std::uint64_t number = 0;
        std::shared_ptr<ClosableShard> shard;
        std::size_t files = 0;
    };
    struct Load {
        std::size_t files = 0;
        std::size_t shards = 0;
        [[nodiscard]] bool within(const Load& limit) const {
            return files <= limit.files && shards <= limit.shards;
        }
    };

    OpenShardCache(Limits limits, Executor& closers);
    void leave(std::uint64_t number);
    /// REQUIRES: `mutex_` is held.
    std::vector<Entry>::iterator find(std::uint64_t number);
    [[nodiscard]] std::vector<PinnedEntry> all() const;
    [[nodiscard]] Load load() const;
    [[nodiscard]] Load limits_in_eighths(std::size_t eighths) const {
        return {limits_.files * eighths / 8, limits_.shards * eighths / 8};
    }
    /// Closes idle shards other than `spared` until the load is within `limit` or none is left.
    /// If `eligible` is set, it selects the shards that may be closed.
    void evict_down_to(const Load& limit, std::uint64_t spared,
                       const std::function<bool(ClosableShard&)>& eligible = {});
    /// Closes small shards that were last used before the tick `used_before`, until `kept` shards
    /// are left.
    void evict_for_memory(std::size_t kept, std::uint64_t used_before, std::uint64_t spared);

    const Limits limits_;
    std::atomic<std::uint64_t> tick_{1};
    /// The tick that the last eviction began, if it ran under memory pressure. Otherwise 0.
    std::atomic<std::uint64_t> pressure_tick_{0};
    mutable std::mutex mutex_;
    std::condition_variable capacity_freed_;
    std::vector<Entry> entries_;  // sorted by number
    std::size_t files_ = 0;       // the sum over all entries
    std::uint64_t next_ = 1;
    std::atomic<bool> stopped_{false};
    PeriodicTask eviction_;  // declared last, because it uses the other members
};

}  // namespace qdrantd::collection
