// SPDX-License-Identifier: Apache-2.0
// The instant by which a request must complete. The API front end creates it once, and it is passed
// by value to every hop. A deadline may carry a stop token: once the client has disconnected, it
// counts as passed, so every loop that honours deadlines also honours cancellation.
// Thread safety: a value type.
#pragma once

#include <optional>
#include <stop_token>
#include <utility>

#include <qdrantd/base/clock.hpp>

namespace qdrantd {

class Deadline {
  public:
    static Deadline never() { return Deadline(TimePoint::max()); }
    static Deadline at(TimePoint when) { return Deadline(when); }
    static Deadline after(Duration time, const Clock& clock = SystemClock::instance()) {
        return Deadline(clock.now() + time);
    }

    /// The same instant, which also passes as soon as a stop is requested. Only for work that may
    /// be abandoned at any point: reads, not writes.
    [[nodiscard]] Deadline cancelled_by(std::stop_token token) const {
        Deadline cancellable(when_);
        cancellable.token_ = std::move(token);
        return cancellable;
    }

    /// For code that waits instead of polling passed().
    [[nodiscard]] const std::stop_token& token() const { return token_; }
    [[nodiscard]] bool cancelled() const { return token_.stop_requested(); }
    [[nodiscard]] bool is_never() const { return when_ == TimePoint::max(); }
    [[nodiscard]] TimePoint when() const { return when_; }
    [[nodiscard]] bool passed(const Clock& clock = SystemClock::instance()) const {
        return cancelled() || (!is_never() && clock.now() >= when_);
    }
    /// Returns the remaining time, which is never negative, or a year if there is no deadline.
    [[nodiscard]] Duration left(const Clock& clock = SystemClock::instance()) const {
        if (cancelled()) return Duration::zero();
        if (is_never()) return std::chrono::hours(24 * 365);
        const auto now = clock.now();
        return now >= when_ ? Duration::zero() : when_ - now;
    }

  private:
    explicit Deadline(TimePoint when) : when_(when) {}
    TimePoint when_;
    std::stop_token token_;
};

}  // namespace qdrantd
