// SPDX-License-Identifier: Apache-2.0
// Encodes the result of GET /telemetry. Gather the data that the level requires, call
// anonymize_telemetry() if requested, and then append_telemetry(), which omits the server-wide
// sections that the caller may not see.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/metrics/allocator_statistics.hpp>

#include "api/rest/codec/json.hpp"
#include "api/rest/codec/monitoring/encode_cluster.hpp"

namespace qdrantd::rest {

struct TelemetryRequest {
    std::uint64_t level = 0;  // 0 to 4
    bool anonymize = false;
    bool per_collection = false;  // adds request statistics per collection
    access::CallerPtr caller = access::unrestricted_caller();
};

/// The telemetry of one collection that the caller may see.
struct CollectionTelemetry {
    std::string name;
    std::optional<cluster::CollectionInfo> info;                    // from level 1 on
    std::optional<cluster::CollectionClusterInfo> replicas;         // from level 1 on
    std::vector<cluster::ShardOptimizationInfo> optimization_info;  // at level 4
};

/// Identifies this process. It is the same in every response.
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
    std::map<std::string, std::string> keys;  // cluster metadata keys and JSON values
    std::vector<metrics::EndpointStatistics> rest, grpc;
    std::vector<metrics::EndpointStatistics> rest_by_collection, grpc_by_collection;
    std::map<std::string, model::HardwareUsage> usage;
    std::optional<metrics::AllocatorStatistics> memory;
    std::optional<cluster::QuotaReport> quotas;
};

/// Replaces names and addresses with keyed hashes, and rounds counts down to their first digit.
void anonymize_telemetry(TelemetryData& data);

void append_telemetry(JsonWriter& out, const Options& options, const TelemetryRequest& request,
                      const TelemetryData& data);

}  // namespace qdrantd::rest
