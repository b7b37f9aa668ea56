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

/// A sample for each collection. `value` is called with what `all` has of it.
template <typename All, typename Value>
void append_by_collection(MetricText& out, const All& all, const CollectionLabels& names,
                          std::string_view name, std::string_view type, std::string_view help,
                          const Value& value) {
    out.begin(name, type, help);
    for (const auto& [collection, one] : all)
        out.add({{"id", names.of(collection)}}, value(one));
}

std::size_t count_transfers(const CollectionClusterInfo& info, PeerId meta::TransferKey::*end) {
    const auto count =
        std::count_if(info.transfers.begin(), info.transfers.end(),
                      [&](const auto& transfer) { return transfer.key.*end == info.peer; });
    return static_cast<std::size_t>(count);
}

/// Of the copies on this peer.
auto sum_here(std::function<std::uint64_t(const ShardReplicaInfo&)> number) {
    return [number = std::move(number)](const CollectionClusterInfo& info) {
        std::uint64_t sum = 0;
        for (const auto& copy : info.local)
            sum += number(copy);
        return sum;
    };
}

std::uint64_t pending_of(const ShardReplicaInfo& copy) {
    std::uint64_t sum = 0;
    for (const auto& [name, vectors] : copy.vectors)
        sum += vectors.pending;
    return sum;
}

/// What the copy furthest behind still lacks.
std::uint64_t lag_of(const CollectionClusterInfo& info) {
    std::uint64_t most = 0;
    for (const auto& copy : info.local) {
        for (const auto& catching_up_replicas : copy.catching_up_replicas)
            most = std::max(most, catching_up_replicas.all - std::min(catching_up_replicas.done, catching_up_replicas.all));
    }
    return most;
}

struct ActiveCopies {
    std::size_t least = SIZE_MAX, most = 0;  // of a shard
    std::size_t lacking = 0;                 // shards with a copy that is not active
};

void count_active(const CollectionClusterInfo& info, ActiveCopies& active) {
    std::map<ShardId, std::vector<std::string_view>> states;
    for (const auto* replicas : {&info.local, &info.remote}) {
        for (const auto& copy : *replicas)
            states[copy.shard].push_back(copy.state);
    }
    // Shards that no peer has are not listed.
    if (states.size() < info.shard_count) active.least = 0;
    active.lacking += info.shard_count - std::min(info.shard_count, states.size());
    for (const auto& [shard, of_shard] : states) {
        const bool resharded = std::any_of(of_shard.begin(), of_shard.end(), [](auto state) {
            return state.starts_with("Resharding");
        });
        if (resharded) continue;
        const auto count =
            static_cast<std::size_t>(std::count(of_shard.begin(), of_shard.end(), "Active"));
        active.least = std::min(active.least, count);
        active.most = std::max(active.most, count);
        if (count < of_shard.size()) ++active.lacking;
    }
}

void append_active_copies(MetricText& out, const ReplicasByCollection& all) {
    ActiveCopies active;
    for (const auto& [name, info] : all)
        count_active(info, active);
    out.gauge("collection_active_replicas_min",
              "least number of active copies of a shard, of all shards",
              active.least == SIZE_MAX ? 0 : active.least);
    out.gauge("collection_active_replicas_max",
              "greatest number of active copies of a shard, of all shards", active.most);
    out.gauge("collection_dead_replicas", "shards with a copy that is not active", active.lacking);
}

void append_vector_counts(MetricText& out, const ReplicasByCollection& all, const CollectionLabels& names) {
    std::map<std::string, std::map<std::string, model::VectorCounts>> by_name;
    std::uint64_t sum = 0;
    for (const auto& [collection, info] : all) {
        auto& vectors = by_name[names.of(collection)];
        for (const auto& copy : info.local) {
            for (const auto& [vector, counts] : copy.vectors) {
                vectors[vector] += counts;
                sum += counts.present;
            }
        }
    }
    out.gauge("collections_vector_total", "vectors in the copies here", sum);
    out.begin("collection_vectors", "gauge", "vectors in the copies here, by their name");
    for (const auto& [collection, vectors] : by_name) {
        for (const auto& [vector, counts] : vectors)
            out.add({{"collection", collection}, {"vector", vector}}, counts.present);
    }
    out.begin("collection_indexed_only_excluded_points", "gauge",
              "points that searches of indexed vectors alone leave out");
    for (const auto& [collection, vectors] : by_name) {
        for (const auto& [vector, counts] : vectors)
            out.add({{"id", collection}, {"vector", vector}}, counts.pending);
    }
}

