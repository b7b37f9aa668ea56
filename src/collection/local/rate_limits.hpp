// SPDX-License-Identifier: Apache-2.0
// How many operations one replica of a shard serves per minute: a token bucket each for reads and
// writes (spec operations.md §5.2), full at the start. How to use: set() the limits, then charge()
// before the work. Costs one atomic load while nothing is limited. Thread safety: all methods.
// Errors: kRateLimited, with the time to wait unless the request is larger than the bucket.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/strict_mode.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::collection {

class TokenBucket {
  public:
    TokenBucket(std::uint64_t per_minute, TimePoint now);

    [[nodiscard]] std::uint64_t per_minute() const { return per_minute_; }
    /// `what` is "Read" or "Write".
    Status take(std::uint64_t tokens, TimePoint now, const char* what);

  private:
    std::uint64_t per_minute_;
    double tokens_;
    TimePoint refilled_;
};

class RateLimits {
  public:
    explicit RateLimits(const Clock& clock = SystemClock::instance()) : clock_(clock) {}

    /// Buckets whose limit stays keep what is in them. None unless strict mode is enabled.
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
    std::mutex mutex_;  // guards what follows
    Limiter reads_;
    Limiter writes_;
};

/// The read tokens of one query stage: those of its vectors, at least 1, plus its filter
/// conditions.
[[nodiscard]] std::uint64_t query_cost(const model::QueryRequest& request);
/// Points that the operation names, at least 1; none where a filter chooses them.
[[nodiscard]] std::optional<std::uint64_t> explicit_point_count(const model::UpdateOperation& operation);
/// The filter that chooses the points, where explicit_point_count() is none.
[[nodiscard]] const model::Filter* selector_filter(const model::UpdateOperation& operation);

}  // namespace qdrantd::collection
