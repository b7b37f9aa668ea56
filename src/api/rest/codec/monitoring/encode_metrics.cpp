// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_metrics.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <vector>

#include <fmt/format.h>

namespace qdrantd::rest {

namespace {

using cluster::CollectionClusterInfo;
using cluster::Severity;
using cluster::ShardReplicaInfo;
using metrics::EndpointStatistics;

/// Appends one sample per collection. `value` computes it from the collection's entry in `all`.
template <typename All, typename Value>
void append_by_collection(MetricText& out, const All& all, const CollectionLabels& names,
                          std::string_view name, std::string_view type, std::string_view help,
                          const Value& value) {
    out.begin(name, type, help);
    for (const auto& [collection, entry] : all)
        out.add({{"id", names.of(collection)}}, value(entry));
}

std::size_t count_transfers(const CollectionClusterInfo& info, PeerId meta::TransferKey::*end) {
    const auto count =
        std::count_if(info.transfers.begin(), info.transfers.end(),
                      [&](const auto& transfer) { return transfer.key.*end == info.peer; });
    return static_cast<std::size_t>(count);
}

/// Returns a function that sums `number` over the local replicas of a collection.
auto sum_local(std::function<std::uint64_t(const ShardReplicaInfo&)> number) {
    return [number = std::move(number)](const CollectionClusterInfo& info) {
        std::uint64_t sum = 0;
        for (const auto& replica : info.local)
            sum += number(replica);
        return sum;
    };
}

std::uint64_t pending_of(const ShardReplicaInfo& replica) {
    std::uint64_t sum = 0;
    for (const auto& [name, vectors] : replica.vectors)
        sum += vectors.pending;
    return sum;
}

/// Returns how many operations the furthest-behind replica that is catching up still lacks.
std::uint64_t lag_of(const CollectionClusterInfo& info) {
    std::uint64_t lag = 0;
    for (const auto& replica : info.local) {
        for (const auto& progress : replica.catching_up_replicas)
            lag = std::max(lag, progress.all - std::min(progress.done, progress.all));
    }
    return lag;
}

struct ActiveReplicaCounts {
    std::size_t min = SIZE_MAX, max = 0;  // active replicas of any shard
    std::size_t degraded_shards = 0;      // shards with a replica that is not active
};

void count_active(const CollectionClusterInfo& info, ActiveReplicaCounts& active) {
    std::map<ShardId, std::vector<std::string_view>> states;
    for (const auto* replicas : {&info.local, &info.remote}) {
        for (const auto& replica : *replicas)
            states[replica.shard].push_back(replica.state);
    }
    // A shard without any replica is not listed.
    if (states.size() < info.shard_count) active.min = 0;
    active.degraded_shards += info.shard_count - std::min(info.shard_count, states.size());
    for (const auto& [shard, shard_states] : states) {
        const bool resharded =
            std::any_of(shard_states.begin(), shard_states.end(),
                        [](auto state) { return state.starts_with("Resharding"); });
        if (resharded) continue;
        const auto count = static_cast<std::size_t>(
            std::count(shard_states.begin(), shard_states.end(), "Active"));
        active.min = std::min(active.min, count);
        active.max = std::max(active.max, count);
        if (count < shard_states.size()) ++active.degraded_shards;
    }
}

void append_active_replicas(MetricText& out, const ReplicasByCollection& all) {
    ActiveReplicaCounts active;
    for (const auto& [name, info] : all)
        count_active(info, active);
    out.gauge("collection_active_replicas_min", "lowest number of active replicas of any shard",
              active.min == SIZE_MAX ? 0 : active.min);
    out.gauge("collection_active_replicas_max", "highest number of active replicas of any shard",
              active.max);
    out.gauge("collection_dead_replicas", "shards with a replica that is not active",
              active.degraded_shards);
}

void append_vector_counts(MetricText& out, const ReplicasByCollection& all,
                          const CollectionLabels& names) {
    std::map<std::string, std::map<std::string, model::VectorCounts>> by_name;
    std::uint64_t sum = 0;
    for (const auto& [collection, info] : all) {
        auto& vectors = by_name[names.of(collection)];
        for (const auto& replica : info.local) {
            for (const auto& [vector, counts] : replica.vectors) {
                vectors[vector] += counts;
                sum += counts.present;
            }
        }
    }
    out.gauge("collections_vector_total", "vectors in local replicas", sum);
    out.begin("collection_vectors", "gauge", "vectors in local replicas, by vector name");
    for (const auto& [collection, vectors] : by_name) {
        for (const auto& [vector, counts] : vectors)
            out.add({{"collection", collection}, {"vector", vector}}, counts.present);
    }
    out.begin("collection_indexed_only_excluded_points", "gauge",
              "points that a search with indexed_only omits");
    for (const auto& [collection, vectors] : by_name) {
        for (const auto& [vector, counts] : vectors)
            out.add({{"id", collection}, {"vector", vector}}, counts.pending);
    }
}

/// Only the endpoints for points and their indexes are exported. GET /telemetry has the others.
bool is_exported_endpoint(std::string_view endpoint) {
    constexpr std::string_view kCollectionPrefix = "/collections/{collection_name}";
    if (endpoint.starts_with("/qdrant.Points/")) return true;
    if (!endpoint.starts_with(kCollectionPrefix)) return false;
    endpoint.remove_prefix(kCollectionPrefix.size());
    constexpr std::array<std::string_view, 4> kExportedPrefixes{"/points", "/index", "/vectors",
                                                                "/facet"};
    return std::any_of(kExportedPrefixes.begin(), kExportedPrefixes.end(),
                       [&](auto prefix) { return endpoint.starts_with(prefix); });
}

double as_seconds(std::uint64_t micros) { return static_cast<double>(micros) / 1e6; }

/// The statistics of one endpoint with its label values. Empty labels are omitted.
struct LabeledStatistics {
    std::string method, endpoint, status, collection;
    const EndpointStatistics* statistics;

