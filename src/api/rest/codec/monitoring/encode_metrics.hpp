// SPDX-License-Identifier: Apache-2.0
// Encodes the sections of GET /metrics (docs/reference/metrics.md). Each function appends the
// metric families for the values that it receives.
// Thread safety: the functions are stateless; use a CollectionLabels from one thread.
#pragma once

#include <map>
#include <string>

#include <qdrantd/base/metric_text.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/quota_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/metrics/request_statistics.hpp>
#include <qdrantd/model/report/read_report.hpp>

#include "api/rest/handlers/monitoring/replica_info.hpp"

namespace qdrantd::rest {

/// Provides the label of a collection: its name, or a hash of the name if anonymized.
class CollectionLabels {
  public:
    explicit CollectionLabels(bool anonymous) : anonymous_(anonymous) {}
    [[nodiscard]] std::string of(const std::string& collection) const;

  private:
    const bool anonymous_;
};

/// Appends only `cluster_enabled` on a standalone server.
void append_cluster_metrics(MetricText& out, const cluster::ClusterInfo& info);
void append_health_metrics(MetricText& out, const cluster::ClusterHealth& health);
void append_replica_metrics(MetricText& out, const ReplicasByCollection& all,
                            const CollectionLabels& names);
void append_snapshot_metrics(MetricText& out,
                             const std::map<std::string, cluster::SnapshotCounts>& counts,
                             const CollectionLabels& names);
/// Reports only the quotas that are enforced.
void append_quota_metrics(MetricText& out, const cluster::QuotaReport& quotas);
void append_hardware_metrics(MetricText& out,
                             const std::map<std::string, model::HardwareUsage>& usage,
                             const CollectionLabels& names);
/// With `by_collection`, reports each collection separately instead of the totals.
void append_request_metrics(MetricText& out, const metrics::ApiStatistics& statistics,
                            bool by_collection, const CollectionLabels& names);

}  // namespace qdrantd::rest
