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
#include <qdrantd/base/redaction.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/codec/monitoring/encode_segment.hpp"
#include "api/rest/json/json_text.hpp"
#include "api/rest/json/json_value.hpp"
#include "api/rest/codec/monitoring/encode_system_info.hpp"
#include "api/rest/codec/monitoring/telemetry_object.hpp"

namespace qdrantd::rest {

namespace {

using cluster::CollectionClusterInfo;
using cluster::ShardReplicaInfo;
using metrics::EndpointStatistics;

template <typename List, typename Append>
void append_told_list(std::string& out, const List& list, Append append) {
    out.push_back('[');
    std::string_view comma;
    for (const auto& one : list) {
        out += comma;
        append(one);
        comma = ",";
    }
    out.push_back(']');
}

std::string hidden(std::string_view name) {
    // Drawn anew by each process: tables of common names are of no use.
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
std::map<std::string, Value> with_hidden_names(const std::map<std::string, Value>& named) {
    std::map<std::string, Value> all;
    for (const auto& [name, value] : named)
        all.emplace(name.empty() ? name : hidden(name), value);
    return all;
}

void hide(model::CollectionConfig& config) {
    config.params.vectors.by_name = with_hidden_names(config.params.vectors.by_name);
    config.params.sparse_vectors = with_hidden_names(config.params.sparse_vectors);
    config.strict_mode_json.clear();
    config.metadata_json.clear();
}

void hide(cluster::ShardOptimizationInfo& work) {
    auto& info = work.info;
    info.vectors = with_hidden_names(info.vectors);
    for (auto& [name, counts] : info.vectors)
        counts = rounded(counts);
    for (auto* count :
         {&info.points, &info.slots, &info.deferred_points, &info.indexed_vectors, &info.vector_bytes,
          &info.payload_bytes, &info.memory_bytes, &info.disk_bytes})
        *count = rounded(*count);
    info.indexed_payloads.clear();
}

void hide(std::vector<ShardReplicaInfo>& replicas) {
    for (auto& copy : replicas) {
        if (copy.key) copy.key = hidden(model::to_string(*copy.key));
        copy.points = rounded(copy.points);
        copy.vectors = with_hidden_names(copy.vectors);
        for (auto& [name, counts] : copy.vectors)
            counts = rounded(counts);
    }
}

std::string output_of(const audit::Options& log) {
    std::string output(log.to_files ? "file" : "");
    if (log.stream == nullptr) return output;
    if (log.to_files) output += "_and_";
    return output + (log.stream == stdout ? "stdout" : "stderr");
}

void append_audit_log(std::string& out, const audit::Options& log, const TelemetryRequest& wish) {
    TelemetryObject object(out);
    object.text("dir", wish.anonymize ? hidden(log.directory) : log.directory);
    object.text("rotation", log.rotation == audit::Rotation::kDaily ? "daily" : "hourly");
    object.number("max_log_files", log.files_max);
    object.flag("trust_forwarded_headers", log.trust_forwarded);
    object.flag("log_api", log.log_api);
    object.text("output", output_of(log));
    object.end();
}

void append_process(std::string& out, const Options& options, const TelemetryRequest& wish,
                    const ProcessIdentity& process) {
    TelemetryObject app(out);
    app.text("name", "qdrant");
    app.text("version", options.version);
    append_timestamp(app.field("startup"), process.started_micros);
    if (options.reported.jwt_rbac) app.flag("jwt_rbac", *options.reported.jwt_rbac);
    if (options.reported.hide_jwt_dashboard)
        app.flag("hide_jwt_dashboard", *options.reported.hide_jwt_dashboard);
    // It names a folder of the server.
    if (options.audit && wish.caller->global_access != access::GlobalAccess::kListed)
        append_audit_log(app.field("audit"), options.audit->options(), wish);
    if (wish.level >= 1) {
        app.field("features") += fmt::format(
            R"({{"debug":false,"service_debug_feature":false,"recovery_mode":{},"gpu":false,)"
            R"("rocksdb":true,"staging":false}})",
            options.reported.recovery_mode);
        // Those of the original switch parts of it that are not here.
        app.field("runtime_features") += "{}";
        app.text("low_memory_mode", is_low_memory_mode(LowMemoryMode::kNoPopulate)   ? "no_populate"
                                    : is_low_memory_mode(LowMemoryMode::kNoResident) ? "no_resident"
                                                                         : "disabled");
        append_system_info(app.field("system"), options.reported.storage_path);
    }
    app.end();
}

void append_took(std::string& out, const metrics::LatencyStatistics& latency, std::uint64_t level) {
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

using AnswersSpan = std::span<const EndpointStatistics>;

/// The first of `answers` that agree in what `of` gives, which are taken off.
template <typename Of>
AnswersSpan take_equal(AnswersSpan& answers, Of of) {
    const auto end = std::find_if(answers.begin(), answers.end(), [&](const EndpointStatistics& one) {
        return of(one) != of(answers.front());
    });
    const auto count = static_cast<std::size_t>(end - answers.begin());
    const auto taken = answers.first(count);
    answers = answers.subspan(count);
    return taken;
}

/// By endpoint, then by status.
void append_responses(std::string& out, AnswersSpan answers, std::uint64_t level) {
    const auto endpoint = [](const EndpointStatistics& one) {
        return one.method.empty() ? one.endpoint : fmt::format("{} {}", one.method, one.endpoint);
    };
    TelemetryObject endpoints(out);
    while (!answers.empty()) {
        const auto same = take_equal(answers, endpoint);
        TelemetryObject statuses(endpoints.field(endpoint(same.front())));
        for (const auto& one : same)
            append_took(statuses.field(std::to_string(one.status)), one.latency, level);
        statuses.end();
    }
    endpoints.end();
}

void append_api_telemetry(std::string& out, AnswersSpan all, AnswersSpan by_collection,
                 const TelemetryRequest& wish) {
    TelemetryObject door(out);
    append_responses(door.field("responses"), all, wish.level);
    if (wish.per_collection && !wish.anonymize) {
        TelemetryObject collections(door.field("per_collection_responses"));
        while (!by_collection.empty()) {
            const auto same =
                take_equal(by_collection, [](const EndpointStatistics& one) { return one.collection; });
            append_responses(collections.field(same.front().collection), same, wish.level);
        }
        collections.end();
    }
    door.end();
}

/// One section of a configuration as it is shown.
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

std::uint64_t vectors_there(const ShardReplicaInfo& copy) {
    std::uint64_t sum = 0;
    for (const auto& [name, counts] : copy.vectors)
        sum += counts.present;
    return sum;
}

void append_sum(std::string& out, const CollectionTelemetry& told) {
    std::uint64_t vectors = 0;
    if (told.replicas) {
        for (const auto& copy : told.replicas->local)
            vectors += vectors_there(copy);
    }
    TelemetryObject object(out);
    object.number("vectors", vectors);
    append_optimizer_status(object.field("optimizers_status"), told.info->optimizer_error);
    append_section(object.field("params"), told.info->config, "params");
    object.end();
}

void append_optimization(std::string& out, const cluster::ShardOptimizationInfo& work,
                         const model::Optimization& one) {
    TelemetryObject object(out);
    object.text("name", one.kind == model::Optimization::Kind::kVacuum ? "vacuum" : "indexing");
    object.text("uuid", one.id.to_string());
    object.field("segment_ids") += "[0]";
    object.field("segment_uuids") += fmt::format(R"(["{}"])", work.id.to_string());
    if (one.end == model::Optimization::End::kDone) {
        object.text("status", "done");
    } else {
        const bool failed = one.end == model::Optimization::End::kFailed;
        TelemetryObject status(object.field("status"));
        status.text(failed ? "error" : "cancelled", redact_paths(one.reason));
        status.end();
    }
    append_timestamp(object.field("start_at"), one.started_micros);
    append_timestamp(object.field("end_at"), one.ended_micros);
    object.end();
}

void append_copy_here(std::string& out, const ShardReplicaInfo& copy, const CollectionTelemetry& told,
                      std::uint64_t level) {
    std::uint64_t waiting = 0;
    for (const auto& [name, counts] : copy.vectors)
        waiting += counts.pending;
    TelemetryObject object(out);
    object.text("status", !copy.corruption.empty() ? "red" : copy.optimizing ? "yellow" : "green");
    const auto vectors = vectors_there(copy);
    object.number("total_optimized_points", vectors - std::min(vectors, waiting));
    object.number("num_points", copy.points);
    object.number("num_vectors", vectors);
    TelemetryObject names(object.field("num_vectors_by_name"));
    for (const auto& [name, counts] : copy.vectors)
        names.number(name, counts.present);
    names.end();

    TelemetryObject optimizations(object.field("optimizations"));
    append_optimizer_status(optimizations.field("status"), told.info->optimizer_error);
    const auto work = std::find_if(told.optimization_info.begin(), told.optimization_info.end(),
                                   [&](const auto& one) { return one.shard == copy.shard; });
    const bool known = work != told.optimization_info.end();
    optimizations.field("optimizations") +=
        fmt::format(R"({{"count":{}}})", known ? work->info.optimizations.size() : 0);
    if (known) {
        append_told_list(optimizations.field("log"), work->info.optimizations,
                         [&](const auto& one) { append_optimization(out, *work, one); });
    }
    optimizations.end();

    TelemetryObject queue(object.field("update_queue"));
    queue.number("length", copy.waiting);
    queue.number("op_num", copy.applied.value);
    queue.number("deferred_points", copy.deferred);
    queue.end();
    if (level >= 4) {
        if (known) {
            object.field("segments").push_back('[');
            append_segment(out, *work, *told.info);
            out.push_back(']');
        }
        TelemetryObject excluded(object.field("indexed_only_excluded_vectors"));
        for (const auto& [name, counts] : copy.vectors) {
            if (counts.pending > 0) excluded.number(name, counts.pending);
        }
        excluded.end();
    }
    object.end();
}

/// A shard with all its copies.
void append_set(std::string& out, ShardId shard, const CollectionTelemetry& told, std::uint64_t level) {
    const ShardReplicaInfo* here = nullptr;
    std::vector<const ShardReplicaInfo*> all;
    for (const auto& copy : told.replicas->local) {
        if (copy.shard == shard) all.push_back(here = &copy);
    }
    for (const auto& copy : told.replicas->remote) {
        if (copy.shard == shard) all.push_back(&copy);
    }
    TelemetryObject object(out);
    object.number("id", shard.value);
    if (const auto& key = all.front()->key) append_shard_key(object.field("key"), *key);
    if (here != nullptr) {
        append_copy_here(object.field("local"), *here, told, level);
    } else {
        object.field("local") += "null";
    }
    std::vector<const ShardReplicaInfo*> elsewhere = all;
    std::erase(elsewhere, here);
    append_told_list(object.field("remote"), elsewhere, [&](const ShardReplicaInfo* copy) {
        out += fmt::format(R"({{"shard_id":{},"peer_id":{}}})", shard.value, copy->peer.value);
    });
    TelemetryObject states(object.field("replicate_states"));
    for (const auto* copy : all)
        states.text(std::to_string(copy->peer.value), copy->state);
    states.end();
    object.end();
}

void append_collection(std::string& out, const CollectionTelemetry& told, std::uint64_t level) {
    TelemetryObject object(out);
    object.text("id", told.name);
    object.number("init_time_ms", told.info->init_time_ms);
    object.field("config") += model::collection_config_api_json(told.info->config);
    if (level >= 3 && told.replicas) {
        std::set<ShardId> shards;
        for (const auto* list : {&told.replicas->local, &told.replicas->remote}) {
            for (const auto& copy : *list)
                shards.insert(copy.shard);
        }
        append_told_list(object.field("shards"), shards,
                         [&](ShardId shard) { append_set(out, shard, told, level); });
        append_shard_transfers(object.field("transfers"), *told.replicas);
        append_reshardings(object.field("resharding"), *told.replicas, true);
    }
    object.end();
}

void append_collections(std::string& out, const Options& options, const TelemetryRequest& wish,
                        const TelemetryData& told) {
    TelemetryObject object(out);
    object.number("number_of_collections", told.collections.size());
    if (options.reported.max_collections)
        object.number("max_collections", *options.reported.max_collections);
    if (wish.level >= 1) {
        // Those that went away meanwhile are left out.
        std::vector<const CollectionTelemetry*> present;
        for (const auto& one : told.collections) {
            if (one.info) present.push_back(&one);
        }
        append_told_list(object.field("collections"), present, [&](const CollectionTelemetry* one) {
            if (wish.level == 1) {
                append_sum(out, *one);
            } else {
                append_collection(out, *one, wish.level);
            }
        });
        auto snapshots = told.snapshots;
        if (wish.level == 1) snapshots.clear();
        append_told_list(object.field("snapshots"), snapshots, [&](const auto& one) {
            TelemetryObject counts(out);
            counts.text("id", one.first);
            counts.number("running_snapshots", one.second.creating);
            counts.number("running_snapshot_recovery", one.second.recovering);
            counts.number("total_snapshot_creations", one.second.created);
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

/// One pool reads and compares: none is set apart for requests that wait for the disk.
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
    exceeded.field("resident_memory") += reported(config.max_resident_memory_percent, reached.memory);
    exceeded.field("disk_usage") += reported(config.max_disk_usage_percent, reached.disk);
    exceeded.end();
    object.end();
}

}  // namespace

void anonymize_telemetry(TelemetryData& told) {
    for (auto& one : told.collections) {
        one.name = hidden(one.name);
        if (one.info) {
            hide(one.info->config);
            one.info->payload_schema.clear();
        }
        for (auto& work : one.optimization_info)
            hide(work);
        if (!one.replicas) continue;
        hide(one.replicas->local);
        hide(one.replicas->remote);
        one.replicas->comments.clear();
        if (auto& resharding = one.replicas->resharding) resharding->key.reset();
    }
    told.snapshots = with_hidden_names(told.snapshots);
    told.usage.clear();
    told.keys.clear();
    for (auto& [peer, uri] : told.cluster.peers)
        uri = hidden(uri);
    told.cluster.consensus.lane_error.clear();
    for (auto* answers : {&told.rest, &told.grpc}) {
        for (auto& one : *answers)
            one.latency.count = rounded(one.latency.count);
    }
}

void append_telemetry(std::string& out, const Options& options, const TelemetryRequest& wish,
                      const TelemetryData& told) {
    TelemetryObject object(out);
    object.text("id", told.process.id);
    append_process(object.field("app"), options, wish, told.process);
    append_collections(object.field("collections"), options, wish, told);
    if (wish.level >= 1) {
        append_hardware(object.field("hardware"), told.usage);
        append_search_pool(object.field("search_pool"), options.reported.search_threads);
    }
    if (wish.caller->global_access != access::GlobalAccess::kListed) {
        TelemetryObject requests(object.field("requests"));
        append_api_telemetry(requests.field("rest"), told.rest, told.rest_by_collection, wish);
        append_api_telemetry(requests.field("grpc"), told.grpc, told.grpc_by_collection, wish);
        requests.end();
        if (wish.level >= 1 && told.memory) append_allocator(object.field("memory"), *told.memory);
        if (told.quotas) append_quota_state(object.field("quota"), *told.quotas);
        append_cluster_telemetry(object.field("cluster"), told.cluster, options.cluster, wish.level,
                                 told.health ? &*told.health : nullptr, told.keys);
    }
    object.end();
}

}  // namespace qdrantd::rest