    /// `suffix` and `bound` are used only for histograms.
    void add(MetricText& out, auto value, std::string_view suffix = {},
             std::string_view bound = {}) const {
        out.add({{"method", method},
                 {"endpoint", endpoint},
                 {"status", status},
                 {"collection", collection},
                 {"le", bound}},
                value, suffix);
    }
};

void append_histogram(MetricText& out, const LabeledStatistics& labeled) {
    const auto& latency = labeled.statistics->latency;
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < latency.buckets.size(); ++i) {
        sum += latency.buckets[i];
        const bool last = i == metrics::kLatencyBucketBounds.size();
        labeled.add(out, sum, "_bucket",
                    last ? "+Inf" : fmt::format("{}", metrics::kLatencyBucketBounds[i]));
    }
    labeled.add(out, as_seconds(latency.total), "_sum");
    labeled.add(out, sum, "_count");
}

/// `api` is `rest` or `grpc`. For REST, only successful requests contribute to the latency metrics.
void append_api_metrics(MetricText& out, std::string_view api,
                        const std::vector<EndpointStatistics>& endpoints, bool by_collection,
                        const CollectionLabels& names) {
    std::vector<LabeledStatistics> all, timed;
    for (const auto& entry : endpoints) {
        if (!is_exported_endpoint(entry.endpoint)) continue;
        const bool named = by_collection && entry.collection != metrics::kOtherCollections;
        all.push_back({entry.method, entry.endpoint, fmt::format("{}", entry.status),
                       named ? names.of(entry.collection) : entry.collection, &entry});
        if (api == "grpc" || entry.status == 200) timed.push_back(all.back());
    }
    const auto begin = [&](std::string_view name, std::string_view type, std::string_view help) {
        out.begin(fmt::format("{}_responses_{}", api, name), type, help);
    };
    begin("total", "counter", "number of responses");
    for (const auto& entry : all)
        entry.add(out, entry.statistics->latency.count);
    struct LatencyGauge {
        std::string_view name, help;
        std::uint64_t metrics::LatencyStatistics::*value;
    };
    for (const auto& [name, help, value] :
         {LatencyGauge{"avg_duration_seconds", "mean latency of the last 128 requests",
                       &metrics::LatencyStatistics::average},
          LatencyGauge{"min_duration_seconds", "lowest request latency",
                       &metrics::LatencyStatistics::shortest},
          LatencyGauge{"max_duration_seconds", "highest request latency",
                       &metrics::LatencyStatistics::longest}}) {
        begin(name, "gauge", help);
        for (const auto& entry : timed)
            entry.add(out, as_seconds(entry.statistics->latency.*value));
    }
    begin("duration_seconds", "histogram", "request latency");
    for (const auto& entry : timed)
        append_histogram(out, entry);
}

}  // namespace

