// SPDX-License-Identifier: Apache-2.0
#include "api/rest/server/request_record.hpp"

#include <array>

#include <qdrantd/audit/completed_request.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::rest {

namespace {

/// As in the keys of GET /telemetry.
constexpr std::string_view kUnknownEndpoint = "unknown";

std::string_view method_name(Method method) {
    constexpr std::array<std::string_view, 8> kNames{"GET",    "POST", "PUT",     "PATCH",
                                                     "DELETE", "HEAD", "OPTIONS", "OTHER"};
    return kNames[static_cast<std::size_t>(method)];
}

void record(audit::AuditLog& log, const RequestRecord& served) {
    auto event =
        audit::make_event({served.route != nullptr ? served.route->operation : std::string_view(),
                         served.path, *served.caller, served.collection, served.client,
                         served.forwarded, served.tracing_id, served.rejection},
                        log.options());
    if (event) log.record(*std::move(event));
}

}  // namespace

std::string_view collection_of(const Request& request) {
    const bool named = request.route != nullptr && !request.params.empty() &&
                       request.route->pattern.starts_with("/collections/{collection_name}");
    return named ? std::string_view(request.params.front()) : std::string_view();
}

RequestRecord begin_request_record(const Request& request, const std::string& client) {
    RequestRecord served;
    served.method = request.method;
    served.route = request.route;
    served.caller = request.caller;
    served.path = request.path;
    served.client = client;
    served.collection = collection_of(request);
    return served;
}

void record_request(const Options& options, const RequestRecord& served) {
    static auto& answers = counter("qdrantd_rest_answers_total", "Requests answered by REST");
    answers.add();
    const auto endpoint = served.route != nullptr ? served.route->pattern : kUnknownEndpoint;
    const auto status = static_cast<int>(served.status);
    options.served->rest.record({method_name(served.method), endpoint, status,
                                 status >= 200 && status < 300, served.collection, served.latency});
    if (options.audit) record(*options.audit, served);
}

}  // namespace qdrantd::rest
