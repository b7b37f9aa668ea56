// SPDX-License-Identifier: Apache-2.0
// Handlers that report slow requests, and payload fields that need an index.
#include <algorithm>
#include <cctype>

#include <fmt/core.h>

#include <qdrantd/model/config/collection_config_json.hpp>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// The default `limit` of GET /profiler/slow_requests.
constexpr std::uint64_t kDefaultSlowRequestLimit = 10;

/// Appends the request that would create the index.
void append_solution(JsonWriter& out, const cluster::UnindexedField& field,
                     const model::FieldSchema& schema) {
    const auto path = field.field.to_string();
    out.value({{"message", fmt::format("Index the field `{}` of collection `{}` as {}", path,
                                       field.collection, model::field_type_name(schema.type))},
               {"action",
                {{"method", "PUT"},
                 {"uri", fmt::format("/collections/{}/index", percent_encode(field.collection))},
                 {"headers", {{"content-type", "application/json"}}},
                 {"body",
                  {{"field_name", path},
                   {"field_schema", RawJson{model::encode_field_schema(schema)}}}}}}});
}

void append_issue(JsonWriter& out, const cluster::UnindexedField& field) {
    const auto path = field.field.to_string();
    const auto description =
        fmt::format("Filters on `{}` are slow in collection `{}`, which has no index for them",
                    path, field.collection);
    out.begin_object({{"id", fmt::format("UNINDEXED_FIELD/{}/{}", field.collection, path)},
                      {"description", description}});
    if (field.choices.size() == 1) {
        out.key("solution").begin_object();
        append_solution(out.key("immediate"), field, field.choices.front());
        out.end_object();
    } else {
        out.key("solution").begin_list_object("immediate_choice");
        for (const auto& schema : field.choices)
            append_solution(out, field, schema);
        out.end_list_object();
    }
    out.members({{"timestamp", JsonTimestamp{field.at}}, {"related_collection", field.collection}});
    out.end_object();
}

void append_issues(JsonWriter& out, const std::vector<cluster::UnindexedField>& fields) {
    out.begin_object();
    out.key("issues").array(fields, append_issue);
    out.end_object();
}

void list_issues(const Services& services, Request& request, Responder responder) {
    services.usage_service->unindexed_fields(
        [caller = request.caller, responder = std::move(responder)](
            Result<std::vector<cluster::UnindexedField>> fields) mutable {
            if (!fields.ok()) return responder.error(fields.error());
            std::erase_if(*fields, [&](const auto& field) {
                return !access::can_see(*caller, field.collection);
            });
            responder.ok([&](JsonWriter& out) { append_issues(out, *fields); });
        });
}

void clear_issues(const Services& services, Request& /*request*/, Responder responder) {
    services.usage_service->clear_unindexed_fields(reply_bool(std::move(responder)));
}

void append_slow_requests(JsonWriter& out, const std::vector<cluster::SlowRequest>& requests) {
    out.begin_list_object("requests");
    for (const auto& request : requests) {
        out.value({{"collection_name", request.collection},
                   {"duration", std::chrono::duration<double>(request.took).count()},
                   {"datetime", JsonTimestamp{request.at}},
                   {"request_name", request.name},
                   {"approx_count", request.count},
                   {"peer_id", request.peer},
                   {"request_body", RawJson{request.body}}});
    }
    out.end_list_object();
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
            responder.ok([&](JsonWriter& out) { append_slow_requests(out, *requests); });
        });
}

}  // namespace

void add_profiler_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/issues", list_issues);
    add_route(router, services, Method::kDelete, "/issues", clear_issues);
    add_route(router, services, Method::kGet, "/profiler/slow_requests", slow_requests);
}

}  // namespace qdrantd::rest
