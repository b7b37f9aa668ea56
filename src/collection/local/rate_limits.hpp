// SPDX-License-Identifier: Apache-2.0
// Limits the operations that one replica serves per minute, with one token bucket for reads and one
// for writes. Both start full. Without limits, a charge costs one atomic load.
// How to use: set() the limits, then call charge_read() or charge_write() before the work.
// Thread safety: all methods.
// Errors: kRateLimited, with the time to wait unless the request is larger than the bucket.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

class TokenBucket {
  public:
    TokenBucket(std::uint64_t per_minute, TimePoint now);

    [[nodiscard]] std::uint64_t per_minute() const { return per_minute_; }
    /// `kind` is "Read" or "Write", for the error message.
    Status take(std::uint64_t tokens, TimePoint now, const char* kind);

  private:
    std::uint64_t per_minute_;
    double tokens_;
    TimePoint refilled_;
};

class RateLimits {
  public:
    explicit RateLimits(const Clock& clock = SystemClock::instance()) : clock_(clock) {}

    /// A bucket whose limit is unchanged keeps its tokens. Limits apply only if strict mode is
    /// enabled.
    void set(const model::StrictMode& limits);
    [[nodiscard]] bool limits_reads() const { return reads_limited_.load(); }
    [[nodiscard]] bool limits_writes() const { return writes_limited_.load(); }
    Status charge_read(std::uint64_t tokens);
    Status charge_write(std::uint64_t tokens);

  private:
    struct Limiter {
        std::optional<TokenBucket> bucket;
        void set(std::optional<std::uint64_t> per_minute, TimePoint now);
    };

    const Clock& clock_;
    std::atomic<bool> reads_limited_{false};
    std::atomic<bool> writes_limited_{false};
    std::mutex mutex_;  // guards the members below
    Limiter reads_;
    Limiter writes_;
};

/// Returns the read tokens for one query stage: the cost of its vectors (at least 1) plus the
/// number of filter conditions.
[[nodiscard]] std::uint64_t query_cost(const model::QueryRequest& request);
[[nodiscard]] std::uint64_t read_cost(const ShardRequest& request);
/// Returns the number of points that the operation names (at least 1), or nullopt if a filter
/// selects them.
[[nodiscard]] std::optional<std::uint64_t> explicit_point_count(
    const model::UpdateOperation& operation);
/// Returns the filter that selects the points if explicit_point_count() is nullopt.
[[nodiscard]] const model::Filter* selector_filter(const model::UpdateOperation& operation);

}  // namespace qdrantd::collection
