// SPDX-License-Identifier: Apache-2.0
// Writers who wait until readers see what they wrote, where points are hidden until they are
// indexed (spec data.md §3.12). How to use: keep() a waiter whose operation is applied; poll()
// whenever more may be shown. Thread safety: all methods. Ownership: shares the waiters, which
// answer themselves at their deadlines. Errors: none; who is not told before this ends is told that
// the waiting ended.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>

#include "shard/write/update_waiter.hpp"

namespace qdrantd::shard {

class VisibilityWaiters {
  public:
    /// The last operation that readers see; nothing while the shard is not open.
    using VisibleSeqFunction = std::function<std::optional<OpSeq>()>;
    explicit VisibilityWaiters(VisibleSeqFunction shown) : visible_seq_(std::move(shown)) {}

    /// Whether anything may be hidden.
    void set_active(bool active) { active_.store(active); }
    /// True: the waiter is answered once operation `seq` shows. False: it does.
    bool keep(const std::shared_ptr<UpdateWaiter>& waiter, OpSeq seq);
    void poll();
    /// Answers everybody, and later ones at once.
    void end();

  private:
    using Waiting = std::multimap<OpSeq, std::shared_ptr<UpdateWaiter>>;

    const VisibleSeqFunction visible_seq_;
    std::atomic<bool> active_{false};
    std::mutex mutex_;
    bool ended_ = false;
    Waiting waiting_;
};

}  // namespace qdrantd::shard
