// SPDX-License-Identifier: Apache-2.0
// Decides which failed S3 requests are retried, and when: exponential backoff with jitter, within a
// time budget. Takes no clock. Thread safety: one S3Backoff per request.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/random.hpp>

namespace qdrantd::cluster {

enum class S3Outcome : std::uint8_t {
    kFinal,               // success, or a failure that a retry would repeat
    kTransient,           // the store is overloaded or had an internal error
    kUnreachable,         // no complete response arrived
    kCredentialsExpired,  // worth one retry with new credentials
};

/// Follows the retry rules of the AWS SDKs. `code` is that of the error document, or empty.
S3Outcome classify_s3_response(long status, std::string_view code);

class S3Backoff {
  public:
    /// The full `timeout` applies if the store was recently healthy, because then a long operation
    /// is probably at stake. Otherwise the budget is shorter, so that a wrong address is reported
    /// quickly and the cleanup after an outage does not wait all over again.
    S3Backoff(Duration timeout, bool recently_healthy, std::uint64_t seed)
        : timeout_(timeout), recently_healthy_(recently_healthy), random_(seed) {}

    /// The pause before the next attempt, or nothing to give up. `elapsed` counts from the first
    /// failure, and `retry_after` is what the response asked for.
    std::optional<Duration> next_pause(S3Outcome outcome, Duration elapsed, Duration retry_after);

  private:
    const Duration timeout_;
    const bool recently_healthy_;
    Random random_;
    Duration ceiling_ = std::chrono::milliseconds(200);
    bool refreshed_credentials_ = false;
};

}  // namespace qdrantd::cluster
