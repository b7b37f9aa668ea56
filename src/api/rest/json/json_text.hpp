// SPDX-License-Identifier: Apache-2.0
// Appends JSON values to a string. A float takes the shortest form that round-trips, and gets `.0`
// if it is integral.
// Thread safety: all functions are stateless.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace qdrantd::rest {

/// Writes NaN and infinities as null, because JSON cannot represent them.
void append_f32(std::string& out, float value);
/// Appends the values separated by commas, without brackets.
void append_f32s(std::string& out, std::span<const float> values);
void append_f64(std::string& out, double value);
void append_int(std::string& out, std::uint64_t value);
void append_int(std::string& out, std::int64_t value);
/// Appends a quoted RFC 3339 timestamp in UTC. `micros` counts from the Unix epoch.
void append_timestamp(std::string& out, std::int64_t micros);
/// Appends a quoted string. Invalid UTF-8 bytes become U+FFFD, so that the output stays valid JSON.
void append_json_string(std::string& out, std::string_view text);

/// Returns whether `text` is well-formed UTF-8 (RFC 3629).
bool is_utf8(std::string_view text);

}  // namespace qdrantd::rest