std::string CollectionLabels::of(const std::string& collection) const {
    if (!anonymous_) return collection;
    // FNV-1a gives the same label on every peer and after a restart, so time series stay
    // continuous.
    std::uint64_t hash = 0xCBF29CE484222325;
    for (const char letter : collection)
        hash = (hash ^ static_cast<std::uint8_t>(letter)) * 0x100000001B3;
    return fmt::format("{}", hash);
}

void append_cluster_metrics(MetricText& out, const cluster::ClusterInfo& info) {
    using consensus::ConsensusStatus;
    out.gauge("cluster_enabled", "is cluster support enabled", info.enabled ? 1 : 0);
    if (!info.enabled) return;
    const auto& status = info.consensus;
    const bool working = status.thread_state == ConsensusStatus::ThreadState::kWorking;
    out.gauge("cluster_peers_total", "number of known peers", info.peers.size());
    out.counter("cluster_term", "current Raft term", status.term);
    out.begin("cluster_commit", "counter", "Raft commit index of this peer");
    out.add({{"peer_id", fmt::format("{}", status.identity.peer.value)}}, status.commit);
    out.gauge("cluster_pending_operations_total", "committed operations that are not applied yet",
              status.pending);
    out.gauge("cluster_voter", "1 if this peer is a voter, 0 if it is a learner",
              status.is_voter ? 1 : 0);
    if (working) {
        out.counter("cluster_last_update_timestamp_seconds",
                    "Unix time of the last consensus activity", status.last_update_unix_ms / 1000);
    }
    out.begin("cluster_working_state", "gauge", "1 for the current state of consensus");
    out.add({{"state", "working"}}, working ? 1 : 0);
    out.add({{"state", "stopped"}}, working ? 0 : 1);
    out.gauge("qdrantd_cluster_has_leader", "1 if this peer knows a Raft leader",
              status.leader == PeerId() ? 0 : 1);
}

void append_health_metrics(MetricText& out, const cluster::ClusterHealth& health) {
    out.begin("qdrantd_cluster_health", "gauge",
              "1 for the verdict of GET /cluster/health, 0 for others");
    for (const auto severity :
         {Severity::kInfo, Severity::kDegraded, Severity::kAtRisk, Severity::kUnavailable})
        out.add({{"verdict", cluster::verdict_name(severity)}}, severity == health.verdict ? 1 : 0);
    out.begin("qdrantd_cluster_findings", "gauge", "findings of GET /cluster/health");
    for (std::size_t kind = 0; kind < health.counts.size(); ++kind) {
        const auto name = cluster::finding_name(static_cast<cluster::FindingKind>(kind));
        out.add({{"kind", name}}, health.counts[kind]);
    }
    out.gauge("qdrantd_cluster_peers_unreachable", "members that do not respond to this peer",
              health.unresponsive.size());
    out.gauge("qdrantd_cluster_copies_missing", "replicas missing from the replication factor",
              health.replicas_missing);
    const auto& resources = health.resources;
    if (resources.disk_bytes > 0) {
        out.gauge("qdrantd_disk_size_bytes", "size of the disk that holds the storage directory",
                  resources.disk_bytes);
        out.gauge("qdrantd_disk_free_bytes", "free space on the storage disk", resources.disk_free);
    }
    if (resources.memory_bytes > 0) {
        out.gauge("qdrantd_memory_limit_bytes", "total memory of the machine or container",
                  resources.memory_bytes);
        out.gauge("qdrantd_memory_free_bytes", "available memory of the machine or container",
                  resources.memory_free);
    }
}

