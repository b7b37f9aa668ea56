// SPDX-License-Identifier: Apache-2.0
// Room for parsing stored payloads while reading: a parsed document takes a dozen times its text
// and more, and every thread that searches may have one. How to use: reserve_parse_memory() before
// parsing, keep the Hold as long as the document is. Thread safety: free functions; whoever waits
// must hold no such room. Errors: none; see reserve_parse_memory().
#pragma once

#include <cstddef>
#include <optional>

#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/deadline.hpp>

namespace qdrantd::model {

/// Texts below it take no room: there are no more of them at once than threads.
inline constexpr std::size_t kUnbudgetedParseBytesMax = std::size_t{1} << 20;
/// Of all documents together; a larger one is parsed when there is no other.
inline constexpr std::size_t kParseBudgetBytes = std::size_t{512} << 20;

/// Room for the parsed form of a text of `text_bytes`; nothing when none came free in time.
std::optional<ByteBudget::Reservation> reserve_parse_memory(std::size_t text_bytes, Deadline deadline);

}  // namespace qdrantd::model
