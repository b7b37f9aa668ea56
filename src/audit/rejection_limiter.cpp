// SPDX-License-Identifier: Apache-2.0
#include "audit/rejection_limiter.hpp"

#include <utility>

#include <fmt/format.h>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::audit {

bool RejectionLimiter::should_log(std::string_view remote, TimePoint now) {
    if (logged_ == 0 || now - begin_ >= kWindow) {
        begin_ = now;
        logged_ = 0;
    }
    if (logged_ < kLoggedMax) {
        ++logged_;
        return true;
    }
    if (suppressed_++ == 0) due_ = begin_ + kWindow;
    if (addresses_.size() < kAddressesMax) addresses_.emplace(remote);
    return false;
}

std::string RejectionLimiter::take() {
    QD_ASSERT(suppressed_ > 0);
    due_ = TimePoint::max();
    const auto count = std::exchange(suppressed_, 0);
    const auto addresses = std::exchange(addresses_, {}).size();
    return fmt::format("{} more requests were refused within a minute, from {}{} address{}", count,
                       addresses == kAddressesMax ? "at least " : "", addresses,
                       addresses == 1 ? "" : "es");
}

}  // namespace qdrantd::audit