/// Those for points and their indexes; the rest is told by GET /telemetry.
bool is_shown(std::string_view endpoint) {
    constexpr std::string_view kOfCollection = "/collections/{collection_name}";
    if (endpoint.starts_with("/qdrant.Points/")) return true;
    if (!endpoint.starts_with(kOfCollection)) return false;
    endpoint.remove_prefix(kOfCollection.size());
    constexpr std::array<std::string_view, 4> kShown{"/points", "/index", "/vectors", "/facet"};
    return std::any_of(kShown.begin(), kShown.end(),
                       [&](auto prefix) { return endpoint.starts_with(prefix); });
}

double as_seconds(std::uint64_t micros) { return static_cast<double>(micros) / 1e6; }

/// Answers with the values of their labels; empty ones are not written.
struct Shown {
    std::string method, endpoint, status, collection;
    const EndpointStatistics* answers;

    /// `part` and `bound`: of a histogram.
    void add(MetricText& out, auto value, std::string_view part = {},
             std::string_view bound = {}) const {
        out.add({{"method", method},
                 {"endpoint", endpoint},
                 {"status", status},
                 {"collection", collection},
                 {"le", bound}},
                value, part);
    }
};

void append_histogram(MetricText& out, const Shown& shown) {
    const auto& latency = shown.answers->latency;
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < latency.buckets.size(); ++i) {
        sum += latency.buckets[i];
        const bool last = i == metrics::kLatencyBucketBounds.size();
        shown.add(out, sum, "_bucket",
                  last ? "+Inf" : fmt::format("{}", metrics::kLatencyBucketBounds[i]));
    }
    shown.add(out, as_seconds(latency.total), "_sum");
    shown.add(out, sum, "_count");
}

/// `door`: `rest` or `grpc`. Of REST, only requests that went well are timed.
void append_door(MetricText& out, std::string_view door, const std::vector<EndpointStatistics>& answers,
                 bool by_collection, const CollectionLabels& names) {
    std::vector<Shown> all, timed;
    for (const auto& one : answers) {
        if (!is_shown(one.endpoint)) continue;
        const bool named = by_collection && one.collection != metrics::kOtherCollections;
        all.push_back({one.method, one.endpoint, fmt::format("{}", one.status),
                       named ? names.of(one.collection) : one.collection, &one});
        if (door == "grpc" || one.status == 200) timed.push_back(all.back());
    }
    const auto begin = [&](std::string_view name, std::string_view type, std::string_view help) {
        out.begin(fmt::format("{}_responses_{}", door, name), type, help);
    };
    begin("total", "counter", "answered requests");
    for (const auto& one : all)
        one.add(out, one.answers->latency.count);
    struct Figure {
        std::string_view name, help;
        std::uint64_t metrics::LatencyStatistics::*value;
    };
    for (const auto& [name, help, value] :
         {Figure{"avg_duration_seconds", "average of the last 128 requests",
                 &metrics::LatencyStatistics::average},
          Figure{"min_duration_seconds", "the quickest request", &metrics::LatencyStatistics::shortest},
          Figure{"max_duration_seconds", "the slowest request", &metrics::LatencyStatistics::longest}}) {
        begin(name, "gauge", help);
        for (const auto& one : timed)
            one.add(out, as_seconds(one.answers->latency.*value));
    }
    begin("duration_seconds", "histogram", "how long requests took");
    for (const auto& one : timed)
        append_histogram(out, one);
}

}  // namespace

