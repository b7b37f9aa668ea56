// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/completed_request.hpp>

namespace qdrantd::audit {

std::optional<Event> make_event(const CompletedRequest& request, const Options& options) {
    const bool denied = !request.rejection.empty();
    if (request.operation.empty() && !denied) return std::nullopt;
    // A request that failed authentication never reached an operation.
    const bool unauthenticated = denied && request.caller.auth_method == access::AuthMethod::kNone;
    const bool forwarded = options.trust_forwarded && !request.forwarded.empty();
    Event event;
    if (!unauthenticated) event.method = request.operation;
    if (unauthenticated || options.log_api) event.api = request.api;
    event.auth_method = request.caller.auth_method;
    event.subject = request.caller.subject;
    event.remote = forwarded ? request.forwarded : request.remote;
    event.collection = request.collection;
    event.tracing_id = request.tracing_id;
    event.denied = denied;
    event.error = request.rejection;
    return event;
}

}  // namespace qdrantd::audit
