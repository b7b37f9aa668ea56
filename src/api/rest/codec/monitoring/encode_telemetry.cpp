// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_telemetry.hpp"

#include <algorithm>
#include <cstdio>
#include <set>
#include <span>
#include <utility>

#include <fmt/format.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/memory/low_memory.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/redaction.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/codec/monitoring/encode_segment.hpp"
#include "api/rest/codec/monitoring/encode_system_info.hpp"
#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

namespace {

using cluster::CollectionClusterInfo;
using cluster::ShardReplicaInfo;
using metrics::EndpointStatistics;

std::string anonymized(std::string_view name) {
    // The key is random per process, which defeats precomputed tables of common names.
    static const auto secret = Random::entropy();
    return fmt::format("{:016x}", checksum64(name, secret));
}

std::uint64_t rounded(std::uint64_t count) {
    std::uint64_t unit = 1;
    while (count / unit >= 10)
        unit *= 10;
    return count / unit * unit;
}

model::VectorCounts rounded(const model::VectorCounts& counts) {
    return {rounded(counts.present), rounded(counts.pending), rounded(counts.indexed)};
}

template <typename Value>
std::map<std::string, Value> with_anonymized_names(const std::map<std::string, Value>& named) {
    std::map<std::string, Value> all;
    for (const auto& [name, value] : named)
        all.emplace(name.empty() ? name : anonymized(name), value);
    return all;
}

void anonymize_in_place(model::CollectionConfig& config) {
    config.params.vectors.by_name = with_anonymized_names(config.params.vectors.by_name);
    config.params.sparse_vectors = with_anonymized_names(config.params.sparse_vectors);
    config.strict_mode_json.clear();
    config.metadata_json.clear();
}

void anonymize_in_place(cluster::ShardOptimizationInfo& shard_info) {
    auto& info = shard_info.info;
    info.vectors = with_anonymized_names(info.vectors);
    for (auto& [name, counts] : info.vectors)
        counts = rounded(counts);
    for (auto* count :
         {&info.points, &info.slots, &info.deferred_points, &info.indexed_vectors,
          &info.vector_bytes, &info.payload_bytes, &info.memory_bytes, &info.disk_bytes})
        *count = rounded(*count);
    info.indexed_payloads.clear();
}

void anonymize_in_place(std::vector<ShardReplicaInfo>& replicas) {
    for (auto& replica : replicas) {
        if (replica.key) replica.key = anonymized(model::to_string(*replica.key));
        replica.points = rounded(replica.points);
        replica.vectors = with_anonymized_names(replica.vectors);
        for (auto& [name, counts] : replica.vectors)
            counts = rounded(counts);
    }
}

std::string output_of(const audit::Options& log) {
    std::string output(log.to_files ? "file" : "");
    if (log.stream == nullptr) return output;
    if (log.to_files) output += "_and_";
    return output + (log.stream == stdout ? "stdout" : "stderr");
}

void append_process(JsonWriter& out, const Options& options, const TelemetryRequest& request,
                    const ProcessIdentity& process) {
    out.begin_object({{"name", "qdrant"},
                      {"version", options.version},
                      {"startup", JsonTimestamp{process.started_micros}},
                      {"jwt_rbac", options.reported.jwt_rbac},
                      {"hide_jwt_dashboard", options.reported.hide_jwt_dashboard}});
    // The section reveals a directory of the server.
    if (options.audit && request.caller->global_access != access::GlobalAccess::kListed) {
        const auto& log = options.audit->options();
        out.member("audit",
                   {{"dir", request.anonymize ? anonymized(log.directory) : log.directory},
                    {"rotation", log.rotation == audit::Rotation::kDaily ? "daily" : "hourly"},
                    {"max_log_files", log.files_max},
                    {"trust_forwarded_headers", log.trust_forwarded},
                    {"log_api", log.log_api},
                    {"output", output_of(log)}});
    }
    if (request.level >= 1) {
        out.member("features", {{"debug", false},
                                {"service_debug_feature", false},
                                {"recovery_mode", options.reported.recovery_mode},
                                {"gpu", false},
                                {"rocksdb", true},
                                {"staging", false}});
        // Qdrant's runtime features switch components that qdrantd does not have.
        out.member("runtime_features", RawJson{"{}"});
        out.member("low_memory_mode", is_low_memory_mode(LowMemoryMode::kNoPopulate) ? "no_populate"
                                      : is_low_memory_mode(LowMemoryMode::kNoResident)
                                          ? "no_resident"
                                          : "disabled");
        append_system_info(out.key("system"), options.reported.storage_path);
    }
    out.end_object();
}

void append_latency(JsonWriter& out, const metrics::LatencyStatistics& latency,
                    std::uint64_t level) {
    out.begin_object({{"count", latency.count}, {"avg_duration_micros", latency.average}});
    if (level >= 1) {
        out.members({{"min_duration_micros", latency.shortest},
                     {"max_duration_micros", latency.longest},
                     {"total_duration_micros", latency.total},
                     {"last_responded", JsonTimestamp{latency.last}}});
    }
    out.end_object();
}

using StatisticsSpan = std::span<const EndpointStatistics>;

/// Removes and returns the leading run of `statistics` for which `key_of` gives the same key.
template <typename KeyOf>
StatisticsSpan take_equal(StatisticsSpan& statistics, KeyOf key_of) {
    const auto end =
        std::find_if(statistics.begin(), statistics.end(), [&](const EndpointStatistics& entry) {
            return key_of(entry) != key_of(statistics.front());
        });
    const auto count = static_cast<std::size_t>(end - statistics.begin());
    const auto taken = statistics.first(count);
    statistics = statistics.subspan(count);
    return taken;
}

/// Groups the statistics by endpoint, and then by status.
void append_responses(JsonWriter& out, StatisticsSpan statistics, std::uint64_t level) {
    const auto endpoint = [](const EndpointStatistics& entry) {
        return entry.method.empty() ? entry.endpoint
                                    : fmt::format("{} {}", entry.method, entry.endpoint);
    };
    out.begin_object();
    while (!statistics.empty()) {
        const auto group = take_equal(statistics, endpoint);
        out.key(endpoint(group.front())).begin_object();
        for (const auto& entry : group)
            append_latency(out.key(std::to_string(entry.status)), entry.latency, level);
        out.end_object();
    }
    out.end_object();
}

void append_api_telemetry(JsonWriter& out, StatisticsSpan all, StatisticsSpan by_collection,
                          const TelemetryRequest& request) {
    out.begin_object();
    append_responses(out.key("responses"), all, request.level);
    if (request.per_collection && !request.anonymize) {
        out.key("per_collection_responses").begin_object();
        while (!by_collection.empty()) {
            const auto group = take_equal(
                by_collection, [](const EndpointStatistics& entry) { return entry.collection; });
            append_responses(out.key(group.front().collection), group, request.level);
        }
        out.end_object();
    }
    out.end_object();
}

std::uint64_t count_vectors(const ShardReplicaInfo& replica) {
    std::uint64_t sum = 0;
    for (const auto& [name, counts] : replica.vectors)
        sum += counts.present;
    return sum;
}

void append_collection_summary(JsonWriter& out, const CollectionTelemetry& data) {
    std::uint64_t vectors = 0;
    if (data.replicas) {
        for (const auto& replica : data.replicas->local)
            vectors += count_vectors(replica);
    }
    out.begin_object({{"vectors", vectors}});
    append_optimizer_status(out.key("optimizers_status"), data.info->optimizer_error);
    out.member("params", RawJson{model::collection_params_api_json(data.info->config.params)});
    out.end_object();
}

/// `shard` is null if its optimizations are not known.
void append_optimization_log(JsonWriter& out, const std::string& error,
                             const cluster::ShardOptimizationInfo* shard) {
    out.begin_object();
    append_optimizer_status(out.key("status"), error);
    out.member("optimizations",
               {{"count", shard != nullptr ? shard->info.optimizations.size() : 0}});
    if (shard == nullptr) return out.end_object();
    out.key("log").begin_array();
    for (const auto& entry : shard->info.optimizations) {
        const bool is_vacuum = entry.kind == model::Optimization::Kind::kVacuum;
        out.begin_object({{"name", is_vacuum ? "vacuum" : "indexing"},
                          {"uuid", entry.id.to_string()},
                          {"segment_ids", RawJson{"[0]"}}});
        out.key("segment_uuids").array(std::array{shard->id.to_string()});
        append_optimization_outcome(out.key("status"), entry);
        out.members({{"start_at", JsonTimestamp{entry.started_micros}},
                     {"end_at", JsonTimestamp{entry.ended_micros}}});
        out.end_object();
    }
    out.end_array();
    out.end_object();
}

void append_local_replica(JsonWriter& out, const ShardReplicaInfo& replica,
                          const CollectionTelemetry& data, std::uint64_t level) {
    std::uint64_t pending = 0;
    for (const auto& [name, counts] : replica.vectors)
        pending += counts.pending;
    const auto vectors = count_vectors(replica);
    const auto* status = !replica.corruption.empty() ? "red"
                         : replica.optimizing        ? "yellow"
                                                     : "green";
    out.begin_object({{"status", status},
                      {"total_optimized_points", vectors - std::min(vectors, pending)},
                      {"num_points", replica.points},
                      {"num_vectors", vectors}});
    out.key("num_vectors_by_name").begin_object();
    for (const auto& [name, counts] : replica.vectors)
        out.member(name, counts.present);
    out.end_object();
    const auto found = std::ranges::find(data.optimization_info, replica.shard,
                                         &cluster::ShardOptimizationInfo::shard);
    const auto* shard = found != data.optimization_info.end() ? &*found : nullptr;
    append_optimization_log(out.key("optimizations"), data.info->optimizer_error, shard);
    out.member("update_queue", {{"length", replica.waiting},
                                {"op_num", replica.applied},
                                {"deferred_points", replica.deferred}});
    if (level >= 4) {
        if (shard != nullptr) {
            out.key("segments").begin_array();
            append_segment(out, *shard, *data.info);
            out.end_array();
        }
        out.key("indexed_only_excluded_vectors").begin_object();
        for (const auto& [name, counts] : replica.vectors)
            out.member(name, only_if(counts.pending > 0, counts.pending));
        out.end_object();
    }
    out.end_object();
}

/// Appends a shard with all its replicas.
void append_replica_set(JsonWriter& out, ShardId shard, const CollectionTelemetry& data,
                        std::uint64_t level) {
    const ShardReplicaInfo* local = nullptr;
    std::vector<const ShardReplicaInfo*> all;
    for (const auto& replica : data.replicas->local) {
        if (replica.shard == shard) all.push_back(local = &replica);
    }
    for (const auto& replica : data.replicas->remote) {
        if (replica.shard == shard) all.push_back(&replica);
    }
    out.begin_object({{"id", shard}, {"key", all.front()->key}});
    if (local != nullptr) {
        append_local_replica(out.key("local"), *local, data, level);
    } else {
        out.member("local", nullptr);
    }
    out.key("remote").begin_array();
    for (const auto* replica : all) {
        if (replica != local) out.value({{"shard_id", shard}, {"peer_id", replica->peer}});
    }
    out.end_array();
    out.key("replicate_states").begin_object();
    for (const auto* replica : all)
        out.member(std::to_string(replica->peer.value), replica->state);
    out.end_object();
    out.end_object();
}

void append_collection(JsonWriter& out, const CollectionTelemetry& data, std::uint64_t level) {
    if (level == 1) return append_collection_summary(out, data);
    out.begin_object({{"id", data.name},
                      {"init_time_ms", data.info->init_time_ms},
                      {"config", RawJson{model::collection_config_api_json(data.info->config)}}});
    if (level >= 3 && data.replicas) {
        std::set<ShardId> shards;
        for (const auto* list : {&data.replicas->local, &data.replicas->remote}) {
            for (const auto& replica : *list)
                shards.insert(replica.shard);
        }
        out.key("shards").begin_array();
        for (const auto shard : shards)
            append_replica_set(out, shard, data, level);
        out.end_array();
        append_shard_transfers(out.key("transfers"), *data.replicas);
        append_reshardings(out.key("resharding"), *data.replicas, true);
    }
    out.end_object();
}

void append_collections(JsonWriter& out, const Options& options, const TelemetryRequest& request,
                        const TelemetryData& data) {
    out.begin_object({{"number_of_collections", data.collections.size()},
                      {"max_collections", options.reported.max_collections}});
    if (request.level == 0) return out.end_object();
    out.key("collections").begin_array();
    for (const auto& entry : data.collections) {
        // Collections that were deleted during the request are omitted.
        if (entry.info) append_collection(out, entry, request.level);
    }
    out.end_array();
    out.key("snapshots").begin_array();
    for (const auto& [name, counts] : data.snapshots) {
        if (request.level == 1) break;
        out.value({{"id", name},
                   {"running_snapshots", counts.creating},
                   {"running_snapshot_recovery", counts.recovering},
                   {"total_snapshot_creations", counts.created}});
    }
    out.end_array();
    out.end_object();
}

void append_hardware_by_collection(JsonWriter& out,
                                   const std::map<std::string, model::HardwareUsage>& usage) {
    out.begin_object();
    out.key("collection_data").begin_object();
    for (const auto& [name, used] : usage)
        append_hardware(out.key(name), used);
    out.end_object();
    out.end_object();
}

void append_quota_state(JsonWriter& out, const cluster::QuotaReport& quotas) {
    const auto& config = quotas.config;
    const auto reported = [&config](const std::optional<std::uint32_t>& limit, bool reached) {
        return or_null(only_if(config.enabled && limit, reached));
    };
    const auto& reached = quotas.here.verdict;
    out.value({{"config", RawJson{model::encode_quotas(config)}},
               {"exceeded",
                {{"resident_memory", reported(config.max_resident_memory_percent, reached.memory)},
                 {"disk_usage", reported(config.max_disk_usage_percent, reached.disk)}}}});
}

}  // namespace

