// SPDX-License-Identifier: Apache-2.0
// One line of the audit log: the caller, the operation, and whether access was granted.
// Units: microseconds since the Unix epoch, UTC.
// Invariants: a line is one JSON object with string values. It begins with its timestamp and has at
// most kLineBytesMax bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/access/caller.hpp>

namespace qdrantd::audit {

inline constexpr std::size_t kLineBytesMax = 64U << 10;

/// Empty strings are omitted from the line.
struct Event {
    std::int64_t time = 0;    // set by AuditLog::record()
    std::string_view method;  // the operation; must have static storage duration
    std::string api;          // the REST path or the gRPC method
    access::AuthMethod auth_method = access::AuthMethod::kNone;
    std::string subject;  // from the caller's token
    std::string remote;   // the caller's address
    std::string collection;
    std::string tracing_id;
    bool denied = false;
    std::string error;  // why access was denied
};

/// Truncates client-controlled fields to bound the line size (a tracing ID to 256 bytes).
void truncate_fields(Event& event);
/// Returns the line without a newline. Invalid UTF-8 is replaced with U+FFFD.
std::string format_line(const Event& event);

/// Returns `"name":"value"`. A line contains this text if and only if it has that field.
std::string format_field(std::string_view name, std::string_view value);
/// Formats a timestamp with a fixed width, so that timestamps sort chronologically as strings.
std::string format_time(std::int64_t micros);
/// Returns an empty string if `line` is not an audit log line.
std::string_view line_timestamp(std::string_view line);

}  // namespace qdrantd::audit
