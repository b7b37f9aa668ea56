// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/completed_request.hpp>

namespace qdrantd::audit {

std::optional<Event> make_event(const CompletedRequest& answered, const Options& options) {
    const bool denied = !answered.rejection.empty();
    if (answered.operation.empty() && !denied) return std::nullopt;
    // Whoever it was did not get as far as to ask for an operation.
    const bool stranger = denied && answered.caller.auth_method == access::AuthMethod::kNone;
    const bool forwarded = options.trust_forwarded && !answered.forwarded.empty();
    Event event;
    if (!stranger) event.method = answered.operation;
    if (stranger || options.log_api) event.api = answered.api;
    event.auth_method = answered.caller.auth_method;
    event.subject = answered.caller.subject;
    event.remote = forwarded ? answered.forwarded : answered.remote;
    event.collection = answered.collection;
    event.tracing_id = answered.tracing_id;
    event.denied = denied;
    event.error = answered.rejection;
    return event;
}

}  // namespace qdrantd::audit
