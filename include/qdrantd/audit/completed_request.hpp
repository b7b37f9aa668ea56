// SPDX-License-Identifier: Apache-2.0
// Converts a request that an API front end has completed into an audit event.
// Ownership: the strings are borrowed for the duration of the call.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include <qdrantd/audit/audit_log.hpp>

namespace qdrantd::audit {

struct CompletedRequest {
    std::string_view operation;  // if empty, the request is recorded only when rejected
    std::string_view api;        // the REST path or the gRPC method
    const access::Caller& caller;
    std::string_view collection = {};
    std::string_view remote = {};     // the remote address of the connection
    std::string_view forwarded = {};  // the client address that a proxy reported
    std::string_view tracing_id = {};
    std::string_view rejection = {};  // why access was denied; empty if it was granted
};

/// The headers that supply `tracing_id` and `forwarded`. The first one that is present wins.
inline constexpr std::array<const char*, 3> kTracingHeaders{"x-request-id", "x-tracing-id",
                                                            "traceparent"};
inline constexpr std::array<const char*, 2> kForwardedHeaders{"forwarded", "x-forwarded-for"};

/// Returns nullopt for a request that is not audited.
std::optional<Event> make_event(const CompletedRequest& request, const Options& options);

}  // namespace qdrantd::audit
