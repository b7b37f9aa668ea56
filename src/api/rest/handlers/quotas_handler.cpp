// SPDX-License-Identifier: Apache-2.0
// Handlers for the cluster's quotas and the usage of its peers (docs/reference/limits.md).
#include <qdrantd/cluster/services/quota_service.hpp>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

constexpr model::CountBounds kPercent{1, 100};
constexpr model::CountBounds kMargin{0, 100};

Status read_percent(const JsonValue* value, const model::CountBounds& bounds,
                    std::optional<std::uint32_t>& out) {
    QD_ASSIGN(const auto number, optional_within(value, bounds));
    // An out-of-range value has been recorded as an issue, which fails the request.
    if (number) out = static_cast<std::uint32_t>(std::min(*number, bounds.max));
    return {};
}

Result<model::QuotaConfig> decode_quotas(const JsonValue& value) {
    constexpr std::array<Field, 4> kFields{{{"enabled"},
                                            {"max_resident_memory_percent"},
                                            {"max_disk_usage_percent"},
                                            {"release_margin_percent"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct QuotaConfig"));
    model::QuotaConfig config;
    if (fields.given(0) != nullptr) {
        QD_ASSIGN(config.enabled, fields.given(0)->boolean());
    }
    QD_TRY(read_percent(fields[1], kPercent, config.max_resident_memory_percent));
    QD_TRY(read_percent(fields[2], kPercent, config.max_disk_usage_percent));
    QD_TRY(read_percent(fields[3], kMargin, config.release_margin_percent));
    return config;
}

void append_percents(std::string& out, const model::QuotaUsage& usage) {
    const auto percent = [](std::optional<std::uint32_t> value) {
        return value ? std::to_string(*value) : std::string("null");
    };
    out += fmt::format(R"("resident_memory_percent":{},"disk_usage_percent":{})",
                       percent(usage.resident_memory_percent), percent(usage.disk_usage_percent));
}

void append_quotas(std::string& out, const cluster::QuotaReport& report) {
    out += R"({"config":)" + model::encode_quotas(report.config) + R"(,"usage":{)";
    append_percents(out, report.here.usage);
    out.push_back('}');
    if (report.peers) {
        out += R"(,"peers":{)";
        std::string_view comma;
        for (const auto& [peer, quota] : *report.peers) {
            out += fmt::format(R"({}"{}":{{)", comma, peer.value);
            append_percents(out, quota.usage);
            out += fmt::format(R"(,"exceeded":{}}})", quota.verdict.any());
            comma = ",";
        }
        out.push_back('}');
    }
    out.push_back('}');
}

void get_quotas(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    const auto deadline = params.ok() ? params->admin_deadline() : Result<Deadline>(params.error());
    if (!deadline.ok()) return responder.reject(deadline.error());
    services.cluster.quotas()->report(
        *deadline,
        [responder = std::move(responder)](const Result<cluster::QuotaReport>& report) mutable {
            if (!report.ok()) return responder.error(report.error());
            responder.ok([&](std::string& out) { append_quotas(out, *report); });
        });
}

void set_quotas(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto wait = params->flag("wait", false);
    if (!wait.ok()) return responder.reject(wait.error());
    const auto deadline = params->admin_deadline();
    if (!deadline.ok()) return responder.reject(deadline.error());
    const auto config = decode_body(request, decode_quotas);
    if (!config.ok()) return responder.reject(config.error());
    services.cluster.quotas()->set(*config, *wait, *deadline, reply_bool(std::move(responder)));
}

}  // namespace

void add_quota_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/quotas", get_quotas);
    add_route(router, services, Method::kPut, "/quotas", set_quotas);
}

}  // namespace qdrantd::rest
