// SPDX-License-Identifier: Apache-2.0
// The operator's settings as plain values. Only the server module reads them; wiring.cpp derives
// each module's own options. Names and defaults follow Qdrant's configuration (config/config.yaml),
// and fields that Qdrant lacks are marked as extensions.
// load_settings() merges, in increasing precedence: the defaults below, config/config,
// config/$RUN_MODE, config/local, the --config-path file, the QDRANT__… variables, and the flags.
// Thread safety: value types.
// Errors: a single error lists every invalid setting, one per line.
// Units: given in the names.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/access/authenticator.hpp>
#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/base/memory/low_memory.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/backups/backup_options.hpp>
#include <qdrantd/meta/shard_placement.hpp>
#include <qdrantd/model/config/quota.hpp>
#include <qdrantd/model/config/vector_config.hpp>

#include "server/config/command_line.hpp"
#include "server/config/config_tree.hpp"

namespace qdrantd {

enum class LogFormat : std::uint8_t { kText, kJson };
enum class ColorMode : std::uint8_t { kAuto, kAlways, kNever };
/// When a write is synced to disk: before it is acknowledged, within an interval, or whenever the
/// operating system flushes it (extension).
enum class DurabilityMode : std::uint8_t { kDisk, kInterval, kOs };
enum class NodeType : std::uint8_t { kNormal, kListener, kWitness };
/// Whether a shard's surviving replica accepts writes without quorum.
enum class NoQuorumPolicy : std::uint8_t { kDegradedPrimary, kReject };

struct LogFileSettings {
    bool enabled = false;
    std::optional<std::string> log_file;
    std::string log_level = "INFO";
    LogFormat format = LogFormat::kText;
    std::uint64_t buffer_size_bytes = 8192;
    bool operator==(const LogFileSettings&) const = default;
};

struct LoggerSettings {
    std::string log_level = "INFO";  // `logger.log_level`, or else the top-level `log_level`
    LogFormat format = LogFormat::kText;
    ColorMode color = ColorMode::kAuto;
    LogFileSettings on_disk;
    bool operator==(const LoggerSettings&) const = default;
};

struct PerformanceSettings {
    std::uint32_t max_search_threads = 0;                // 0: one for each CPU
    std::uint32_t max_optimization_runtime_threads = 0;  // 0: as the CPU budget allows
    std::int32_t optimizer_cpu_budget = 0;               // 0: all CPUs; negative: all CPUs but n
    std::optional<std::uint32_t> update_rate_limit;
    std::optional<std::uint32_t> search_timeout_sec;  // default: 60
    std::uint32_t max_concurrent_collection_loads = 1;
    std::optional<std::uint32_t> max_concurrent_shard_loads;          // default: 4
    std::optional<std::uint32_t> incoming_shard_transfers_limit = 1;  // unset: no limit
    std::optional<std::uint32_t> outgoing_shard_transfers_limit = 1;  // unset: no limit
    bool operator==(const PerformanceSettings&) const = default;
};

struct OptimizerSettings {
    double deleted_threshold = 0.2;
    std::uint64_t vacuum_min_vector_number = 1000;
    std::uint32_t default_segment_number = 0;
    std::optional<std::uint64_t> max_segment_size_kb;
    std::uint64_t indexing_threshold_kb = 10000;
    std::optional<std::uint64_t> memmap_threshold_kb;
    std::uint64_t flush_interval_sec = 5;
    std::optional<std::uint32_t> max_optimization_threads;
    std::optional<bool> prevent_unoptimized;
    bool operator==(const OptimizerSettings&) const = default;
};

/// Overrides the optimizer configuration of every collection.
struct OptimizersOverwrite {
    std::optional<double> deleted_threshold;
    std::optional<std::uint64_t> vacuum_min_vector_number, indexing_threshold_kb,
        flush_interval_sec, max_optimization_threads;
    std::optional<bool> prevent_unoptimized;
    bool operator==(const OptimizersOverwrite&) const = default;
};

struct HnswSettings {
    std::uint32_t m = 16;
    std::uint32_t ef_construct = 100;
    std::uint64_t full_scan_threshold_kb = 10000;
    std::uint32_t max_indexing_threads = 0;
    bool on_disk = false;
    std::optional<std::uint32_t> payload_m;
    bool operator==(const HnswSettings&) const = default;
};

/// The defaults for new collections.
struct CollectionSettings {
    std::uint32_t replication_factor = 1;
    std::uint32_t write_consistency_factor = 1;
    std::optional<std::uint32_t> shard_number;
    std::optional<std::uint32_t> shard_number_per_node;
    std::optional<bool> vectors_on_disk;
    std::optional<model::Memory> vectors_memory;
    std::optional<model::QuantizationConfig> quantization;
    std::string strict_mode_json;  // a JSON object as in the API; empty if not set
    bool operator==(const CollectionSettings&) const = default;
};

struct StorageSettings {
    std::string storage_path = "./storage";
    std::string snapshots_path = "./snapshots";
    std::optional<cluster::S3Target> snapshots_s3;  // set for `snapshots_storage: s3`
    std::optional<std::string> temp_path;
    bool on_disk_payload = true;
    std::optional<model::Memory> payload_memory;  // overrides `on_disk_payload`
    std::optional<std::uint32_t> update_concurrency;
    std::optional<std::uint32_t> update_queue_size;  // default: 200
    bool handle_collection_load_errors = false;
    std::optional<std::string> recovery_mode;
    std::optional<meta::TransferMethod> shard_transfer_method;
    NodeType node_type = NodeType::kNormal;
    std::optional<std::uint64_t> max_collections;
    LowMemoryMode low_memory_mode = LowMemoryMode::kDisabled;
    std::optional<std::uint32_t> memory_limit_mb;  // extension
    model::QuotaConfig quotas;                     // apply until quotas are set for the cluster
    std::uint32_t wal_capacity_mb = 32;
    DurabilityMode durability = DurabilityMode::kDisk;  // extension
    std::uint32_t wal_sync_interval_ms = 100;           // extension; for `durability: interval`
    PerformanceSettings performance;
    OptimizerSettings optimizers;
    OptimizersOverwrite optimizers_overwrite;
    HnswSettings hnsw_index;
    CollectionSettings collection;
    bool operator==(const StorageSettings&) const = default;
};

struct ServiceSettings {
    std::string host = "0.0.0.0";
    std::uint16_t http_port = 6333;
    std::optional<std::uint16_t> grpc_port = 6334;
    std::optional<std::uint16_t> metrics_port;
    std::uint64_t max_request_size_mb = 32;
    std::optional<std::uint32_t> grpc_max_request_size_mb;
    std::optional<std::uint32_t> max_workers = 0;  // 0 or unset: one for each CPU
    std::uint64_t http_keep_alive_timeout_sec = 5;
    std::uint64_t http_client_request_timeout_sec = 5;
    std::uint64_t http_client_disconnect_timeout_sec = 5;
    bool enable_cors = true;
    bool enable_snapshot_url_recovery = true;
    bool enable_tls = false;
    bool verify_https_client_certificate = false;
    std::optional<std::string> api_key;
    std::optional<std::string> alt_api_key;
    std::optional<std::string> read_only_api_key;
    std::optional<bool> jwt_rbac;
    std::optional<bool> enforce_internal_auth;  // default: enforced whenever an API key is set
    std::optional<bool> hide_jwt_dashboard;
    bool enable_static_content = true;
    std::string static_content_dir = "./static";
    std::optional<double> slow_query_secs;  // default: 1.2
    std::optional<bool> hardware_reporting;
    std::optional<std::string> metrics_prefix;
    bool operator==(const ServiceSettings&) const = default;
};

/// Paths of PEM files, which are read if clients or peers use TLS. `ca_cert` also applies to
/// outgoing requests.
struct TlsSettings {
    std::string cert = "./tls/cert.pem";
    std::string key = "./tls/key.pem";
    std::optional<std::string> ca_cert = "./tls/cacert.pem";
    std::optional<std::uint64_t> cert_ttl_sec = 3600;  // unset: never reloaded
    bool operator==(const TlsSettings&) const = default;
};

struct ConsensusSettings {
    std::uint32_t max_message_queue_size = 100;
    std::uint64_t tick_period_ms = 100;
    std::uint64_t bootstrap_timeout_sec = 15;
    std::uint64_t message_timeout_ticks = 10;
    std::uint64_t compact_wal_entries = 128;  // 0: never
    bool operator==(const ConsensusSettings&) const = default;
};

/// The autopilot creates, moves and drops replicas automatically (extension).
struct AutopilotSettings {
    bool enabled = false;
    std::uint64_t grace_sec = 600;
    std::uint32_t max_transfers = 2;
    bool operator==(const AutopilotSettings&) const = default;
};

struct ClusterSettings {
    bool enabled = false;
    std::optional<std::uint64_t> peer_id;  // unset: chosen at random on the first start
    std::uint64_t grpc_timeout_ms = 60000;
    std::uint64_t connection_timeout_ms = 2000;
    std::optional<std::string> p2p_host;  // default: service.host
    std::uint16_t p2p_port = 6335;
    std::uint32_t p2p_connection_pool_size = 2;
    bool p2p_enable_tls = false;
    ConsensusSettings consensus;
    std::uint32_t log_tail_mb = 64;  // extension; `cluster.replication.log_tail_mb`
    /// Extension; `cluster.replication.without_majority`.
    NoQuorumPolicy without_majority = NoQuorumPolicy::kDegradedPrimary;
    std::optional<bool> resharding_enabled;  // default: true
    std::uint64_t copy_bytes_per_sec = 0;    // extension in `cluster.replication`; 0: no limit
    std::optional<std::string> zone;         // extension
    AutopilotSettings autopilot;
    std::optional<std::string> uri;      // --uri, QDRANT_URI; normalized by parse_peer_uri()
    std::vector<std::string> bootstrap;  // --bootstrap, QDRANT_BOOTSTRAP; never this peer itself
    bool reinit = false;                 // --reinit
    bool operator==(const ClusterSettings&) const = default;
};

/// The external inference service, which embeds texts, images and objects.
struct InferenceSettings {
    std::optional<std::string> address;  // unset: only the built-in model is available
    std::uint64_t timeout_sec = 600;     // `inference.timeout`
    std::optional<std::string> token;
    std::uint32_t max_concurrent_requests = 64;  // extension
    bool operator==(const InferenceSettings&) const = default;
};

/// Cluster-wide backups (extension). They are disabled unless a target is set.
struct BackupSettings {
    std::optional<std::string> directory;  // must be shared by all peers
    std::optional<cluster::S3Target> s3;
    std::optional<cluster::BackupSchedule> schedule;
    std::uint32_t keep = 0;  // 0: keep all backups
    bool verify = true;
    bool operator==(const BackupSettings&) const = default;
};

enum class AuditOutput : std::uint8_t { kFile, kStdout, kStderr, kFileAndStdout, kFileAndStderr };

struct AuditSettings {
    std::optional<bool> enabled;  // default: false
    std::string dir = "./storage/audit";
    audit::Rotation rotation = audit::Rotation::kDaily;
    std::uint32_t max_log_files = 7;
    bool trust_forwarded_headers = false;
    bool log_api = true;
    AuditOutput output = AuditOutput::kFile;
    bool operator==(const AuditSettings&) const = default;
};

struct Settings {
    LoggerSettings logger;
    StorageSettings storage;
    ServiceSettings service;
    TlsSettings tls;
    ClusterSettings cluster;
    InferenceSettings inference;
    BackupSettings backups;
    RestoreFlags restore;  // --snapshot, --storage-snapshot, --force-snapshot
    bool telemetry_disabled = false;
    AuditSettings audit;
    bool operator==(const Settings&) const = default;
};

access::Keys api_keys(const ServiceSettings& service);

/// A message about the configuration. It is logged once the log is set up.
struct SettingsDiagnostic {
    bool error = false;  // ERROR instead of WARN
    std::string text;
    bool plain = false;  // INFO instead of WARN, because no action is needed
    bool operator==(const SettingsDiagnostic&) const = default;
};

struct LoadedSettings {
    Settings settings;
    std::vector<SettingsDiagnostic> notes;
};

/// Merges all sources. Relative paths are resolved against `directory`. An out-of-range value is
/// clamped and reported in a note. A value of the wrong type, a malformed file or an unsupported
/// setting is an error.
Result<LoadedSettings> load_settings(const CommandLine& command_line,
                                     const Environment& environment,
                                     const std::filesystem::path& directory);

/// Returns every supported key in dotted form, for tests and documentation.
std::vector<std::string> known_setting_keys();

}  // namespace qdrantd
