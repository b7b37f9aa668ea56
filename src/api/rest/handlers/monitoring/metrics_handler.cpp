// SPDX-License-Identifier: Apache-2.0
// The handler for GET /metrics.
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/metrics/process_metrics.hpp>

#include "api/rest/codec/monitoring/encode_metrics.hpp"
#include "api/rest/handlers/monitoring/replica_info_cache.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// The default timeout for collecting the statistics of the local replicas.
constexpr std::chrono::seconds kReplicaInfoTimeout{2};

struct MetricsRequest {
    bool by_collection = false;
    bool anonymous = false;
    Deadline deadline = Deadline::never();
};

Result<MetricsRequest> decode_metrics(const Request& request) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    MetricsRequest selection;
    QD_ASSIGN(selection.by_collection, params.flag("per_collection", false));
    QD_ASSIGN(selection.anonymous, params.flag("anonymize", false));
    QD_ASSIGN(const auto context, params.read_context(kReplicaInfoTimeout));
    selection.deadline = context.deadline;
    return selection;
}

/// Appends the metrics that are cheap to collect.
void append_cheap_metrics(MetricText& out, const Services& services,
                          const MetricsRequest& selection) {
    const CollectionLabels names(selection.anonymous);
    out.begin("app_info", "gauge", "information about qdrant server");
    out.add({{"name", "qdrant"}, {"version", services.options.version}}, 1);
    append_cluster_metrics(out, services.cluster.info());
    const auto health = services.health != nullptr ? services.health->last() : nullptr;
    if (health) append_health_metrics(out, *health);
    if (services.snapshots != nullptr)
        append_snapshot_metrics(out, services.snapshots->counts(), names);
    if (auto* const quotas = services.cluster.quotas()) append_quota_metrics(out, quotas->here());
    if (services.usage_service != nullptr)
        append_hardware_metrics(out, services.usage_service->usage(), names);
    append_request_metrics(out, *services.options.statistics, selection.by_collection, names);
    metrics::append_process_metrics(out);
}

void get_metrics(const Services& services, ReplicaInfoCache& replicas, const Request& request,
                 Responder responder) {
    const auto selection = decode_metrics(request);
    if (!selection.ok()) return responder.reject(selection.error());
    MetricText text(services.options.metrics_prefix);
    append_cheap_metrics(text, services, *selection);
    replicas.get(
        selection->deadline,
        [text = std::move(text), names = CollectionLabels(selection->anonymous),
         responder = std::move(responder)](
            const Result<std::shared_ptr<const ReplicasByCollection>>& replica_info) mutable {
            // If the replica statistics are unavailable, they are omitted. The other metrics
            // matter most when something is wrong.
            if (replica_info.ok()) append_replica_metrics(text, **replica_info, names);
            render_metrics(text);
            responder.send_text(200, text.take());
        });
}

}  // namespace

void add_metrics_routes(Router& router, const Services& services) {
    const auto replicas = std::make_shared<ReplicaInfoCache>(services.collections);
    router.add_probe("/metrics", [&services, replicas](Request& request, Responder responder) {
        get_metrics(services, *replicas, request, std::move(responder));
    });
}

}  // namespace qdrantd::rest
