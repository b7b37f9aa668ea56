// SPDX-License-Identifier: Apache-2.0
// Parses dates and times in every form that payloads and filters may use.
// Units: microseconds since 1970-01-01T00:00:00 UTC. Finer fractions are truncated.
// Errors: parse_filter_datetime() returns kFormat with Qdrant's text.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::model {

/// Returns nullopt if the text has no accepted form or names a day that does not exist. A leap
/// second (`:60`) is the first instant of the next minute.
std::optional<std::int64_t> parse_datetime(std::string_view text);

/// Like parse_datetime(), but returns an error for the client that sent the text.
Result<std::int64_t> parse_filter_datetime(std::string_view text);

}  // namespace qdrantd::model
