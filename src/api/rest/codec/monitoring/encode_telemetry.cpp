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
#include "api/rest/codec/monitoring/telemetry_object.hpp"
#include "api/rest/json/json_text.hpp"
#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

namespace {

using cluster::CollectionClusterInfo;
using cluster::ShardReplicaInfo;
using metrics::EndpointStatistics;

template <typename List, typename Append>
void append_telemetry_list(std::string& out, const List& list, Append append) {
    out.push_back('[');
    std::string_view comma;
    for (const auto& entry : list) {
        out += comma;
        append(entry);
        comma = ",";
    }
    out.push_back(']');
}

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

void append_audit_log(std::string& out, const audit::Options& log,
                      const TelemetryRequest& request) {
    TelemetryObject object(out);
    object.text("dir", request.anonymize ? anonymized(log.directory) : log.directory);
    object.text("rotation", log.rotation == audit::Rotation::kDaily ? "daily" : "hourly");
    object.number("max_log_files", log.files_max);
    object.flag("trust_forwarded_headers", log.trust_forwarded);
    object.flag("log_api", log.log_api);
    object.text("output", output_of(log));
    object.end();
}

void append_process(std::string& out, const Options& options, const TelemetryRequest& request,
                    const ProcessIdentity& process) {
    TelemetryObject app(out);
    app.text("name", "qdrant");
    app.text("version", options.version);
    append_timestamp(app.field("startup"), process.started_micros);
    if (options.reported.jwt_rbac) app.flag("jwt_rbac", *options.reported.jwt_rbac);
    if (options.reported.hide_jwt_dashboard)
        app.flag("hide_jwt_dashboard", *options.reported.hide_jwt_dashboard);
    // The section reveals a directory of the server.
    if (options.audit && request.caller->global_access != access::GlobalAccess::kListed)
        append_audit_log(app.field("audit"), options.audit->options(), request);
    if (request.level >= 1) {
        app.field("features") += fmt::format(
            R"({{"debug":false,"service_debug_feature":false,"recovery_mode":{},"gpu":false,)"
            R"("rocksdb":true,"staging":false}})",
            options.reported.recovery_mode);
        // Qdrant's runtime features switch components that qdrantd does not have.
        app.field("runtime_features") += "{}";
        app.text("low_memory_mode", is_low_memory_mode(LowMemoryMode::kNoPopulate)   ? "no_populate"
                                    : is_low_memory_mode(LowMemoryMode::kNoResident) ? "no_resident"
                                                                                     : "disabled");
        append_system_info(app.field("system"), options.reported.storage_path);
    }
    app.end();
}

void append_latency(std::string& out, const metrics::LatencyStatistics& latency,
                    std::uint64_t level) {
    TelemetryObject object(out);
    object.number("count", latency.count);
    object.number("avg_duration_micros", latency.average);
    if (level >= 1) {
        object.number("min_duration_micros", latency.shortest);
        object.number("max_duration_micros", latency.longest);
        object.number("total_duration_micros", latency.total);
        append_timestamp(object.field("last_responded"), latency.last);
    }
    object.end();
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
void append_responses(std::string& out, StatisticsSpan statistics, std::uint64_t level) {
    const auto endpoint = [](const EndpointStatistics& entry) {
        return entry.method.empty() ? entry.endpoint
                                    : fmt::format("{} {}", entry.method, entry.endpoint);
    };
    TelemetryObject endpoints(out);
    while (!statistics.empty()) {
        const auto group = take_equal(statistics, endpoint);
        TelemetryObject statuses(endpoints.field(endpoint(group.front())));
        for (const auto& entry : group)
            append_latency(statuses.field(std::to_string(entry.status)), entry.latency, level);
        statuses.end();
    }
    endpoints.end();
}

void append_api_telemetry(std::string& out, StatisticsSpan all, StatisticsSpan by_collection,
                          const TelemetryRequest& request) {
    TelemetryObject api(out);
    append_responses(api.field("responses"), all, request.level);
    if (request.per_collection && !request.anonymize) {
        TelemetryObject collections(api.field("per_collection_responses"));
        while (!by_collection.empty()) {
            const auto group = take_equal(
                by_collection, [](const EndpointStatistics& entry) { return entry.collection; });
            append_responses(collections.field(group.front().collection), group, request.level);
        }
        collections.end();
    }
    api.end();
}

/// Appends one section of the configuration in its API form.
void append_section(std::string& out, const model::CollectionConfig& config,
                    std::string_view section) {
    auto text = model::collection_config_api_json(config);
    JsonParser parser;
    ValidationIssues issues;
    const auto root = parser.parse(text, issues);
    if (root.ok()) {
        const auto fields = read_fields(*root, std::array<Field, 1>{{{section}}}, "an object");
        if (fields.ok() && (*fields)[0] != nullptr) return (*fields)[0]->append_text(out);
    }
    out += "null";
}

void append_optimizer_status(std::string& out, const std::string& error) {
    if (error.empty()) {
        out += R"("ok")";
        return;
    }
    TelemetryObject status(out);
    status.text("error", redact_paths(error));
    status.end();
}

std::uint64_t count_vectors(const ShardReplicaInfo& replica) {
    std::uint64_t sum = 0;
    for (const auto& [name, counts] : replica.vectors)
        sum += counts.present;
    return sum;
}

void append_collection_summary(std::string& out, const CollectionTelemetry& data) {
    std::uint64_t vectors = 0;
    if (data.replicas) {
        for (const auto& replica : data.replicas->local)
            vectors += count_vectors(replica);
    }
    TelemetryObject object(out);
    object.number("vectors", vectors);
    append_optimizer_status(object.field("optimizers_status"), data.info->optimizer_error);
    append_section(object.field("params"), data.info->config, "params");
    object.end();
}

void append_optimization(std::string& out, const cluster::ShardOptimizationInfo& shard_info,
                         const model::Optimization& entry) {
    TelemetryObject object(out);
    object.text("name", entry.kind == model::Optimization::Kind::kVacuum ? "vacuum" : "indexing");
    object.text("uuid", entry.id.to_string());
    object.field("segment_ids") += "[0]";
    object.field("segment_uuids") += fmt::format(R"(["{}"])", shard_info.id.to_string());
    if (entry.end == model::Optimization::End::kDone) {
        object.text("status", "done");
    } else {
        const bool failed = entry.end == model::Optimization::End::kFailed;
        TelemetryObject status(object.field("status"));
        status.text(failed ? "error" : "cancelled", redact_paths(entry.reason));
        status.end();
    }
    append_timestamp(object.field("start_at"), entry.started_micros);
    append_timestamp(object.field("end_at"), entry.ended_micros);
    object.end();
}

void append_local_replica(std::string& out, const ShardReplicaInfo& replica,
                          const CollectionTelemetry& data, std::uint64_t level) {
    std::uint64_t pending = 0;
    for (const auto& [name, counts] : replica.vectors)
        pending += counts.pending;
    TelemetryObject object(out);
    object.text("status", !replica.corruption.empty() ? "red"
                          : replica.optimizing        ? "yellow"
                                                      : "green");
    const auto vectors = count_vectors(replica);
    object.number("total_optimized_points", vectors - std::min(vectors, pending));
    object.number("num_points", replica.points);
    object.number("num_vectors", vectors);
    TelemetryObject names(object.field("num_vectors_by_name"));
    for (const auto& [name, counts] : replica.vectors)
        names.number(name, counts.present);
    names.end();

    TelemetryObject optimizations(object.field("optimizations"));
    append_optimizer_status(optimizations.field("status"), data.info->optimizer_error);
    const auto shard_info =
        std::find_if(data.optimization_info.begin(), data.optimization_info.end(),
                     [&](const auto& entry) { return entry.shard == replica.shard; });
    const bool known = shard_info != data.optimization_info.end();
    optimizations.field("optimizations") +=
        fmt::format(R"({{"count":{}}})", known ? shard_info->info.optimizations.size() : 0);
    if (known) {
        append_telemetry_list(
            optimizations.field("log"), shard_info->info.optimizations,
            [&](const auto& entry) { append_optimization(out, *shard_info, entry); });
    }
    optimizations.end();

    TelemetryObject queue(object.field("update_queue"));
    queue.number("length", replica.waiting);
    queue.number("op_num", replica.applied.value);
    queue.number("deferred_points", replica.deferred);
    queue.end();
    if (level >= 4) {
        if (known) {
            object.field("segments").push_back('[');
            append_segment(out, *shard_info, *data.info);
            out.push_back(']');
        }
        TelemetryObject excluded(object.field("indexed_only_excluded_vectors"));
        for (const auto& [name, counts] : replica.vectors) {
            if (counts.pending > 0) excluded.number(name, counts.pending);
        }
        excluded.end();
    }
    object.end();
}

/// Appends a shard with all its replicas.
void append_replica_set(std::string& out, ShardId shard, const CollectionTelemetry& data,
                        std::uint64_t level) {
    const ShardReplicaInfo* local = nullptr;
    std::vector<const ShardReplicaInfo*> all;
    for (const auto& replica : data.replicas->local) {
        if (replica.shard == shard) all.push_back(local = &replica);
    }
    for (const auto& replica : data.replicas->remote) {
        if (replica.shard == shard) all.push_back(&replica);
    }
    TelemetryObject object(out);
    object.number("id", shard.value);
    if (const auto& key = all.front()->key) append_shard_key(object.field("key"), *key);
    if (local != nullptr) {
        append_local_replica(object.field("local"), *local, data, level);
    } else {
        object.field("local") += "null";
    }
    std::vector<const ShardReplicaInfo*> remote = all;
    std::erase(remote, local);
    append_telemetry_list(object.field("remote"), remote, [&](const ShardReplicaInfo* replica) {
        out += fmt::format(R"({{"shard_id":{},"peer_id":{}}})", shard.value, replica->peer.value);
    });
    TelemetryObject states(object.field("replicate_states"));
    for (const auto* replica : all)
        states.text(std::to_string(replica->peer.value), replica->state);
    states.end();
    object.end();
}

void append_collection(std::string& out, const CollectionTelemetry& data, std::uint64_t level) {
    TelemetryObject object(out);
    object.text("id", data.name);
    object.number("init_time_ms", data.info->init_time_ms);
    object.field("config") += model::collection_config_api_json(data.info->config);
    if (level >= 3 && data.replicas) {
        std::set<ShardId> shards;
        for (const auto* list : {&data.replicas->local, &data.replicas->remote}) {
            for (const auto& replica : *list)
                shards.insert(replica.shard);
        }
        append_telemetry_list(object.field("shards"), shards,
                              [&](ShardId shard) { append_replica_set(out, shard, data, level); });
        append_shard_transfers(object.field("transfers"), *data.replicas);
        append_reshardings(object.field("resharding"), *data.replicas, true);
    }
    object.end();
}

void append_collections(std::string& out, const Options& options, const TelemetryRequest& request,
                        const TelemetryData& data) {
    TelemetryObject object(out);
    object.number("number_of_collections", data.collections.size());
    if (options.reported.max_collections)
        object.number("max_collections", *options.reported.max_collections);
    if (request.level >= 1) {
        // Collections that were deleted during the request are omitted.
        std::vector<const CollectionTelemetry*> present;
        for (const auto& entry : data.collections) {
            if (entry.info) present.push_back(&entry);
        }
        append_telemetry_list(object.field("collections"), present,
                              [&](const CollectionTelemetry* entry) {
                                  if (request.level == 1) {
                                      append_collection_summary(out, *entry);
                                  } else {
                                      append_collection(out, *entry, request.level);
                                  }
                              });
        auto snapshots = data.snapshots;
        if (request.level == 1) snapshots.clear();
        append_telemetry_list(object.field("snapshots"), snapshots, [&](const auto& entry) {
            TelemetryObject counts(out);
            counts.text("id", entry.first);
            counts.number("running_snapshots", entry.second.creating);
            counts.number("running_snapshot_recovery", entry.second.recovering);
            counts.number("total_snapshot_creations", entry.second.created);
            counts.end();
        });
    }
    object.end();
}

void append_hardware(std::string& out, const std::map<std::string, model::HardwareUsage>& usage) {
    TelemetryObject hardware(out);
    TelemetryObject collections(hardware.field("collection_data"));
    for (const auto& [name, used] : usage) {
        TelemetryObject object(collections.field(name));
        object.number("cpu", used.cpu);
        object.number("payload_io_read", used.payload_io_read);
        object.number("payload_io_write", used.payload_io_write);
        object.number("payload_index_io_read", used.payload_index_io_read);
        object.number("payload_index_io_write", used.payload_index_io_write);
        object.number("vector_io_read", used.vector_io_read);
        object.number("vector_io_write", used.vector_io_write);
        object.end();
    }
    collections.end();
    hardware.end();
}

void append_allocator(std::string& out, const metrics::AllocatorStatistics& memory) {
    TelemetryObject object(out);
    object.number("active_bytes", memory.active);
    object.number("allocated_bytes", memory.allocated);
    object.number("metadata_bytes", memory.metadata);
    object.number("resident_bytes", memory.resident);
    object.number("retained_bytes", memory.retained);
    object.end();
}

/// One pool does both the reading and the scoring. There is no separate pool for I/O-bound
/// requests.
void append_search_pool(std::string& out, std::size_t threads) {
    TelemetryObject object(out);
    object.text("mode", "high_cpu");
    object.number("high_cpu_threads", threads);
    object.number("high_io_threads", 0);
    object.end();
}

void append_quota_state(std::string& out, const cluster::QuotaReport& quotas) {
    const auto& config = quotas.config;
    const auto reported = [&config](const std::optional<std::uint32_t>& limit, bool reached) {
        if (!config.enabled || !limit) return "null";
        return reached ? "true" : "false";
    };
    const auto& reached = quotas.here.verdict;
    TelemetryObject object(out);
    object.field("config") += model::encode_quotas(config);
    TelemetryObject exceeded(object.field("exceeded"));
    exceeded.field("resident_memory") +=
        reported(config.max_resident_memory_percent, reached.memory);
    exceeded.field("disk_usage") += reported(config.max_disk_usage_percent, reached.disk);
    exceeded.end();
    object.end();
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
    data.cluster.consensus.lane_error.clear();
    for (auto* statistics : {&data.rest, &data.grpc}) {
        for (auto& entry : *statistics)
            entry.latency.count = rounded(entry.latency.count);
    }
}

void append_telemetry(std::string& out, const Options& options, const TelemetryRequest& request,
                      const TelemetryData& data) {
    TelemetryObject object(out);
    object.text("id", data.process.id);
    append_process(object.field("app"), options, request, data.process);
    append_collections(object.field("collections"), options, request, data);
    if (request.level >= 1) {
        append_hardware(object.field("hardware"), data.usage);
        append_search_pool(object.field("search_pool"), options.reported.search_threads);
    }
    if (request.caller->global_access != access::GlobalAccess::kListed) {
        TelemetryObject requests(object.field("requests"));
        append_api_telemetry(requests.field("rest"), data.rest, data.rest_by_collection, request);
        append_api_telemetry(requests.field("grpc"), data.grpc, data.grpc_by_collection, request);
        requests.end();
        if (request.level >= 1 && data.memory)
            append_allocator(object.field("memory"), *data.memory);
        if (data.quotas) append_quota_state(object.field("quota"), *data.quotas);
        append_cluster_telemetry(object.field("cluster"), data.cluster, options.cluster,
                                 request.level, data.health ? &*data.health : nullptr, data.keys);
    }
    object.end();
}

}  // namespace qdrantd::rest
