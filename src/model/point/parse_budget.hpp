// SPDX-License-Identifier: Apache-2.0
// A process-wide memory budget for parsing stored payloads during reads. A parsed document takes
// over a dozen times the size of its text, and every search thread may hold one.
// How to use: call reserve_parse_memory() before parsing, and keep the reservation as long as the
// document.
// Thread safety: thread-safe. To avoid deadlock, the caller must not hold another reservation.
#pragma once

#include <cstddef>
#include <optional>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/memory/byte_budget.hpp>

namespace qdrantd::model {

/// Smaller texts need no reservation, because the number of threads bounds their total.
inline constexpr std::size_t kUnbudgetedParseBytesMax = std::size_t{1} << 20;
/// The budget for all documents together. A larger document is parsed when no other is.
inline constexpr std::size_t kParseBudgetBytes = std::size_t{512} << 20;

/// Reserves memory to parse a text of `text_bytes`. Returns nullopt if the deadline passes first.
std::optional<ByteBudget::Reservation> reserve_parse_memory(std::size_t text_bytes,
                                                            Deadline deadline);

}  // namespace qdrantd::model
