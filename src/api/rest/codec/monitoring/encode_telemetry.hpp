// SPDX-License-Identifier: Apache-2.0
// The result of GET /telemetry (spec operations.md §4.3, new-in-1.20.md §11.4) from what was
// gathered for it. How to use: gather what the level wants, anonymize_telemetry() where it was asked
// for, then append. What the caller may not see is left out here. Thread safety: values and pure
// functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/metrics/allocator_statistics.hpp>

#include "api/rest/codec/monitoring/encode_cluster.hpp"

namespace qdrantd::rest {

struct TelemetryRequest {
    std::uint64_t level = 0;  // 0 to 4
    bool anonymize = false;
    bool per_collection = false;  // statistics of requests
    access::CallerPtr caller = access::unrestricted_caller();
};

/// Of a collection that the caller sees.
struct CollectionTelemetry {
    std::string name;
    std::optional<cluster::CollectionInfo> info;           // from level 1 on
    std::optional<cluster::CollectionClusterInfo> replicas;  // likewise
    std::vector<cluster::ShardOptimizationInfo> optimization_info;                 // at level 4
};

/// Whose process it is, the same in all answers.
struct ProcessIdentity {
    std::string id;  // a UUID
    std::int64_t started_micros = 0;
};

struct TelemetryData {
    ProcessIdentity process;
    std::vector<CollectionTelemetry> collections;
    std::map<std::string, cluster::SnapshotCounts> snapshots;
    cluster::ClusterInfo cluster;
    std::optional<PeersHealth> health;        // from level 3 on
    std::map<std::string, std::string> keys;  // of the cluster's metadata, with their JSON
    std::vector<metrics::EndpointStatistics> rest, grpc;
    std::vector<metrics::EndpointStatistics> rest_by_collection, grpc_by_collection;
    std::map<std::string, model::HardwareUsage> usage;
    std::optional<metrics::AllocatorStatistics> memory;
    std::optional<cluster::QuotaReport> quotas;
};

/// Names and addresses become numbers that nobody can turn back, counts their first digit.
void anonymize_telemetry(TelemetryData& told);

void append_telemetry(std::string& out, const Options& options, const TelemetryRequest& wish,
                      const TelemetryData& told);

}  // namespace qdrantd::rest
