// SPDX-License-Identifier: Apache-2.0
// Holds the responses of `wait` writes until their points are visible, for collections that defer
// points until they are indexed (`prevent_unoptimized`).
// Usage: keep() a waiter once its operation is applied, and poll() whenever more may be visible.
// Thread safety: all methods are thread-safe.
// Ownership: shares the waiters, which time out by themselves. After end(), or while the shard is
// not open, they get their timeout response.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <mutex>
#include <optional>

#include "shard/write/update_waiter.hpp"

namespace qdrantd::shard {

class VisibilityWaiters {
  public:
    /// Returns the last visible operation, or nullopt while the shard is not open.
    using VisibleSeqFunction = std::function<std::optional<OpSeq>()>;
    explicit VisibilityWaiters(VisibleSeqFunction visible_seq)
        : visible_seq_(std::move(visible_seq)) {}

    /// Sets whether points may be deferred.
    void set_active(bool active) { active_.store(active); }
    /// Returns true if it takes over the response, and false if `seq` is already visible.
    bool keep(const std::shared_ptr<UpdateWaiter>& waiter, OpSeq seq);
    void poll();
    /// Releases all current and future waiters.
    void end();

  private:
    using Waiting = std::multimap<OpSeq, std::shared_ptr<UpdateWaiter>>;
    static constexpr std::size_t kSweepSizeMin = 64;

    /// Drops the waiters that have timed out, because their points may stay deferred indefinitely.
    /// It scans only when the map has doubled since the last scan, so the amortized cost is
    /// constant. REQUIRES: `mutex_` is held.
    void sweep_timed_out();

    const VisibleSeqFunction visible_seq_;
    std::atomic<bool> active_{false};
    std::mutex mutex_;
    bool ended_ = false;
    Waiting waiting_;
    std::size_t sweep_size_ = kSweepSizeMin;
};

}  // namespace qdrantd::shard
