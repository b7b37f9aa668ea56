// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/response_budget.hpp>

#include <fmt/core.h>

#include <qdrantd/base/memory/memory_budget.hpp>

namespace qdrantd {

Status ResponseReservation::take(std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    const auto before = held_.bytes();
    if (bytes > limits_.response_bytes_max - std::min(before, limits_.response_bytes_max)) {
        rejected_ = true;
        return Error{ErrorCode::kBadRequest,
                     fmt::format("the response is larger than {} MiB: request fewer points "
                                 "(`limit`) or less data per point (`with_payload`, `with_vector`)",
                                 limits_.response_bytes_max >> 20U)};
    }
    // A response that is no longer small moves its whole reservation to the large budget.
    const bool becomes_large = !is_large_ && before + bytes > limits_.small_response_bytes_max;
    if (auto admitted = becomes_large ? memory_budget().admit_large_response() : Status();
        !admitted.ok()) {
        rejected_ = true;
        return admitted;
    }
    auto added = (is_large_ || becomes_large ? large_ : small_)
                     ->take(becomes_large ? before + bytes : bytes);
    if (!added) {
        rejected_ = true;
        return Error{ErrorCode::kUnavailable, "too many large responses are being sent", 1};
    }
    if (becomes_large) held_ = ByteBudget::Reservation();
    is_large_ = is_large_ || becomes_large;
    held_.join(std::move(*added));
    return {};
}

void ResponseReservation::shrink_to(std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    held_.shrink(bytes);
}

std::size_t ResponseReservation::bytes() const {
    const std::lock_guard lock(mutex_);
    return held_.bytes();
}

bool ResponseReservation::rejected() const {
    const std::lock_guard lock(mutex_);
    return rejected_;
}

ResponseBudget::ResponseBudget(const ResponseReservation::Limits& limits)
    : limits_(limits),
      small_(ByteBudget::make(limits.small_total_bytes_max)),
      large_(ByteBudget::make(limits.large_total_bytes_max)) {}

std::shared_ptr<ResponseReservation> ResponseBudget::make() const {
    return std::make_shared<ResponseReservation>(limits_, small_, large_);
}

}  // namespace qdrantd