void append_replica_metrics(MetricText& out, const ReplicasByCollection& all,
                            const CollectionLabels& names) {
    append_active_replicas(out, all);
    out.gauge("collections_total", "number of collections", all.size());
    append_vector_counts(out, all, names);
    const auto append = [&](std::string_view name, std::string_view help, const auto& value) {
        append_by_collection(out, all, names, name, "gauge", help, value);
    };
    append("collection_points", "points in local replicas",
           sum_local([](const auto& replica) { return replica.points; }));
    append("collection_running_optimizations", "local replicas that are being optimized",
           sum_local([](const auto& replica) { return replica.optimizing ? 1U : 0U; }));
    append("collection_update_queue_length", "updates queued for local replicas",
           sum_local([](const auto& replica) { return replica.waiting; }));
    append("collection_update_queue_deferred_points",
           "points in local replicas that are deferred until they are indexed",
           sum_local([](const auto& replica) { return replica.deferred; }));
    append("collection_shard_transfer_incoming", "running shard transfers to this peer",
           [](const auto& info) { return count_transfers(info, &meta::TransferKey::to); });
    append("collection_shard_transfer_outgoing", "running shard transfers from this peer",
           [](const auto& info) { return count_transfers(info, &meta::TransferKey::from); });
    append_by_collection(out, all, names, "collection_shard_transfer_failed", "counter",
                         "failed shard transfers to this peer since it started",
                         [](const auto& info) { return info.failed_transfers; });
    append("qdrantd_collection_pending_vectors",
           "vectors in local replicas that are not yet indexed", sum_local(pending_of));
    append("qdrantd_collection_disk_bytes", "size of local replicas on disk",
           sum_local([](const auto& replica) { return replica.disk_bytes; }));
    append("qdrantd_collection_replication_lag_operations",
           "operations that the slowest replica catching up from this peer still lacks", lag_of);
}

void append_snapshot_metrics(MetricText& out,
                             const std::map<std::string, cluster::SnapshotCounts>& counts,
                             const CollectionLabels& names) {
    using Counts = cluster::SnapshotCounts;
    const auto append = [&](std::string_view name, std::string_view type, std::string_view help,
                            std::uint64_t Counts::*member) {
        append_by_collection(out, counts, names, name, type, help,
                             [member](const Counts& of) { return of.*member; });
    };
    append("snapshot_creation_running", "gauge", "snapshots that are being created",
           &Counts::creating);
    append("snapshot_recovery_running", "gauge", "snapshots that are being recovered",
           &Counts::recovering);
    append("snapshot_created_total", "counter", "snapshots created since the server started",
           &Counts::created);
}

void append_quota_metrics(MetricText& out, const cluster::QuotaReport& quotas) {
    const auto& config = quotas.config;
    if (!config.enabled) return;
    out.begin("quota_exceeded", "gauge",
              "1 while the quota is exceeded and writes that need more are rejected");
    if (config.max_resident_memory_percent)
        out.add({{"resource", "memory"}}, quotas.here.verdict.memory ? 1 : 0);
    if (config.max_disk_usage_percent)
        out.add({{"resource", "disk"}}, quotas.here.verdict.disk ? 1 : 0);
}

void append_hardware_metrics(MetricText& out,
                             const std::map<std::string, model::HardwareUsage>& usage,
                             const CollectionLabels& names) {
    using Usage = model::HardwareUsage;
    const auto append = [&](std::string_view name, std::uint64_t Usage::*member) {
        append_by_collection(out, usage, names, fmt::format("collection_hardware_metric_{}", name),
                             "counter", "resources used by requests, as in `usage.hardware`",
                             [member](const Usage& of) { return of.*member; });
    };
    append("cpu", &Usage::cpu);
    append("payload_io_read", &Usage::payload_io_read);
    append("payload_io_write", &Usage::payload_io_write);
    append("payload_index_io_read", &Usage::payload_index_io_read);
    append("payload_index_io_write", &Usage::payload_index_io_write);
    append("vector_io_read", &Usage::vector_io_read);
    append("vector_io_write", &Usage::vector_io_write);
}

void append_request_metrics(MetricText& out, const metrics::ApiStatistics& statistics,
                            bool by_collection, const CollectionLabels& names) {
    const auto read = [&](const metrics::RequestStatistics& api) {
        return by_collection ? api.read_by_collection() : api.read();
    };
    append_api_metrics(out, "rest", read(statistics.rest), by_collection, names);
    append_api_metrics(out, "grpc", read(statistics.grpc), by_collection, names);
}

}  // namespace qdrantd::rest