std::string CollectionLabels::of(const std::string& collection) const {
    if (!anonymous_) return collection;
    // FNV-1a: the same on all peers and after a restart, so that series stay together.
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
    const bool working = status.lane == ConsensusStatus::ThreadState::kWorking;
    out.gauge("cluster_peers_total", "peers known to this one", info.peers.size());
    out.counter("cluster_term", "term of consensus", status.term);
    out.begin("cluster_commit", "counter", "committed entries known to this peer");
    out.add({{"peer_id", fmt::format("{}", status.identity.peer.value)}}, status.commit);
    out.gauge("cluster_pending_operations_total", "committed operations that are not applied yet",
              status.pending);
    out.gauge("cluster_voter", "is this peer a voter, or a learner", status.is_voter ? 1 : 0);
    if (working) {
        out.counter("cluster_last_update_timestamp_seconds",
                    "when consensus last had work, in Unix time",
                    status.last_update_unix_ms / 1000);
    }
    out.begin("cluster_working_state", "gauge", "does consensus work");
    out.add({{"state", "working"}}, working ? 1 : 0);
    out.add({{"state", "stopped"}}, working ? 0 : 1);
    out.gauge("qdrantd_cluster_has_leader", "does this peer know a leader of the consensus",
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
    out.gauge("qdrantd_cluster_peers_unreachable", "members that do not answer this peer",
              health.unresponsive.size());
    out.gauge("qdrantd_cluster_copies_missing",
              "copies of shards that are missing against the wanted number", health.replicas_missing);
    const auto& room = health.room;
    if (room.disk_bytes > 0) {
        out.gauge("qdrantd_disk_size_bytes", "size of the disk that has the storage folder",
                  room.disk_bytes);
        out.gauge("qdrantd_disk_free_bytes", "what is left on it", room.disk_free);
    }
    if (room.memory_bytes > 0) {
        out.gauge("qdrantd_memory_limit_bytes", "memory of the machine, or of the container",
                  room.memory_bytes);
        out.gauge("qdrantd_memory_free_bytes", "what may still be taken of it", room.memory_free);
    }
}

void append_replica_metrics(MetricText& out, const ReplicasByCollection& all, const CollectionLabels& names) {
    append_active_copies(out, all);
    out.gauge("collections_total", "number of collections", all.size());
    append_vector_counts(out, all, names);
    const auto append = [&](std::string_view name, std::string_view help, const auto& value) {
        append_by_collection(out, all, names, name, "gauge", help, value);
    };
    append("collection_points", "points in the copies here",
           sum_here([](const auto& copy) { return copy.points; }));
    append("collection_running_optimizations", "copies here whose index is being worked on",
           sum_here([](const auto& copy) { return copy.optimizing ? 1U : 0U; }));
    append("collection_update_queue_length", "updates that wait for the copies here",
           sum_here([](const auto& copy) { return copy.waiting; }));
    append("collection_update_queue_deferred_points",
           "points in the copies here that wait for their index",
           sum_here([](const auto& copy) { return copy.deferred; }));
    append("collection_shard_transfer_incoming", "transfers of shards to this peer",
           [](const auto& info) { return count_transfers(info, &meta::TransferKey::to); });
    append("collection_shard_transfer_outgoing", "transfers of shards from this peer",
           [](const auto& info) { return count_transfers(info, &meta::TransferKey::from); });
    append_by_collection(out, all, names, "collection_shard_transfer_failed", "counter",
                         "transfers of shards to this peer that failed, since it started",
                         [](const auto& info) { return info.failed_transfers; });
    append("qdrantd_collection_pending_vectors",
           "vectors in the copies here that wait for their index", sum_here(pending_of));
    append("qdrantd_collection_disk_bytes", "files of the copies here",
           sum_here([](const auto& copy) { return copy.disk_bytes; }));
    append("qdrantd_collection_replication_lag_operations",
           "what the copy furthest behind lacks that is filled from here", lag_of);
}

void append_snapshot_metrics(MetricText& out,
                             const std::map<std::string, cluster::SnapshotCounts>& counts,
                             const CollectionLabels& names) {
    using Counts = cluster::SnapshotCounts;
    const auto append = [&](std::string_view name, std::string_view type, std::string_view help,
                            std::uint64_t Counts::*which) {
        append_by_collection(out, counts, names, name, type, help,
                             [which](const Counts& of) { return of.*which; });
    };
    append("snapshot_creation_running", "gauge", "snapshots that are being made",
           &Counts::creating);
    append("snapshot_recovery_running", "gauge", "snapshots that are being recovered",
           &Counts::recovering);
    append("snapshot_created_total", "counter", "snapshots made since the start", &Counts::created);
}

void append_quota_metrics(MetricText& out, const cluster::QuotaReport& quotas) {
    const auto& config = quotas.config;
    if (!config.enabled) return;
    out.begin("quota_exceeded", "gauge", "does this server refuse writes that take more of it");
    if (config.max_resident_memory_percent)
        out.add({{"resource", "memory"}}, quotas.here.verdict.memory ? 1 : 0);
    if (config.max_disk_usage_percent)
        out.add({{"resource", "disk"}}, quotas.here.verdict.disk ? 1 : 0);
}

void append_hardware_metrics(MetricText& out,
                             const std::map<std::string, model::HardwareUsage>& usage,
                             const CollectionLabels& names) {
    using Usage = model::HardwareUsage;
    const auto append = [&](std::string_view name, std::uint64_t Usage::*which) {
        append_by_collection(out, usage, names, fmt::format("collection_hardware_metric_{}", name),
                             "counter", "work done for requests, as in `usage.hardware`",
                             [which](const Usage& of) { return of.*which; });
    };
    append("cpu", &Usage::cpu);
    append("payload_io_read", &Usage::payload_io_read);
    append("payload_io_write", &Usage::payload_io_write);
    append("payload_index_io_read", &Usage::payload_index_io_read);
    append("payload_index_io_write", &Usage::payload_index_io_write);
    append("vector_io_read", &Usage::vector_io_read);
    append("vector_io_write", &Usage::vector_io_write);
}

void append_request_metrics(MetricText& out, const metrics::ApiStatistics& served,
                            bool by_collection, const CollectionLabels& names) {
    const auto read = [&](const metrics::RequestStatistics& door) {
        return by_collection ? door.read_by_collection() : door.read();
    };
    append_door(out, "rest", read(served.rest), by_collection, names);
    append_door(out, "grpc", read(served.grpc), by_collection, names);
}

}  // namespace qdrantd::rest
