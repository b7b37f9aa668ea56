// SPDX-License-Identifier: Apache-2.0
// A point in the answer to a query, as slot. Thread safety: value.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::segment {

struct RankedSlot {
    Slot slot = kNoSlot;
    float score = 1.0F;  // as the client sees it
    std::optional<std::variant<std::int64_t, double>> order_value = {};
};

}  // namespace qdrantd::segment
