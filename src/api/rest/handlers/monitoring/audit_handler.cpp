// SPDX-License-Identifier: Apache-2.0
// The handler for POST /audit/logs.
#include <fmt/format.h>

#include <qdrantd/model/filter/datetime.hpp>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// An audit record has fewer fields than this.
constexpr std::size_t kFilterFieldsMax = 16;

Result<std::int64_t> decode_audit_time(const JsonValue& value) {
    QD_ASSIGN(const auto text, value.string());
    if (const auto time = model::parse_datetime(text)) return *time;
    return value.fail("expected a date and time such as 2026-01-01T00:00:00Z");
}

Result<std::map<std::string, std::string>> decode_audit_filters(const JsonValue& value) {
    QD_ASSIGN(auto filters, decode_map(value, "a map", decode_value<std::string>));
    if (filters.size() > kFilterFieldsMax)
        value.issue(fmt::format("at most {} fields", kFilterFieldsMax));
    return filters;
}

Result<audit::Query> decode_audit_query(const JsonValue& root) {
    constexpr model::CountBounds kLimit{1, 10'000};
    audit::Query query;
    QD_TRY(read_object(root, "struct AuditLogRequest",
                       {{"time_from", query.from, decode_audit_time},
                        {"time_to", query.to, decode_audit_time},
                        {"limit", query.limit, kLimit},
                        {"filters", query.filters, decode_audit_filters}}));
    return query;
}

void append_audit_entries(JsonWriter& out, const std::vector<std::string>& lines) {
    out.begin_list_object("entries");
    for (const auto& line : lines)
        out.value(RawJson{line});
    out.end_list_object();
}

Status query_audit_log(const Services& services, Request& request, Responder& responder) {
    const auto& options = services.options;
    if (!options.audit || options.audit_search == nullptr) {
        responder.error({ErrorCode::kBadRequest, options.audit_configured
                                                     ? "Audit logging is not enabled"
                                                     : "Audit logging is not configured"});
        return {};
    }
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    QD_ASSIGN(const auto context, params.read_context(options.read_timeout));
    QD_ASSIGN(auto query, decode_body(request, decode_audit_query));
    options.audit_search->search(std::move(query), context.deadline,
                                 reply_with(std::move(responder), append_audit_entries));
    return {};
}

}  // namespace

void add_audit_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kPost, "/audit/logs", query_audit_log);
}

}  // namespace qdrantd::rest
