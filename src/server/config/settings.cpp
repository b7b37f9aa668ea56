// SPDX-License-Identifier: Apache-2.0
#include "server/config/settings.hpp"

#include <set>
#include <system_error>

#include <fmt/format.h>

#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/model/config/quantization_json.hpp>
#include <qdrantd/model/config/strict_mode.hpp>

#include "server/config/ignored_settings.hpp"
#include "server/config/peer_uri.hpp"
#include "server/config/s3_settings.hpp"
#include "server/config/settings_reader.hpp"
#include "server/log_setup.hpp"

namespace qdrantd {

namespace {

constexpr std::uint64_t kPeerIdMax = (std::uint64_t{1} << 53U) - 1;
constexpr auto kAtLeastOne = std::uint64_t{1};
/// At a lower rate, a shard transfer would appear stalled to whatever monitors it.
constexpr auto kTransferBytesPerSecMin = std::uint64_t{65536};
constexpr auto kGraceSecMax = std::uint64_t{30} * 24 * 3600;
constexpr auto kNoLimit = std::numeric_limits<std::uint64_t>::max();
constexpr auto kNoLimit32 = std::numeric_limits<std::uint32_t>::max();

void read_logger(SettingsReader& in, LoggerSettings& out) {
    in.read("log_level", out.log_level);
    std::string_view level_key = "log_level";
    std::optional<std::string> level;
    in.read("logger.log_level", level);
    if (level) {
        if (in.tree().find("log_level") != nullptr) {
            in.notes().push_back(
                {false, "both logger.log_level and log_level are set; log_level is ignored"});
        }
        out.log_level = *level;
        level_key = "logger.log_level";
    }
    in.read_enum("logger.format", out.format,
                 {{"text", LogFormat::kText}, {"json", LogFormat::kJson}});
    in.read_enum(
        "logger.color", out.color,
        {{"auto", ColorMode::kAuto}, {"true", ColorMode::kAlways}, {"false", ColorMode::kNever}});
    in.read("logger.on_disk.enabled", out.on_disk.enabled);
    in.read("logger.on_disk.log_file", out.on_disk.log_file);
    in.read("logger.on_disk.log_level", out.on_disk.log_level);
    in.read_enum("logger.on_disk.format", out.on_disk.format,
                 {{"text", LogFormat::kText}, {"json", LogFormat::kJson}});
    in.read("logger.on_disk.buffer_size_bytes", out.on_disk.buffer_size_bytes);
    const auto check_level = [&in](std::string_view key, const std::string& text) {
        if (parse_log_levels(text)) return;
        in.add_error(
            key,
            fmt::format("expected a level such as INFO or debug,target=trace, found '{}'", text));
    };
    check_level(level_key, out.log_level);
    check_level("logger.on_disk.log_level", out.on_disk.log_level);
    if (out.on_disk.enabled && out.on_disk.log_file.value_or("").empty()) {
        in.add_error("logger.on_disk.log_file", "is required when logger.on_disk.enabled is true");
    }
}

void read_performance(SettingsReader& in, PerformanceSettings& out) {
    in.read("storage.performance.max_search_threads", out.max_search_threads);
    in.read("storage.performance.max_optimization_runtime_threads",
            out.max_optimization_runtime_threads);
    in.read("storage.performance.optimizer_cpu_budget", out.optimizer_cpu_budget);
    in.read("storage.performance.update_rate_limit", out.update_rate_limit);
    in.read("storage.performance.search_timeout_sec", out.search_timeout_sec, 1U, kNoLimit32);
    in.read("storage.performance.max_concurrent_collection_loads",
            out.max_concurrent_collection_loads, 1U, kNoLimit32);
    in.read("storage.performance.max_concurrent_shard_loads", out.max_concurrent_shard_loads, 1U,
            64U);
    in.read("storage.performance.incoming_shard_transfers_limit",
            out.incoming_shard_transfers_limit);
    in.read("storage.performance.outgoing_shard_transfers_limit",
            out.outgoing_shard_transfers_limit);
}

void read_optimizers(SettingsReader& in, OptimizerSettings& out) {
    in.read("storage.optimizers.deleted_threshold", out.deleted_threshold, 0.0, 1.0);
    in.read("storage.optimizers.vacuum_min_vector_number", out.vacuum_min_vector_number,
            std::uint64_t{100}, kNoLimit);
    in.read("storage.optimizers.default_segment_number", out.default_segment_number);
    in.read("storage.optimizers.max_segment_size_kb", out.max_segment_size_kb, kAtLeastOne,
            kNoLimit);
    in.read("storage.optimizers.indexing_threshold_kb", out.indexing_threshold_kb);
    in.read("storage.optimizers.memmap_threshold_kb", out.memmap_threshold_kb);
    in.read("storage.optimizers.flush_interval_sec", out.flush_interval_sec);
    in.read("storage.optimizers.max_optimization_threads", out.max_optimization_threads);
    in.read("storage.optimizers.prevent_unoptimized", out.prevent_unoptimized);
}

void read_overwrite(SettingsReader& in, OptimizersOverwrite& out) {
    in.read("storage.optimizers_overwrite.deleted_threshold", out.deleted_threshold, 0.0, 1.0);
    in.read("storage.optimizers_overwrite.vacuum_min_vector_number", out.vacuum_min_vector_number,
            std::uint64_t{100}, kNoLimit);
    in.read("storage.optimizers_overwrite.indexing_threshold_kb", out.indexing_threshold_kb);
    in.read("storage.optimizers_overwrite.flush_interval_sec", out.flush_interval_sec);
    in.read("storage.optimizers_overwrite.max_optimization_threads", out.max_optimization_threads);
    in.read("storage.optimizers_overwrite.prevent_unoptimized", out.prevent_unoptimized);
}

void read_collection_defaults(SettingsReader& in, StorageSettings& out) {
    in.read("storage.hnsw_index.m", out.hnsw_index.m);
    in.read("storage.hnsw_index.ef_construct", out.hnsw_index.ef_construct, 4U, kNoLimit32);
    in.read("storage.hnsw_index.full_scan_threshold_kb", out.hnsw_index.full_scan_threshold_kb);
    in.read("storage.hnsw_index.max_indexing_threads", out.hnsw_index.max_indexing_threads);
    in.read("storage.hnsw_index.on_disk", out.hnsw_index.on_disk);
    in.read("storage.hnsw_index.payload_m", out.hnsw_index.payload_m);
    in.read("storage.collection.replication_factor", out.collection.replication_factor, 1U,
            kNoLimit32);
    in.read("storage.collection.write_consistency_factor", out.collection.write_consistency_factor,
            1U, kNoLimit32);
    in.read("storage.collection.shard_number", out.collection.shard_number, 1U, kNoLimit32);
    in.read("storage.collection.shard_number_per_node", out.collection.shard_number_per_node, 1U,
            kNoLimit32);
    in.read("storage.collection.vectors.on_disk", out.collection.vectors_on_disk);
    in.read_enum<model::Memory>(
        "storage.collection.vectors.memory", out.collection.vectors_memory,
        {{"cold", model::Memory::kCold}, {"cached", model::Memory::kCached}});
    constexpr std::string_view kQuantization = "storage.collection.quantization";
    std::string quantization;
    in.read_object(kQuantization, quantization);
    if (!quantization.empty()) {
        auto decoded = model::decode_quantization_config(quantization);
        if (decoded.ok()) {
            out.collection.quantization = *std::move(decoded);
        } else {
            in.add_error(kQuantization, decoded.error().message);
        }
    }
    constexpr std::string_view kStrictMode = "storage.collection.strict_mode";
    in.read_object(kStrictMode, out.collection.strict_mode_json);
    const auto limits = model::parse_strict_mode(out.collection.strict_mode_json);
    if (!limits.ok()) in.add_error(kStrictMode, limits.error().message);
}

void read_storage(SettingsReader& in, StorageSettings& out) {
    in.read("storage.storage_path", out.storage_path);
    in.read("storage.snapshots_path", out.snapshots_path);
    in.read("storage.temp_path", out.temp_path);
    if (out.storage_path.empty()) in.add_error("storage.storage_path", "must not be empty");
    if (out.snapshots_path.empty()) in.add_error("storage.snapshots_path", "must not be empty");
    in.read("storage.on_disk_payload", out.on_disk_payload);
    in.read_enum<model::Memory>(
        "storage.payload.memory", out.payload_memory,
        {{"cold", model::Memory::kCold}, {"cached", model::Memory::kCached}});
    in.read("storage.update_concurrency", out.update_concurrency, 1U, kNoLimit32);
    in.read("storage.update_queue_size", out.update_queue_size);
    in.read("storage.handle_collection_load_errors", out.handle_collection_load_errors);
    in.read("storage.recovery_mode", out.recovery_mode);
    if (out.recovery_mode && out.recovery_mode->empty()) out.recovery_mode.reset();
    using Method = meta::TransferMethod;
    in.read_enum<Method>("storage.shard_transfer_method", out.shard_transfer_method,
                         {{"stream_records", Method::kStreamRecords},
                          {"snapshot", Method::kSnapshot},
                          {"wal_delta", Method::kWalDelta}});
    in.read_enum("storage.node_type", out.node_type,
                 {{"Normal", NodeType::kNormal},
                  {"Listener", NodeType::kListener},
                  {"Witness", NodeType::kWitness}});
    in.read("storage.max_collections", out.max_collections);
    in.read("storage.memory_limit_mb", out.memory_limit_mb, 128U, UINT32_MAX);
    in.read_enum("storage.low_memory_mode", out.low_memory_mode,
                 {{"disabled", LowMemoryMode::kDisabled},
                  {"no_resident", LowMemoryMode::kNoResident},
                  {"no_populate", LowMemoryMode::kNoPopulate}});
    in.read("storage.quotas.enabled", out.quotas.enabled);
    in.read("storage.quotas.max_resident_memory_percent", out.quotas.max_resident_memory_percent,
            1U, 100U);
    in.read("storage.quotas.max_disk_usage_percent", out.quotas.max_disk_usage_percent, 1U, 100U);
    in.read("storage.quotas.release_margin_percent", out.quotas.release_margin_percent, 0U, 100U);
    in.read("storage.wal.wal_capacity_mb", out.wal_capacity_mb, 1U, kNoLimit32);
    in.read_enum("storage.durability", out.durability,
                 {{"disk", DurabilityMode::kDisk},
                  {"interval", DurabilityMode::kInterval},
                  {"os", DurabilityMode::kOs}});
    in.read("storage.wal_sync_interval_ms", out.wal_sync_interval_ms, 1U, 60'000U);
    read_performance(in, out.performance);
    read_optimizers(in, out.optimizers);
    read_overwrite(in, out.optimizers_overwrite);
    read_collection_defaults(in, out);
}

void check_signing_keys(SettingsReader& in, const ServiceSettings& service) {
    if (!service.jwt_rbac.value_or(false)) return;
    constexpr std::size_t kStrongKeyBytesMin = 32;
    bool has_key = false;
    for (const auto& [name, key] : {std::pair("service.api_key", &service.api_key),
                                    std::pair("service.alt_api_key", &service.alt_api_key)}) {
        const auto bytes = key->value_or("").size();
        has_key = has_key || bytes > 0;
        if (bytes == 0 || bytes >= kStrongKeyBytesMin) continue;
        in.notes().push_back(
            {false, fmt::format("{} signs tokens but has only {} bytes; use at least {} bytes, or "
                                "the key can be brute-forced from a token",
                                name, bytes, kStrongKeyBytesMin)});
    }
    if (has_key) return;
    in.notes().push_back({false,
                          "service.jwt_rbac has no effect without service.api_key or "
                          "service.alt_api_key, which sign tokens"});
}

void read_service(SettingsReader& in, ServiceSettings& out) {
    in.read("service.host", out.host);
    if (out.host.empty()) in.add_error("service.host", "must not be empty");
    in.read("service.http_port", out.http_port);
    in.read("service.grpc_port", out.grpc_port);
    in.read("service.metrics_port", out.metrics_port);
    in.read("service.max_request_size_mb", out.max_request_size_mb);
    in.read("service.grpc_max_request_size_mb", out.grpc_max_request_size_mb, 1U, 2047U);
    in.read("service.max_workers", out.max_workers);
    in.read("service.http_keep_alive_timeout_sec", out.http_keep_alive_timeout_sec, kAtLeastOne,
            kNoLimit);
    in.read("service.http_client_request_timeout_sec", out.http_client_request_timeout_sec,
            kAtLeastOne, kNoLimit);
    in.read("service.http_client_disconnect_timeout_sec", out.http_client_disconnect_timeout_sec,
            kAtLeastOne, kNoLimit);
    in.read("service.enable_cors", out.enable_cors);
    in.read("service.enable_snapshot_url_recovery", out.enable_snapshot_url_recovery);
    in.read("service.enable_tls", out.enable_tls);
    in.read("service.verify_https_client_certificate", out.verify_https_client_certificate);
    in.read("service.api_key", out.api_key);
    in.read("service.alt_api_key", out.alt_api_key);
    in.read("service.read_only_api_key", out.read_only_api_key);
    in.read("service.jwt_rbac", out.jwt_rbac);
    in.read("service.enforce_internal_auth", out.enforce_internal_auth);
    in.read("service.hide_jwt_dashboard", out.hide_jwt_dashboard);
    in.read("service.enable_static_content", out.enable_static_content);
    in.read("service.static_content_dir", out.static_content_dir);
    check_signing_keys(in, out);
    in.read("service.slow_query_secs", out.slow_query_secs, 0.0, 1e9);
    in.read("service.hardware_reporting", out.hardware_reporting);
    in.read("service.metrics_prefix", out.metrics_prefix);
    const auto& prefix = out.metrics_prefix;
    constexpr std::string_view kDigits = "0123456789";
    constexpr std::string_view kNameCharacters =
        "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const bool invalid = prefix && !prefix->empty() &&
                         (prefix->find_first_not_of(kNameCharacters) != std::string::npos ||
                          kDigits.find(prefix->front()) != std::string_view::npos);
    // Prometheus would reject the whole response if a metric name were invalid.
    if (invalid)
        in.add_error(
            "service.metrics_prefix",
            "may contain only letters, digits and underscores, and must not start with a digit");
}

void read_cluster(SettingsReader& in, ClusterSettings& out) {
    in.read("cluster.enabled", out.enabled);
    in.read("cluster.peer_id", out.peer_id, kAtLeastOne, kPeerIdMax);
    in.read("cluster.grpc_timeout_ms", out.grpc_timeout_ms, kAtLeastOne, kNoLimit);
    in.read("cluster.connection_timeout_ms", out.connection_timeout_ms, kAtLeastOne, kNoLimit);
    in.read("cluster.p2p.host", out.p2p_host);
    if (out.p2p_host && out.p2p_host->empty())
        in.add_error("cluster.p2p.host", "must not be empty");
    in.read("cluster.p2p.port", out.p2p_port);
    in.read("cluster.p2p.connection_pool_size", out.p2p_connection_pool_size, 1U, kNoLimit32);
    in.read("cluster.p2p.enable_tls", out.p2p_enable_tls);
    in.read("cluster.consensus.max_message_queue_size", out.consensus.max_message_queue_size);
    in.read("cluster.consensus.tick_period_ms", out.consensus.tick_period_ms, kAtLeastOne,
            kNoLimit);
    in.read("cluster.consensus.bootstrap_timeout_sec", out.consensus.bootstrap_timeout_sec,
            kAtLeastOne, kNoLimit);
    in.read("cluster.consensus.message_timeout_ticks", out.consensus.message_timeout_ticks,
            kAtLeastOne, kNoLimit);
    in.read("cluster.consensus.compact_wal_entries", out.consensus.compact_wal_entries);
    in.read("cluster.replication.log_tail_mb", out.log_tail_mb, 0U, 1U << 20);
    in.read_enum(
        "cluster.replication.without_majority", out.without_majority,
        {{"stand_in", NoQuorumPolicy::kDegradedPrimary}, {"refuse", NoQuorumPolicy::kReject}});
    in.read("cluster.replication.copy_bytes_per_sec", out.copy_bytes_per_sec);
    if (out.copy_bytes_per_sec != 0 && out.copy_bytes_per_sec < kTransferBytesPerSecMin) {
        in.add_error("cluster.replication.copy_bytes_per_sec",
                     fmt::format("expected 0 or at least {}, found {}", kTransferBytesPerSecMin,
                                 out.copy_bytes_per_sec));
    }
    in.read("cluster.zone", out.zone);
    if (out.zone && out.zone->empty()) out.zone.reset();
    if (out.zone && !cluster::is_valid_zone(*out.zone)) {
        in.add_error("cluster.zone",
                     fmt::format("expected up to {} letters, digits, '-', '_' or '.', "
                                 "found '{}'",
                                 cluster::kZoneLengthMax, *out.zone));
    }
    in.read("cluster.autopilot.enabled", out.autopilot.enabled);
    in.read("cluster.autopilot.grace_sec", out.autopilot.grace_sec, kAtLeastOne, kGraceSecMax);
    in.read("cluster.autopilot.max_transfers", out.autopilot.max_transfers, 1U, 64U);
    in.read("cluster.resharding_enabled", out.resharding_enabled);
}

void read_tls(SettingsReader& in, Settings& settings) {
    auto& tls = settings.tls;
    in.read("tls.cert", tls.cert);
    in.read("tls.key", tls.key);
    in.read("tls.ca_cert", tls.ca_cert);
    in.read("tls.cert_ttl", tls.cert_ttl_sec, kAtLeastOne, kNoLimit);
    if (tls.ca_cert && tls.ca_cert->empty()) tls.ca_cert.reset();
    const auto& service = settings.service;
    constexpr std::string_view kVerify = "service.verify_https_client_certificate";
    if (service.verify_https_client_certificate && !service.enable_tls)
        in.add_error(kVerify, "needs service.enable_tls: true");
    for (const auto& [enabled, key] :
         {std::pair(service.verify_https_client_certificate, kVerify),
          std::pair(settings.cluster.p2p_enable_tls, std::string_view("cluster.p2p.enable_tls"))}) {
        if (enabled && !tls.ca_cert)
            in.add_error(key,
                         "needs tls.ca_cert, the CA that verifies the other side's certificate");
    }
}

void read_inference(SettingsReader& in, InferenceSettings& out) {
    in.read("inference.address", out.address);
    in.read("inference.timeout", out.timeout_sec, kAtLeastOne, kNoLimit);
    in.read("inference.token", out.token);
    in.read("inference.max_concurrent_requests", out.max_concurrent_requests, 1U, 1024U);
    if (out.address && out.address->empty()) {
        in.notes().push_back(
            {true,
             "inference.address is empty: only the built-in model is available for inference"});
    }
}

void read_backups(SettingsReader& in, BackupSettings& out) {
    in.read("backups.folder", out.directory);
    out.s3 = read_backup_bucket(in);
    in.read("backups.keep", out.keep);
    in.read("backups.verify", out.verify);
    std::optional<std::string> schedule;
    in.read("backups.schedule", schedule);
    const bool to_s3 = out.s3.has_value();
    if (out.directory && !std::filesystem::path(*out.directory).is_absolute())
        in.add_error("backups.folder", "must be an absolute path that all peers share");
    if (out.directory && to_s3)
        in.add_error("backups.folder", "conflicts with backups.s3.bucket; set only one target");
    if (!schedule || schedule->empty()) return;
    auto parsed = cluster::parse_schedule(*schedule);
    if (!parsed.ok()) return in.add_error("backups.schedule", parsed.error().message);
    out.schedule = *parsed;
    if (!out.directory && !to_s3)
        in.add_error("backups.schedule", "needs a target: backups.folder or backups.s3.bucket");
}

void read_audit(SettingsReader& in, AuditSettings& out) {
    in.read("audit.enabled", out.enabled);
    in.read("audit.dir", out.dir);
    if (out.dir.empty()) in.add_error("audit.dir", "must not be empty");
    in.read_enum("audit.rotation", out.rotation,
                 {{"daily", audit::Rotation::kDaily}, {"hourly", audit::Rotation::kHourly}});
    in.read("audit.max_log_files", out.max_log_files, 1U, kNoLimit32);
    in.read("audit.trust_forwarded_headers", out.trust_forwarded_headers);
    in.read("audit.log_api", out.log_api);
    in.read_enum("audit.output", out.output,
                 {{"file", AuditOutput::kFile},
                  {"stdout", AuditOutput::kStdout},
                  {"stderr", AuditOutput::kStderr},
                  {"file_and_stdout", AuditOutput::kFileAndStdout},
                  {"file_and_stderr", AuditOutput::kFileAndStderr}});
}

/// Warns if the peer-to-peer port, which grants full access, is unprotected or unusable.
void check_peer_authentication(SettingsReader& in, const Settings& settings) {
    if (!settings.cluster.enabled) return;
    const auto& service = settings.service;
    const auto keys = api_keys(service);
    const bool has_full_access_key = !keys.api_key.empty() || !keys.alt_api_key.empty();
    const auto note = [&in](std::string text) { in.notes().push_back({false, std::move(text)}); };
    if (!service.enforce_internal_auth.value_or(true)) {
        note(
            "service.enforce_internal_auth is false: anyone who can reach cluster.p2p.port has "
            "full access");
    } else if (!has_full_access_key && !keys.read_only_api_key.empty()) {
        note(
            "peers cannot authenticate to each other with only service.read_only_api_key: set "
            "service.api_key or service.alt_api_key, or set service.enforce_internal_auth: false");
    } else if (!has_full_access_key) {
        note("no service.api_key is set: anyone who can reach cluster.p2p.port has full access");
    }
}

Settings read_all(SettingsReader& in, const Environment& environment) {
    Settings settings;
    read_logger(in, settings.logger);
    read_storage(in, settings.storage);
    settings.storage.snapshots_s3 =
        read_snapshot_bucket(in, settings.storage.snapshots_path, environment);
    read_service(in, settings.service);
    read_cluster(in, settings.cluster);
    read_tls(in, settings);
    check_peer_authentication(in, settings);
    if (settings.storage.node_type == NodeType::kWitness && !settings.cluster.enabled)
        in.add_error("storage.node_type", "Witness needs cluster.enabled: true");
    read_inference(in, settings.inference);
    read_backups(in, settings.backups);
    in.read("telemetry_disabled", settings.telemetry_disabled);
    read_audit(in, settings.audit);
    return settings;
}

void apply_flags(const CommandLine& flags, Settings& settings, SettingsReader& in) {
    settings.telemetry_disabled = settings.telemetry_disabled || flags.disable_telemetry;
    auto& cluster = settings.cluster;
    cluster.reinit = flags.reinit;
    settings.restore = flags.restore;
    const auto uri_of = [&in, &cluster](std::string_view flag, const std::string& text) {
        auto parsed = parse_peer_uri(text, cluster.p2p_enable_tls);
        if (parsed.ok()) return std::optional(*std::move(parsed));
        in.errors().push_back(fmt::format("{}: {}", flag, parsed.error().message));
        return std::optional<std::string>();
    };
    if (flags.uri) cluster.uri = uri_of("--uri", *flags.uri);
    for (const auto& text : flags.bootstrap) {
        auto uri = uri_of("--bootstrap", text);
        if (uri && uri == cluster.uri) {
            // Ignoring it allows all peers to share one deployment manifest.
            in.notes().push_back(
                {false, "--bootstrap names this peer itself; that URI is ignored"});
        } else if (uri) {
            cluster.bootstrap.push_back(*std::move(uri));
        }
    }
    if (cluster.enabled) return;
    for (const auto& [is_set, flag] : {std::pair(cluster.uri.has_value(), "--uri"),
                                       std::pair(!flags.bootstrap.empty(), "--bootstrap"),
                                       std::pair(cluster.reinit, "--reinit")}) {
        if (!is_set) continue;
        in.notes().push_back(
            {false, fmt::format("{} has no effect while cluster.enabled is false", flag)});
    }
}

/// Merges configuration files. Files that are added later take precedence.
class FileLayers {
  public:
    explicit FileLayers(std::filesystem::path directory) : directory_(std::move(directory)) {}

    /// Reads `name`, `name`.yaml or `name`.yml. Returns false if none of them exists.
    bool add(const std::string& name) {
        for (const auto* suffix : {"", ".yaml", ".yml"}) {
            if (*suffix == '\0' && !std::filesystem::path(name).has_extension()) continue;
            const auto label = name + suffix;
            const auto path = directory_ / label;
            std::error_code ignored;
            if (!std::filesystem::is_regular_file(path, ignored)) continue;
            auto file = read_yaml_file(path.string(), label);
            if (file.ok()) {
                tree_.merge(*file);
            } else {
                errors_.push_back(file.error().message);
            }
            return true;
        }
        return false;
    }

    ConfigTree& tree() { return tree_; }
    std::vector<std::string>& errors() { return errors_; }

  private:
    const std::filesystem::path directory_;
    ConfigTree tree_;
    std::vector<std::string> errors_;
};

}  // namespace

access::Keys api_keys(const ServiceSettings& service) {
    return {service.api_key.value_or(""), service.alt_api_key.value_or(""),
            service.read_only_api_key.value_or(""), service.jwt_rbac.value_or(false)};
}

Result<LoadedSettings> load_settings(const CommandLine& command_line,
                                     const Environment& environment,
                                     const std::filesystem::path& directory) {
    std::vector<SettingsDiagnostic> notes;
    FileLayers layers(directory);
    const auto* run_mode = find_variable(environment, "RUN_MODE");
    const auto mode_file =
        "config/" + (run_mode == nullptr || run_mode->empty() ? "development" : *run_mode);
    for (const auto& name : {std::string("config/config"), mode_file}) {
        if (!layers.add(name)) notes.push_back({false, "Config file not found: " + name, true});
    }
    layers.add("config/local");
    if (command_line.config_path && !layers.add(*command_line.config_path)) {
        notes.push_back({true, "Config file not found: " + *command_line.config_path});
    }
    layers.tree().merge(environment_tree(environment));

    SettingsReader reader(layers.tree());
    LoadedSettings loaded;
    loaded.settings = read_all(reader, environment);
    apply_flags(command_line, loaded.settings, reader);

    auto errors = std::move(layers.errors());
    errors.insert(errors.end(), reader.errors().begin(), reader.errors().end());
    if (!errors.empty()) {
        return Error{ErrorCode::kFormat,
                     fmt::format("the configuration has {} error{}:\n  {}", errors.size(),
                                 errors.size() == 1 ? "" : "s", fmt::join(errors, "\n  "))};
    }
    const std::set<std::string, std::less<>> known(reader.known().begin(), reader.known().end());
    for (const auto& [key, value] : layers.tree().values()) {
        if (known.contains(key)) continue;
        if (const auto reason = reason_ignored(key, value)) {
            if (!reason->empty()) {
                notes.push_back(
                    {false, fmt::format("{} has no effect: {} ({})", key, *reason, value.origin)});
            }
            continue;
        }
        notes.push_back({false, fmt::format("{} is not a known setting and has no effect ({})", key,
                                            value.origin)});
    }
    notes.insert(notes.end(), reader.notes().begin(), reader.notes().end());
    loaded.notes = std::move(notes);
    return loaded;
}

std::vector<std::string> known_setting_keys() {
    const ConfigTree empty;
    SettingsReader reader(empty);
    static_cast<void>(read_all(reader, {}));
    return reader.known();
}

}  // namespace qdrantd
