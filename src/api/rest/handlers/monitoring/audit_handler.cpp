// SPDX-License-Identifier: Apache-2.0
// The handler for POST /audit/logs.
#include <fmt/format.h>

#include <qdrantd/model/filter/datetime.hpp>

#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// An audit record has fewer fields than this.
constexpr std::size_t kFilterFieldsMax = 16;

Result<std::optional<std::int64_t>> optional_audit_time(const JsonValue* value) {
    if (value == nullptr) return std::optional<std::int64_t>();
    QD_ASSIGN(const auto text, value->string());
    const auto time = model::parse_datetime(text);
    if (!time) return value->fail("expected a date and time such as 2026-01-01T00:00:00Z");
    return time;
}

Result<audit::Query> decode_audit_query(const JsonValue& root) {
    constexpr std::array<Field, 4> kNames{{{"time_from"}, {"time_to"}, {"limit"}, {"filters"}}};
    constexpr model::CountBounds kLimit{1, 10'000};
    QD_ASSIGN(const auto fields, read_fields(root, kNames, "struct AuditLogRequest"));
    audit::Query query;
    QD_ASSIGN(query.from, optional_audit_time(fields[0]));
    QD_ASSIGN(query.to, optional_audit_time(fields[1]));
    QD_ASSIGN(const auto limit, optional_within(fields[2], kLimit));
    if (limit) query.limit = *limit;
    if (fields[3] == nullptr) return query;
    if (!fields[3]->is(JsonValue::Kind::kObject)) return fields[3]->wrong_type("a map");
    JsonObject filters(*fields[3], true);
    std::string_view name;
    for (JsonValue value; filters.next(name, value);) {
        QD_ASSIGN(query.filters[std::string(name)], decode_string(value));
    }
    if (query.filters.size() > kFilterFieldsMax)
        fields[3]->issue(fmt::format("at most {} fields", kFilterFieldsMax));
    return query;
}

void query_audit_log(const Services& services, Request& request, Responder responder) {
    const auto& options = services.options;
    if (!options.audit || options.audit_search == nullptr) {
        return responder.error({ErrorCode::kBadRequest, options.audit_configured
                                                            ? "Audit logging is not enabled"
                                                            : "Audit logging is not configured"});
    }
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto context = params->read_context(options.read_timeout);
    if (!context.ok()) return responder.reject(context.error());
    auto query = decode_body(request, decode_audit_query);
    if (!query.ok()) return responder.reject(query.error());
    options.audit_search->search(
        *std::move(query), context->deadline,
        [responder = std::move(responder)](Result<std::vector<std::string>> lines) mutable {
            if (!lines.ok()) return responder.error(lines.error());
            responder.ok([&](std::string& out) {
                out += R"({"entries":[)";
                out += fmt::format("{}", fmt::join(*lines, ","));
                out += "]}";
            });
        });
}

}  // namespace

void add_audit_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kPost, "/audit/logs", query_audit_log);
}

}  // namespace qdrantd::rest
