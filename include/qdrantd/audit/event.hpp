// SPDX-License-Identifier: Apache-2.0
// One line of the audit log: who asked for what, and whether he was let (spec operations.md §2.7).
// Thread safety: values and pure functions. Units: microseconds since 1970, UTC. Invariants: a line
// is one JSON object of texts, begins with its time, and has at most kLineBytesMax bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/access/caller.hpp>

namespace qdrantd::audit {

inline constexpr std::size_t kLineBytesMax = 64U << 10;

/// Texts that are empty are left out of the line.
struct Event {
    std::int64_t time = 0;    // set by AuditLog::record()
    std::string_view method;  // the operation; lives as long as the program
    std::string api;          // the path of REST, or the method of gRPC
    access::AuthMethod auth_method = access::AuthMethod::kNone;
    std::string subject;  // of the caller's token
    std::string remote;   // the caller's address
    std::string collection;
    std::string tracing_id;
    bool denied = false;
    std::string error;  // why
};

/// Cuts texts that callers choose, so that no line is huge: a tracing id to 256 bytes.
void truncate_fields(Event& event);
/// Without a line end. Bytes that are not UTF-8 become U+FFFD.
std::string format_line(const Event& event);

/// `"name":"value"`, as lines have it: a line with this field has this text, and no other line.
std::string format_field(std::string_view name, std::string_view value);
/// As lines begin; of equal length, and in the order of time.
std::string format_time(std::int64_t micros);
/// Empty for what is no line of the audit log.
std::string_view line_timestamp(std::string_view line);

}  // namespace qdrantd::audit
