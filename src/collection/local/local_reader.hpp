// SPDX-License-Identifier: Apache-2.0
// Runs the reads of a local shard on the search pool. A read passes the read barrier if it must be
// current, waits for the payload indexes that it needs, is charged to the rate limit, and is
// metered.
// Thread safety: all methods.
// Ownership: borrows the handle and the rate limits.
#pragma once

#include <atomic>
#include <memory>

#include <qdrantd/collection/usage_observer.hpp>

#include "collection/local/rate_limits.hpp"
#include "collection/local/shard_handle.hpp"

namespace qdrantd::collection {

class LocalReader {
  public:
    /// `observer` may be null.
    LocalReader(ShardHandle& handle, RateLimits& rates, std::shared_ptr<UsageObserver> observer)
        : handle_(handle), rates_(rates), observer_(std::move(observer)) {}

    void read(SharedRequest request, ReadOptions options, Reply<ShardResponse> reply);
    /// Estimates how many points a write by `filter` affects. The read itself is free.
    void count_affected(const model::Filter& filter, Deadline deadline, Reply<std::uint64_t> reply);

  private:
    struct Read {
        SharedRequest request;
        ReadOptions options;
        Reply<ShardResponse> reply;
        bool is_free = false;           // neither charged nor metered
        shard::Shard* shard = nullptr;  // pinned by `reply`
    };
    using ReadPtr = std::shared_ptr<Read>;

    [[nodiscard]] bool needs_barrier(const Read& read) const {
        return handle_.replicated() && !read.options.stale_allowed;
    }
    /// True if no other replica can have accepted a write that this one does not know about.
    [[nodiscard]] bool is_leased() const;
    /// Runs a short query on the calling thread, and returns whether it did.
    bool try_inline(const ReadPtr& read);

    // The stages of a read, in order.
    void enqueue(const ReadPtr& read);
    void start(const ReadPtr& read, PinnedShard shard);
    void pass_barrier(const ReadPtr& read);
    void wait_for_indexes(const ReadPtr& read);
    void finish(Read& read);
    Result<ShardResponse> execute(const Read& read);
    void report_usage(const Read& read, model::ReadReport report, Duration took);

    ShardHandle& handle_;
    RateLimits& rates_;
    const std::shared_ptr<UsageObserver> observer_;
    std::atomic<TimePoint> stalled_until_{TimePoint{}};  // no inline searches before this time
};

}  // namespace qdrantd::collection
