// SPDX-License-Identifier: Apache-2.0
#include "model/point/parse_budget.hpp"

namespace qdrantd::model {

namespace {

/// Each byte of text takes 8 bytes of tape, 4 of structural indexes, up to 2 of strings, and two
/// copies.
constexpr std::size_t kParsedFactor = 16;

}  // namespace

std::optional<ByteBudget::Reservation> reserve_parse_memory(std::size_t text_bytes,
                                                            Deadline deadline) {
    static const auto budget = ByteBudget::make(kParseBudgetBytes);
    if (text_bytes < kUnbudgetedParseBytesMax) return ByteBudget::Reservation();
    return budget->take_until(kParsedFactor * text_bytes, deadline);
}

}  // namespace qdrantd::model
