// SPDX-License-Identifier: Apache-2.0
#include "server/wiring.hpp"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <stop_token>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/process_memory.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/base/process_limits.hpp>
#include <qdrantd/base/resource_gauges.hpp>
#include <qdrantd/metrics/allocator_statistics.hpp>
#include <qdrantd/metrics/process_metrics.hpp>
#include <qdrantd/net/download.hpp>
#include <qdrantd/net/port_check.hpp>
#include <qdrantd/p2p/single_poller.hpp>

#include "server/audit_setup.hpp"
#include "server/log_setup.hpp"
#include "server/peer_network.hpp"
#include "server/process/open_files.hpp"
#include "server/process/start_marker.hpp"
#include "server/process/stop_signals.hpp"
#include "server/runtime_log_control.hpp"
#include "server/tls_setup.hpp"
#include "server/version.hpp"

namespace qdrantd {

namespace {

/// A positive optimizer CPU budget means n threads; otherwise all CPUs but n, and at least one.
std::size_t background_threads(std::int32_t budget, std::size_t cpus) {
    if (budget > 0) return static_cast<std::size_t>(budget);
    const auto reserved = static_cast<std::size_t>(-static_cast<std::int64_t>(budget));
    return cpus > reserved ? cpus - reserved : 1;
}

shard::Durability to_durability(DurabilityMode mode) {
    switch (mode) {
        case DurabilityMode::kDisk:
            return shard::Durability::kDisk;
        case DurabilityMode::kInterval:
            return shard::Durability::kInterval;
        case DurabilityMode::kOs:
            return shard::Durability::kOs;
    }
    return shard::Durability::kDisk;
}

cluster::CollectionDefaults to_defaults(const StorageSettings& storage) {
    cluster::CollectionDefaults defaults;
    const auto& optimizers = storage.optimizers;
    defaults.optimizers.deleted_threshold = optimizers.deleted_threshold;
    defaults.optimizers.vacuum_min_vector_number = optimizers.vacuum_min_vector_number;
    defaults.optimizers.default_segment_number = optimizers.default_segment_number;
    defaults.optimizers.max_segment_size = optimizers.max_segment_size_kb;
    defaults.optimizers.memmap_threshold = optimizers.memmap_threshold_kb;
    defaults.optimizers.indexing_threshold = optimizers.indexing_threshold_kb;
    defaults.optimizers.flush_interval_sec = optimizers.flush_interval_sec;
    if (optimizers.max_optimization_threads) {
        defaults.optimizers.max_optimization_threads = *optimizers.max_optimization_threads;
    }
    defaults.optimizers.prevent_unoptimized = optimizers.prevent_unoptimized;
    const auto& hnsw = storage.hnsw_index;
    defaults.hnsw.m = hnsw.m;
    defaults.hnsw.ef_construct = hnsw.ef_construct;
    defaults.hnsw.full_scan_threshold = hnsw.full_scan_threshold_kb;
    defaults.hnsw.max_indexing_threads = hnsw.max_indexing_threads;
    defaults.hnsw.on_disk = hnsw.on_disk;
    if (hnsw.payload_m) defaults.hnsw.payload_m = *hnsw.payload_m;
    defaults.wal.wal_capacity_mb = storage.wal_capacity_mb;
    const auto& collection = storage.collection;
    defaults.shard_number = collection.shard_number;
    defaults.vectors_on_disk = collection.vectors_on_disk;
    defaults.vectors_memory = collection.vectors_memory;
    defaults.quantization = collection.quantization;
    defaults.strict_mode_json = collection.strict_mode_json;
    defaults.shard_number_per_node = collection.shard_number_per_node.value_or(1);
    defaults.replication_factor = collection.replication_factor;
    defaults.write_consistency_factor = collection.write_consistency_factor;
    defaults.on_disk_payload = storage.on_disk_payload;
    defaults.payload_memory = storage.payload_memory;
    return defaults;
}

model::OptimizersConfigDiff to_diff(const OptimizersOverwrite& overwrite) {
    model::OptimizersConfigDiff diff;
    diff.deleted_threshold = overwrite.deleted_threshold;
    diff.vacuum_min_vector_number = overwrite.vacuum_min_vector_number;
    diff.indexing_threshold = overwrite.indexing_threshold_kb;
    diff.flush_interval_sec = overwrite.flush_interval_sec;
    if (overwrite.max_optimization_threads)
        diff.max_optimization_threads = overwrite.max_optimization_threads;
    diff.prevent_unoptimized = overwrite.prevent_unoptimized;
    return diff;
}

rest::ReportedClusterSettings to_reported_cluster_settings(const ClusterSettings& cluster) {
    rest::ReportedClusterSettings reported;
    reported.grpc_timeout_ms = cluster.grpc_timeout_ms;
    reported.connection_pool_size = cluster.p2p_connection_pool_size;
    reported.max_message_queue_size = cluster.consensus.max_message_queue_size;
    reported.tick_period_ms = cluster.consensus.tick_period_ms;
    reported.bootstrap_timeout_sec = cluster.consensus.bootstrap_timeout_sec;
    reported.resharding_enabled = cluster.resharding_enabled.value_or(true);
    return reported;
}

std::chrono::seconds read_timeout(const Settings& settings) {
    return std::chrono::seconds(settings.storage.performance.search_timeout_sec.value_or(60));
}

/// Returns the fraction 1/`divisor` of `memory`, capped at `bytes_max`.
std::size_t memory_fraction(std::uint64_t memory, std::uint64_t divisor, std::size_t bytes_max) {
    return static_cast<std::size_t>(std::min<std::uint64_t>(memory / divisor, bytes_max));
}

/// Scales the response budget, so that requests in flight leave enough memory for the data.
ResponseReservation::Limits scale_response_limits(std::uint64_t memory,
                                                  ResponseReservation::Limits limits) {
    limits.large_total_bytes_max = memory_fraction(memory, 8, limits.large_total_bytes_max);
    limits.response_bytes_max = std::min(limits.response_bytes_max, limits.large_total_bytes_max);
    limits.small_total_bytes_max = memory_fraction(memory, 16, limits.small_total_bytes_max);
    return limits;
}

/// Clients use gRPC for batches that are too large for REST, so it has a higher default limit. An
/// operator who lowered the general limit means both APIs.
std::size_t grpc_request_limit(const ServiceSettings& service, std::size_t default_bytes) {
    if (const auto mib = service.grpc_max_request_size_mb) return std::size_t{*mib} << 20;
    const std::size_t general = service.max_request_size_mb << 20;
    const bool lowered = service.max_request_size_mb < ServiceSettings().max_request_size_mb;
    return lowered ? general : std::max(general, default_bytes);
}

/// Reports why start-up ended and returns the exit status. A requested stop is not a failure.
int abort_startup(const Error& error, int status) {
    if (error.code == ErrorCode::kCancelled) {
        log_info("daemon", "stopped", "");
        flush_log();
        return 0;
    }
    flush_log();
    std::fprintf(stderr, "Error: %s\n", error.message.c_str());
    return status;
}

/// The source server may create the snapshot archive before it starts to respond.
constexpr std::chrono::seconds kArchiveResponseTimeout = std::chrono::hours(1);

cluster::SnapshotOptions to_snapshot_options(const Settings& settings) {
    cluster::SnapshotOptions options;
    options.path = settings.storage.snapshots_path;
    options.temp_path = settings.storage.temp_path.value_or(std::string());
    options.s3 = settings.storage.snapshots_s3;
    if (options.s3) options.s3->trust = to_tls_client_config(settings);
    options.url_recovery = settings.service.enable_snapshot_url_recovery;
    const auto trust = to_download_tls_config(settings);
    options.fetch = [trust](const std::string& url, const std::string& api_key,
                            const std::string& path,
                            const std::function<Status()>& check_cancelled) {
        net::DownloadOptions download;
        download.api_key = api_key;
        download.trust = trust;
        download.response_timeout = kArchiveResponseTimeout;
        download.check_cancelled = check_cancelled;
        return net::download(url, path, download);
    };
    options.post_json = [trust](const std::string& url, const std::string& api_key,
                                const std::string& json, const std::string& path,
                                const std::function<Status()>& check_cancelled) {
        net::DownloadOptions download;
        download.api_key = api_key;
        download.trust = trust;
        download.json = json;
        download.response_timeout = kArchiveResponseTimeout;
        download.check_cancelled = check_cancelled;
        return net::download_if_newer(url, path, download);
    };
    return options;
}

cluster::InferenceOptions to_inference(const Settings& settings) {
    const auto& inference = settings.inference;
    // This cap is longer than any request waits.
    constexpr std::uint64_t kTimeoutMaxSec = 24UL * 60 * 60;
    cluster::InferenceOptions options;
    options.address = inference.address.value_or("");
    options.timeout = std::chrono::seconds(std::min(inference.timeout_sec, kTimeoutMaxSec));
    options.token = inference.token.value_or("");
    options.concurrent_requests_max = inference.max_concurrent_requests;
    options.trust = to_tls_client_config(settings);
    return options;
}

cluster::BackupOptions to_backups(const Settings& settings) {
    const auto& backups = settings.backups;
    cluster::BackupOptions options;
    options.directory = backups.directory.value_or("");
    options.s3 = backups.s3;
    if (options.s3) options.s3->trust = to_tls_client_config(settings);
    options.schedule = backups.schedule;
    options.keep = backups.keep;
    options.verify = backups.verify;
    return options;
}

cluster::StartupSnapshots to_start_snapshots(const RestoreFlags& restore) {
    cluster::StartupSnapshots snapshots;
    for (const auto& snapshot : restore.collections)
        snapshots.collections.push_back({snapshot.path, snapshot.collection});
    snapshots.storage = restore.storage;
    snapshots.force = restore.force;
    return snapshots;
}

/// The listen address consists of two settings. Appends the one that caused the error.
Error with_http_setting(Error error) {
    if (error.code == ErrorCode::kBadInput)
        error.message += " (service.host, variable QDRANT__SERVICE__HOST)";
    if (error.code == ErrorCode::kIo)
        error.message += " (service.http_port, variable QDRANT__SERVICE__HTTP_PORT)";
    return error;
}

constexpr std::uint16_t kDefaultGrpcPort = 6334;

Error with_metrics_setting(Error error) {
    error.message += " (service.metrics_port, variable QDRANT__SERVICE__METRICS_PORT)";
    return error;
}

Error with_grpc_setting(Error error) {
    error.message += " (service.grpc_port, variable QDRANT__SERVICE__GRPC_PORT)";
    return error;
}

/// Checks that the client ports are free. This precedes joining a cluster, because a peer that
/// fails after joining remains a member.
Status check_ports(const ServiceSettings& service) {
    if (auto http = net::check_port(service.host, service.http_port); !http.ok())
        return with_http_setting(std::move(http).error());
    if (service.metrics_port) {
        auto metrics = net::check_port(service.host, *service.metrics_port);
        if (!metrics.ok()) return with_metrics_setting(std::move(metrics).error());
    }
    if (!service.grpc_port || service.grpc_port == kDefaultGrpcPort) return {};
    if (auto grpc = net::check_port(service.host, *service.grpc_port); !grpc.ok())
        return with_grpc_setting(std::move(grpc).error());
    return {};
}

/// Failing to bind an explicitly chosen port is an error. The default port may belong to another
/// server on this machine, so in that case only REST is served.
Status start_grpc(grpc_api::Server& server, const ServiceSettings& service) {
    auto started = server.start();
    if (started.ok()) {
        log_info("daemon", fmt::format("Qdrant gRPC listening on {}", server.port()), "");
        return started;
    }
    auto error = with_grpc_setting(std::move(started).error());
    if (service.grpc_port != kDefaultGrpcPort) return error;
    log_warn("daemon", "grpc_disabled", "error={:?}", error.message);
    return {};
}

constexpr int kRestoreFailureExitCode = 101;
constexpr int kAuditFailureExitCode = 101;

/// The servers for clients and for monitoring. `metrics` and `grpc` may be null.
struct FrontEnds {
    rest::Server& rest;
    rest::Server* metrics;
    grpc_api::Server* grpc;
};

/// Starts the peer-to-peer server first, because consensus needs it, and the client APIs last.
Status start_all(std::optional<PeerNetwork>& network, cluster::Node& node,
                 const FrontEnds& front_ends, const Settings& settings, const std::stop_token& stop,
                 int& failure_status) {
    const auto& restore = settings.restore;
    if (network) QD_TRY(network->serve(node));
    node.start();
    if (network) {
        const auto announced = network->announce();
        failure_status = network->exit_status();
        QD_TRY(announced);
    } else {
        log_info("daemon", "Distributed mode disabled", "");
    }
    if (!restore.collections.empty() || !restore.storage.empty()) {
        const int other_status = std::exchange(failure_status, kRestoreFailureExitCode);
        const std::stop_callback cancel_on_stop(stop, [&node] { node.cancel_snapshots(); });
        QD_TRY(node.restore(to_start_snapshots(restore)));
        failure_status = other_status;
    }
    // gRPC listens before /readyz can report the server as ready. If its port was also given to
    // another listener, that listener takes it first.
    const auto& service = settings.service;
    const bool port_is_shared =
        service.grpc_port == service.http_port || service.grpc_port == service.metrics_port;
    if (front_ends.grpc != nullptr && !port_is_shared)
        QD_TRY(start_grpc(*front_ends.grpc, service));
    if (auto listening = front_ends.rest.start(); !listening.ok())
        return with_http_setting(std::move(listening).error());
    log_info("daemon", fmt::format("Qdrant HTTP listening on {}", front_ends.rest.port()), "");
    if (front_ends.metrics != nullptr) {
        if (auto listening = front_ends.metrics->start(); !listening.ok())
            return with_metrics_setting(std::move(listening).error());
        log_info("daemon",
                 fmt::format("Qdrant metrics listening on {}", front_ends.metrics->port()), "");
    }
    if (front_ends.grpc != nullptr && port_is_shared) QD_TRY(start_grpc(*front_ends.grpc, service));
    return {};
}

}  // namespace

rest::Options to_server_options(const Settings& settings, std::size_t cpus) {
    const auto& service = settings.service;
    rest::Options options;
    options.authenticator = std::make_shared<access::Authenticator>(api_keys(service));
    options.cluster = to_reported_cluster_settings(settings.cluster);
    options.reported = {service.jwt_rbac, service.hide_jwt_dashboard,
                        settings.storage.max_collections, settings.storage.storage_path,
                        settings.storage.recovery_mode.has_value()};
    options.host = service.host;
    options.port = service.http_port;
    const std::size_t workers = service.max_workers.value_or(0);
    // There is one thread per CPU, because these threads also run short searches inline.
    options.threads = workers != 0 ? workers : std::max<std::size_t>(1, cpus);
    options.max_request_bytes = service.max_request_size_mb << 20;
    options.keep_alive_timeout = std::chrono::seconds(service.http_keep_alive_timeout_sec);
    options.header_timeout = std::chrono::seconds(service.http_client_request_timeout_sec);
    options.disconnect_timeout = std::chrono::seconds(service.http_client_disconnect_timeout_sec);
    options.enable_cors = service.enable_cors;
    options.read_timeout = read_timeout(settings);
    options.hardware_reporting = service.hardware_reporting.value_or(false);
    options.metrics_prefix = service.metrics_prefix.value_or("");
    options.enable_web_ui = service.enable_static_content;
    options.web_ui_dir = service.static_content_dir;
    const auto memory = memory_limit();
    // The buffer budget always admits one request of the maximum size.
    options.max_buffered_bytes = std::max(memory_fraction(memory, 8, options.max_buffered_bytes),
                                          std::size_t{options.max_request_bytes});
    options.max_parsing_bytes = memory_fraction(memory, 8, options.max_parsing_bytes);
    options.max_decoded_bytes = memory_fraction(memory, 4, options.max_decoded_bytes);
    options.response_budget = scale_response_limits(memory, options.response_budget);
    return options;
}

rest::Options to_metrics_options(const rest::Options& rest_options, std::uint16_t port) {
    auto options = rest_options;
    options.metrics_only = true;
    options.port = port;
    options.authenticator = nullptr;
    options.threads = 1;
    options.decode_threads = 1;
    options.max_connections = 100;
    return options;
}

grpc_api::Options to_grpc_options(const Settings& settings) {
    const auto& service = settings.service;
    grpc_api::Options options;
    options.authenticator = std::make_shared<access::Authenticator>(api_keys(service));
    options.host = service.host;
    options.port = service.grpc_port.value_or(0);
    options.read_timeout = read_timeout(settings);
    options.hardware_reporting = service.hardware_reporting.value_or(false);
    const auto memory = memory_limit();
    options.max_request_bytes =
        grpc_request_limit(service, memory_fraction(memory, 8, options.max_request_bytes));
    options.max_decoded_bytes = memory_fraction(memory, 4, options.max_decoded_bytes);
    options.response_budget = scale_response_limits(memory, options.response_budget);
    return options;
}

cluster::PlacementSettings to_placement(const ClusterSettings& cluster) {
    cluster::PlacementSettings placement;
    placement.zone = cluster.zone.value_or(std::string());
    placement.autopilot = cluster.autopilot.enabled;
    placement.grace = std::chrono::seconds(cluster.autopilot.grace_sec);
    placement.transfers_max = cluster.autopilot.max_transfers;
    placement.copy_bytes_per_sec = cluster.copy_bytes_per_sec;
    return placement;
}

cluster::NodeOptions to_node_options(const Settings& settings, std::size_t cpus) {
    const auto& storage = settings.storage;
    cluster::NodeOptions options;
    options.storage_path = storage.storage_path;
    options.snapshots = to_snapshot_options(settings);
    const std::size_t searchers = storage.performance.max_search_threads;
    options.search_threads = searchers != 0 ? searchers : cpus;
    // This exceeds the number of shards that open concurrently, because opening a shard may wait
    // for others to finish their writes.
    options.write_threads = std::max<std::size_t>(6, cpus);
    options.background_threads = background_threads(storage.performance.optimizer_cpu_budget, cpus);
    if (const std::size_t threads_max = storage.performance.max_optimization_runtime_threads;
        threads_max != 0)
        options.background_threads = std::min(options.background_threads, threads_max);
    options.max_collections = static_cast<std::uint32_t>(storage.max_collections.value_or(0));
    options.durability = to_durability(storage.durability);
    options.sync_interval_ms = storage.wal_sync_interval_ms;
    options.transfer_method = storage.shard_transfer_method;
    options.incoming_transfers_max =
        storage.performance.incoming_shard_transfers_limit.value_or(UINT32_MAX);
    options.outgoing_transfers_max =
        storage.performance.outgoing_shard_transfers_limit.value_or(UINT32_MAX);
    options.resharding = settings.cluster.resharding_enabled.value_or(true);
    // A standalone server keeps no log tail: no replica needs it, and deleted data must leave the
    // disk.
    options.log_tail_bytes =
        settings.cluster.enabled ? std::uint64_t{settings.cluster.log_tail_mb} << 20 : 0;
    options.degraded_primaries =
        settings.cluster.without_majority == NoQuorumPolicy::kDegradedPrimary;
    const auto memory = memory_limit();
    options.block_cache_bytes = memory_fraction(memory, 8, options.block_cache_bytes);
    options.write_buffer_bytes =
        std::max(memory_fraction(memory, 8, 64UL << 20), memory_fraction(memory, 64, 512UL << 20));
    options.update_bytes_max = memory_fraction(memory, 4, 1UL << 30);
    options.update_queue_max = storage.update_queue_size.value_or(200);
    options.read_timeout = read_timeout(settings);
    options.slow_query = std::chrono::duration_cast<Duration>(
        std::chrono::duration<double>(settings.service.slow_query_secs.value_or(1.2)));
    options.defaults = to_defaults(storage);
    options.quotas = storage.quotas;
    options.optimizers = to_diff(storage.optimizers_overwrite);
    options.updates_max = storage.performance.update_rate_limit.value_or(0);
    options.shard_open_concurrency = storage.performance.max_concurrent_shard_loads.value_or(4);
    options.inference = to_inference(settings);
    options.backups = to_backups(settings);
    options.recovery_mode = storage.recovery_mode;
    options.listener = storage.node_type == NodeType::kListener;
    options.placement = to_placement(settings.cluster);
    options.placement.witness = storage.node_type == NodeType::kWitness;
    return options;
}

int serve(const LoadedSettings& loaded,
          Status (*open_file_backed_heap)(const std::string& directory), void (*purge_allocator)(),
          const std::string& commit) {
    const auto& settings = loaded.settings;
    const bool terminal = isatty(STDOUT_FILENO) == 1;
    std::fputs(banner(settings.service, terminal).c_str(), stdout);
    std::fflush(stdout);
    setup_log(settings.logger, terminal);
    for (const auto& note : loaded.notes) {
        const auto level = note.plain ? LogLevel::kInfo : LogLevel::kWarn;
        log_at(note.error ? LogLevel::kError : level, "daemon", note.text, "");
    }
    std::error_code ignored;
    const auto storage = std::filesystem::absolute(settings.storage.storage_path, ignored);
    log_info("daemon", "storage", "directory={}", storage.lexically_normal().string());
    // Signals must be blocked before any other thread starts. SIGPIPE is ignored, so that a broken
    // connection fails the write instead of killing the process.
    StopSignals signals;
    signal(SIGPIPE, SIG_IGN);

    remove_start_marker();
    const auto audit = open_audit_log(settings.audit);
    if (!audit.ok()) return abort_startup(audit.error(), kAuditFailureExitCode);
    const auto& recovery = settings.storage.recovery_mode;
    gauge("app_status_recovery_mode", "Whether the server runs in recovery mode.")
        .set(recovery ? 1 : 0);
    if (recovery)
        log_warn("daemon", fmt::format("Qdrant is loaded in recovery mode: {}", *recovery), "");
    set_low_memory_mode(settings.storage.low_memory_mode);
    override_memory_limit(std::uint64_t{settings.storage.memory_limit_mb.value_or(0)} << 20U);
    const auto certificates = load_certificates(settings);
    if (!certificates.ok()) return abort_startup(certificates.error(), 1);
    const auto cpus = available_cpus();
    const auto open_files = raise_open_files_limit();
    auto server_options = to_server_options(settings, cpus);
    if (settings.service.enable_tls) server_options.certificates = *certificates;
    server_options.max_connections = connection_limit(open_files, server_options.max_connections);
    auto options = to_node_options(settings, cpus);
    options.open_shards = open_shard_limits(open_files, server_options.max_connections,
                                            memory_limit(), settings.cluster.enabled);
    server_options.reported.search_threads = options.search_threads;
    // A sanitizer's allocator has no statistics, and its overhead would cause false rejections.
    options.enforces_memory_budget = settings.storage.memory_limit_mb.has_value() ||
                                     metrics::read_allocator_statistics().has_value();
    options.purge_allocator = purge_allocator;
    options.opened = create_start_marker;
    options.audit = *audit;
    if (const auto ports_free = check_ports(settings.service); !ports_free.ok())
        return abort_startup(ports_free.error(), 1);
    std::optional<PeerNetwork> network;
    if (settings.cluster.enabled) {
        network.emplace(settings, *certificates, signals.stop());
        options.cluster = network->cluster_options();
    }
    auto node = cluster::Node::open(options);
    if (!node.ok()) return abort_startup(node.error(), network ? network->exit_status() : 1);
    // The heap must exist before the first shard is opened.
    if (const auto opened = open_file_backed_heap(options.storage_path); !opened.ok())
        log_warn("daemon", "file_backed_memory_unavailable", "error={:?}", opened.error().message);
    auto grpc_options = to_grpc_options(settings);
    grpc_options.statistics = server_options.statistics;
    grpc_options.commit = server_options.commit = commit;
    if (settings.service.enable_tls) grpc_options.certificates = *certificates;
    const MemoryGauge mapped_files("mapped_files", metrics::mapped_memory);
    std::optional<rest::Server> metrics_server;
    if (const auto port = settings.service.metrics_port) {
        metrics_server.emplace(to_metrics_options(server_options, *port), (*node)->points(),
                               (*node)->queries(), (*node)->collections(), (*node)->cluster(),
                               &(*node)->snapshots(), &(*node)->health(), nullptr,
                               &(*node)->usage());
    }
    grpc_options.audit = *audit;
    server_options.audit = *audit;
    server_options.audit_search = &(*node)->audit();
    server_options.audit_configured = settings.audit.enabled.has_value();
    server_options.log = std::make_shared<RuntimeLogControl>(settings.logger, terminal);
    rest::Server server(std::move(server_options), (*node)->points(), (*node)->queries(),
                        (*node)->collections(), (*node)->cluster(), &(*node)->snapshots(),
                        &(*node)->health(), &(*node)->backups(), &(*node)->usage());
    // In cluster mode PeerNetwork owns the poller. A standalone server needs its own for gRPC.
    std::optional<p2p::SinglePoller> poller;
    if (settings.service.grpc_port && !network) poller.emplace();
    std::optional<grpc_api::Server> grpc;
    if (settings.service.grpc_port) {
        grpc.emplace(std::move(grpc_options), (*node)->points(), (*node)->queries(),
                     (*node)->collections(), (*node)->snapshots(), (*node)->cluster());
    }
    int failure_status = network ? network->exit_status() : 1;
    const FrontEnds front_ends{server, metrics_server ? &*metrics_server : nullptr,
                               grpc ? &*grpc : nullptr};
    const auto started =
        start_all(network, **node, front_ends, settings, signals.stop(), failure_status);
    if (started.ok()) {
        signals.wait();
        (*node)->cancel_snapshots();
        (*node)->transfer_leadership();
        if (network) network->transfer_leadership();
        server.part();
    }
    // gRPC asks its clients to disconnect at once, and lets running calls finish.
    if (grpc) grpc->stop();
    server.stop();
    if (metrics_server) metrics_server->stop();
    (*node)->stop();
    if (network) network->stop();
    // The audit log stops after the last request has completed.
    if (*audit) (*audit)->stop();
    if (!started.ok()) return abort_startup(started.error(), failure_status);
    log_info("daemon", "stopped", "");
    flush_log();
    return 0;
}

}  // namespace qdrantd
