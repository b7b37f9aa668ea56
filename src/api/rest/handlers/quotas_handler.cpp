// SPDX-License-Identifier: Apache-2.0
// Handlers for the cluster's quotas and the usage of its peers (docs/reference/limits.md).
#include <qdrantd/cluster/services/quota_service.hpp>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

void append_quota_usage(JsonWriter& out, const model::QuotaUsage& usage,
                        std::optional<bool> exceeded) {
    out.value({{"resident_memory_percent", or_null(usage.resident_memory_percent)},
               {"disk_usage_percent", or_null(usage.disk_usage_percent)},
               {"exceeded", exceeded}});
}

void append_quotas(JsonWriter& out, const cluster::QuotaReport& report) {
    out.begin_object({{"config", RawJson{model::encode_quotas(report.config)}}});
    append_quota_usage(out.key("usage"), report.here.usage, std::nullopt);
    if (report.peers) {
        out.key("peers").begin_object();
        for (const auto& [peer, quota] : *report.peers)
            append_quota_usage(out.key(std::to_string(peer.value)), quota.usage,
                               quota.verdict.any());
        out.end_object();
    }
    out.end_object();
}

Status get_quotas(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    services.cluster.quotas()->report(deadline, reply_with(std::move(responder), append_quotas));
    return {};
}

Status set_quotas(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const bool wait, query_flag(request, "wait", false));
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    QD_ASSIGN(const auto config, decode_body(request, model::decode_quota_config));
    services.cluster.quotas()->set(config, wait, deadline, reply_bool(std::move(responder)));
    return {};
}

}  // namespace

void add_quota_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/quotas", get_quotas);
    add_route(router, services, Method::kPut, "/quotas", set_quotas);
}

}  // namespace qdrantd::rest
