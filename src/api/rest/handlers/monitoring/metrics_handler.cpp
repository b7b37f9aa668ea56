// SPDX-License-Identifier: Apache-2.0
// GET /metrics (spec operations.md §4.2).
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/metrics/process_metrics.hpp>

#include "api/rest/handlers/monitoring/replica_info_cache.hpp"
#include "api/rest/codec/monitoring/encode_metrics.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// How long a copy of a shard here may take to tell of itself, where the request does not say.
constexpr std::chrono::seconds kCopiesWait{2};

struct MetricsAsked {
    bool by_collection = false;
    bool anonymous = false;
    Deadline deadline = Deadline::never();
};

Result<MetricsAsked> decode_metrics(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    MetricsAsked asked;
    QD_ASSIGN(asked.by_collection, params.flag("per_collection", false));
    QD_ASSIGN(asked.anonymous, params.flag("anonymize", false));
    QD_ASSIGN(const auto context, params.read_context(kCopiesWait));
    asked.deadline = context.deadline;
    return asked;
}

/// What costs little to find out.
void append_quick(MetricText& out, const Services& services, const MetricsAsked& asked) {
    const CollectionLabels names(asked.anonymous);
    out.begin("app_info", "gauge", "information about qdrant server");
    out.add({{"name", "qdrant"}, {"version", services.options.version}}, 1);
    append_cluster_metrics(out, services.cluster.info());
    const auto health = services.health != nullptr ? services.health->last() : nullptr;
    if (health) append_health_metrics(out, *health);
    if (services.snapshots != nullptr)
        append_snapshot_metrics(out, services.snapshots->counts(), names);
    if (auto* const quotas = services.cluster.quotas()) append_quota_metrics(out, quotas->here());
    if (services.costs != nullptr) append_hardware_metrics(out, services.costs->usage(), names);
    append_request_metrics(out, *services.options.served, asked.by_collection, names);
    metrics::append_process_metrics(out);
}

void tell_metrics(const Services& services, ReplicaInfoCache& replicas, const Request& request,
                  Responder responder) {
    const auto asked = decode_metrics(request);
    if (!asked.ok()) return responder.reject(asked.error());
    MetricText text(services.options.metrics_prefix);
    append_quick(text, services, *asked);
    replicas.ask(asked->deadline,
               [text = std::move(text), names = CollectionLabels(asked->anonymous),
                responder = std::move(responder)](
                   const Result<std::shared_ptr<const ReplicasByCollection>>& found) mutable {
                   // What cannot be told now is left out; all else is wanted most where things go
                   // wrong.
                   if (found.ok()) append_replica_metrics(text, **found, names);
                   render_metrics(text);
                   Response response;
                   response.content_type = "text/plain; charset=utf-8";
                   response.body = text.take();
                   responder.send(std::move(response));
               });
}

}  // namespace

void add_metrics_routes(Router& router, const Services& services) {
    const auto replicas = std::make_shared<ReplicaInfoCache>(services.collections);
    router.add_probe("/metrics", [&services, replicas](Request& request, Responder responder) {
        tell_metrics(services, *replicas, request, std::move(responder));
    });
}

}  // namespace qdrantd::rest