void anonymize_telemetry(TelemetryData& data) {
    for (auto& entry : data.collections) {
        entry.name = anonymized(entry.name);
        if (entry.info) {
            anonymize_in_place(entry.info->config);
            entry.info->payload_schema.clear();
        }
        for (auto& shard_info : entry.optimization_info)
            anonymize_in_place(shard_info);
        if (!entry.replicas) continue;
        anonymize_in_place(entry.replicas->local);
        anonymize_in_place(entry.replicas->remote);
        entry.replicas->comments.clear();
        if (auto& resharding = entry.replicas->resharding) resharding->key.reset();
    }
    data.snapshots = with_anonymized_names(data.snapshots);
    data.usage.clear();
    data.keys.clear();
    for (auto& [peer, uri] : data.cluster.peers)
        uri = anonymized(uri);
    data.cluster.consensus.thread_error.clear();
    for (auto* statistics : {&data.rest, &data.grpc}) {
        for (auto& entry : *statistics)
            entry.latency.count = rounded(entry.latency.count);
    }
}

void append_telemetry(JsonWriter& out, const Options& options, const TelemetryRequest& request,
                      const TelemetryData& data) {
    out.begin_object({{"id", data.process.id}});
    append_process(out.key("app"), options, request, data.process);
    append_collections(out.key("collections"), options, request, data);
    if (request.level >= 1) {
        append_hardware_by_collection(out.key("hardware"), data.usage);
        // One pool does both the reading and the scoring. There is none for I/O-bound requests.
        out.member("search_pool", {{"mode", "high_cpu"},
                                   {"high_cpu_threads", options.reported.search_threads},
                                   {"high_io_threads", 0}});
    }
    if (request.caller->global_access == access::GlobalAccess::kListed) return out.end_object();
    out.key("requests").begin_object();
    append_api_telemetry(out.key("rest"), data.rest, data.rest_by_collection, request);
    append_api_telemetry(out.key("grpc"), data.grpc, data.grpc_by_collection, request);
    out.end_object();
    if (const auto& memory = data.memory; memory && request.level >= 1) {
        out.member("memory", {{"active_bytes", memory->active},
                              {"allocated_bytes", memory->allocated},
                              {"metadata_bytes", memory->metadata},
                              {"resident_bytes", memory->resident},
                              {"retained_bytes", memory->retained}});
    }
    if (data.quotas) append_quota_state(out.key("quota"), *data.quotas);
    append_cluster_telemetry(out.key("cluster"), data.cluster, options.cluster, request.level,
                             data.health ? &*data.health : nullptr, data.keys);
    out.end_object();
}

}  // namespace qdrantd::rest
