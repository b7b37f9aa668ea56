// SPDX-License-Identifier: Apache-2.0
#include "api/rest/server/request_record.hpp"

#include <array>

#include <qdrantd/audit/completed_request.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::rest {

namespace {

/// The endpoint name of unknown paths in GET /telemetry.
constexpr std::string_view kUnknownEndpoint = "unknown";

std::string_view method_name(Method method) {
    constexpr std::array<std::string_view, 8> kNames{"GET",    "POST", "PUT",     "PATCH",
                                                     "DELETE", "HEAD", "OPTIONS", "OTHER"};
    return kNames[static_cast<std::size_t>(method)];
}

void write_audit_event(audit::AuditLog& log, const RequestRecord& record) {
    auto event =
        audit::make_event({record.route != nullptr ? record.route->operation : std::string_view(),
                           record.path, *record.caller, record.collection, record.client,
                           record.forwarded, record.tracing_id, record.rejection},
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
    RequestRecord record;
    record.method = request.method;
    record.route = request.route;
    record.caller = request.caller;
    record.path = request.path;
    record.client = client;
    record.collection = collection_of(request);
    return record;
}

void record_request(const Options& options, const RequestRecord& record) {
    static auto& responses =
        counter("qdrantd_rest_answers_total", "REST responses over all endpoints");
    responses.add();
    const auto endpoint = record.route != nullptr ? record.route->pattern : kUnknownEndpoint;
    const auto status = static_cast<int>(record.status);
    options.statistics->rest.record({method_name(record.method), endpoint, status,
                                     status >= 200 && status < 300, record.collection,
                                     record.latency});
    if (options.audit) write_audit_event(*options.audit, record);
}

}  // namespace qdrantd::rest
