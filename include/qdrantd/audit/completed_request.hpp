// SPDX-License-Identifier: Apache-2.0
// What a door knows of a request that it answered, and what the audit log says of it. Thread
// safety: pure functions. Ownership: texts are borrowed for the call.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include <qdrantd/audit/audit_log.hpp>

namespace qdrantd::audit {

struct CompletedRequest {
    std::string_view operation;  // empty: recorded only where it was refused
    std::string_view api;        // the path of REST, or the method of gRPC
    const access::Caller& caller;
    std::string_view collection = {};
    std::string_view remote = {};     // the address at the other end of the connection
    std::string_view forwarded = {};  // the header in which a proxy tells whom it speaks for
    std::string_view tracing_id = {};
    std::string_view rejection = {};  // why the caller may not; empty: he may
};

/// Headers whose first one that is there is the tracing id, and those for `forwarded`.
inline constexpr std::array<const char*, 3> kTracingHeaders{"x-request-id", "x-tracing-id",
                                                            "traceparent"};
inline constexpr std::array<const char*, 2> kForwardedHeaders{"forwarded", "x-forwarded-for"};

/// Nothing for what is not recorded.
std::optional<Event> make_event(const CompletedRequest& answered, const Options& options);

}  // namespace qdrantd::audit
