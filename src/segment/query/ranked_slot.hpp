// SPDX-License-Identifier: Apache-2.0
// A query result, identified by its slot.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::segment {

struct RankedSlot {
    Slot slot = kNoSlot;
    float score = 1.0F;  // the score that the client sees
    std::optional<std::variant<std::int64_t, double>> order_value = {};
};

}  // namespace qdrantd::segment
