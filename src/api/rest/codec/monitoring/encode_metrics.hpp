// SPDX-License-Identifier: Apache-2.0
// The parts of GET /metrics (spec operations.md §4.2, docs/monitoring.md): each takes values and
// writes the families that they fill. Thread safety: free functions; a CollectionLabels belongs to one
// thread.
#pragma once

#include <map>
#include <string>

#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/quota_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/base/metric_text.hpp>
#include <qdrantd/metrics/request_statistics.hpp>
#include <qdrantd/model/report/read_report.hpp>

#include "api/rest/handlers/monitoring/replica_info.hpp"

namespace qdrantd::rest {

/// Collections under their names, or under a number made of each.
class CollectionLabels {
  public:
    explicit CollectionLabels(bool anonymous) : anonymous_(anonymous) {}
    [[nodiscard]] std::string of(const std::string& collection) const;

  private:
    const bool anonymous_;
};

/// Only `cluster_enabled` where there is no cluster.
void append_cluster_metrics(MetricText& out, const cluster::ClusterInfo& info);
void append_health_metrics(MetricText& out, const cluster::ClusterHealth& health);
void append_replica_metrics(MetricText& out, const ReplicasByCollection& all, const CollectionLabels& names);
void append_snapshot_metrics(MetricText& out,
                             const std::map<std::string, cluster::SnapshotCounts>& counts,
                             const CollectionLabels& names);
/// Of the limits that are enforced.
void append_quota_metrics(MetricText& out, const cluster::QuotaReport& quotas);
void append_hardware_metrics(MetricText& out,
                             const std::map<std::string, model::HardwareUsage>& usage,
                             const CollectionLabels& names);
/// `by_collection`: instead of the sums of all.
void append_request_metrics(MetricText& out, const metrics::ApiStatistics& served,
                            bool by_collection, const CollectionLabels& names);

}  // namespace qdrantd::rest
