// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/response_budget.hpp>

#include <fmt/core.h>

namespace qdrantd {

Status ResponseReservation::take(std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    const auto before = held_.bytes();
    if (bytes > limits_.response_bytes_max - std::min(before, limits_.response_bytes_max)) {
        rejected_ = true;
        return Error{ErrorCode::kBadRequest,
                     fmt::format("the answer is larger than {} MiB: ask for fewer points at once "
                                 "(`limit`), or for less of each (`with_payload`, `with_vector`)",
                                 limits_.response_bytes_max >> 20U)};
    }
    // One that grows out of the small ones takes its place anew.
    const bool grows = !is_large_ && before + bytes > limits_.small_response_bytes_max;
    auto more = (is_large_ || grows ? large_ : small_)->take(grows ? before + bytes : bytes);
    if (!more) {
        rejected_ = true;
        return Error{ErrorCode::kUnavailable, "too many large answers are being sent", 1};
    }
    if (grows) held_ = ByteBudget::Reservation();
    is_large_ = is_large_ || grows;
    held_.join(std::move(*more));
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
