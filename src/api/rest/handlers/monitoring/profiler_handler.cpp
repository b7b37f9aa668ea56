// SPDX-License-Identifier: Apache-2.0
// Handlers that report slow requests, and payload fields that need an index.
#include <algorithm>
#include <cctype>

#include <fmt/core.h>

#include <qdrantd/model/config/collection_config_json.hpp>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

/// The default `limit` of GET /profiler/slow_requests.
constexpr std::uint64_t kDefaultSlowRequestLimit = 10;

/// Appends an object whose only field is the array `name`.
template <typename Entry>
void append_entries(std::string& out, std::string_view name, const std::vector<Entry>& entries,
                    void (*append)(std::string&, const Entry&)) {
    out += fmt::format(R"({{"{}":[)", name);
    for (std::size_t i = 0; i < entries.size(); ++i) {
        if (i > 0) out.push_back(',');
        append(out, entries[i]);
    }
    out += "]}";
}

/// Appends the request that would create the index.
void append_solution(std::string& out, const cluster::UnindexedField& field,
                     const model::FieldSchema& schema) {
    const auto path = field.field.to_string();
    out += R"({"message":)";
    append_json_string(out, fmt::format("Index the field `{}` of collection `{}` as {}", path,
                                        field.collection, model::field_type_name(schema.type)));
    out += R"(,"action":{"method":"PUT","uri":)";
    append_json_string(out, fmt::format("/collections/{}/index", percent_encode(field.collection)));
    out += R"(,"headers":{"content-type":"application/json"},"body":{"field_name":)";
    append_json_string(out, path);
    out += R"(,"field_schema":)";
    out += model::encode_field_schema(schema);
    out += "}}}";
}

void append_issue(std::string& out, const cluster::UnindexedField& field) {
    const auto path = field.field.to_string();
    out += R"({"id":)";
    append_json_string(out, fmt::format("UNINDEXED_FIELD/{}/{}", field.collection, path));
    out += R"(,"description":)";
    append_json_string(out, fmt::format("Filters on `{}` are slow in collection `{}`, which has no "
                                        "index for them",
                                        path, field.collection));
    out += R"(,"solution":)";
    if (field.choices.size() == 1) {
        out += R"({"immediate":)";
        append_solution(out, field, field.choices.front());
    } else {
        out += R"({"immediate_choice":[)";
        for (std::size_t i = 0; i < field.choices.size(); ++i) {
            if (i > 0) out.push_back(',');
            append_solution(out, field, field.choices[i]);
        }
        out.push_back(']');
    }
    out += R"(},"timestamp":)";
    append_timestamp(out, field.at);
    out += R"(,"related_collection":)";
    append_json_string(out, field.collection);
    out.push_back('}');
}

void list_issues(const Services& services, Request& request, Responder responder) {
    services.usage_service->unindexed_fields(
        [caller = request.caller, responder = std::move(responder)](
            Result<std::vector<cluster::UnindexedField>> fields) mutable {
            if (!fields.ok()) return responder.error(fields.error());
            std::erase_if(*fields, [&](const auto& field) {
                return !access::can_see(*caller, field.collection);
            });
            responder.ok(
                [&](std::string& out) { append_entries(out, "issues", *fields, append_issue); });
        });
}

void clear_issues(const Services& services, Request& /*request*/, Responder responder) {
    services.usage_service->clear_unindexed_fields(reply_bool(std::move(responder)));
}

void append_slow_request(std::string& out, const cluster::SlowRequest& request) {
    out += R"({"collection_name":)";
    append_json_string(out, request.collection);
    out += R"(,"duration":)";
    append_f64(out, std::chrono::duration<double>(request.took).count());
    out += R"(,"datetime":)";
    append_timestamp(out, request.at);
    out += R"(,"request_name":)";
    append_json_string(out, request.name);
    out += R"(,"approx_count":)";
    append_int(out, request.count);
    if (request.peer) {
        out += R"(,"peer_id":)";
        append_int(out, request.peer->value);
    }
    out += R"(,"request_body":)";
    out += request.body;
    out.push_back('}');
}

void slow_requests(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto limit = params->number("limit");
    if (!limit.ok()) return responder.reject(limit.error());
    services.usage_service->slow_requests(
        [name = std::string(params->find("request").value_or("")),
         count_max = limit->value_or(kDefaultSlowRequestLimit), responder = std::move(responder)](
            Result<std::vector<cluster::SlowRequest>> requests) mutable {
            if (!requests.ok()) return responder.error(requests.error());
            std::erase_if(*requests, [&](const auto& entry) {
                return entry.name.find(name) == entry.name.npos;
            });
            if (requests->size() > count_max) requests->resize(static_cast<std::size_t>(count_max));
            responder.ok([&](std::string& out) {
                append_entries(out, "requests", *requests, append_slow_request);
            });
        });
}

}  // namespace

void add_profiler_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/issues", list_issues);
    add_route(router, services, Method::kDelete, "/issues", clear_issues);
    add_route(router, services, Method::kGet, "/profiler/slow_requests", slow_requests);
}

}  // namespace qdrantd::rest
