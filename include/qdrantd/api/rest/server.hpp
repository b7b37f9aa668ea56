// SPDX-License-Identifier: Apache-2.0
// The REST front end, which serves HTTP/1.1 and JSON on top of the cluster services. Construct it,
// call start(), and call stop() before the services are destroyed.
// Thread safety: call start() and stop() from one thread; port() is safe from any thread after
// start().
// Ownership: borrows the services, which must outlive it, and owns its threads and connections.
// Errors: start() returns the errors of net::Listener::open().
// Limits: Options bounds every buffer, every wait and the number of connections.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <qdrantd/access/authenticator.hpp>
#include <qdrantd/api/rest/log_control.hpp>
#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/process_limits.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/services/audit_service.hpp>
#include <qdrantd/cluster/services/backup_service.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/cluster/services/usage_service.hpp>
#include <qdrantd/metrics/request_statistics.hpp>
#include <qdrantd/net/certificates.hpp>

namespace qdrantd::rest {

/// Cluster settings that GET /telemetry reports. The REST front end does not act on them.
struct ReportedClusterSettings {
    std::uint64_t grpc_timeout_ms = 60'000;
    std::uint32_t connection_pool_size = 2;
    std::uint32_t max_message_queue_size = 100;
    std::uint64_t tick_period_ms = 100;
    std::uint64_t bootstrap_timeout_sec = 15;
    bool resharding_enabled = false;
};

/// Other settings that GET /telemetry reports.
struct ReportedSettings {
    std::optional<bool> jwt_rbac, hide_jwt_dashboard;
    std::optional<std::uint64_t> max_collections;
    std::string storage_path = ".";
    bool recovery_mode = false;
    std::size_t search_threads = 1;
};

struct Options {
    std::shared_ptr<const access::Authenticator> authenticator;  // null: authentication is off
    /// Request statistics, shared with the gRPC front end.
    std::shared_ptr<metrics::ApiStatistics> statistics = std::make_shared<metrics::ApiStatistics>();
    std::shared_ptr<const net::Certificates> certificates;  // null: plain HTTP
    /// The audit log and the service that searches it. Both are null if auditing is off.
    std::shared_ptr<audit::AuditLog> audit;
    cluster::AuditService* audit_search = nullptr;
    bool audit_configured = false;    // the configuration enables or disables auditing
    std::shared_ptr<LogControl> log;  // null: /logger is not implemented
    std::string host = "0.0.0.0";
    std::uint16_t port = 6333;  // 0: any free port
    std::size_t threads = 2;    // 0: one per CPU
    /// Limit on the size of a request body after decompression.
    std::size_t max_request_bytes = std::size_t{32} * 1024 * 1024;
    std::size_t max_header_bytes = std::size_t{32} * 1024;
    /// Limit on all request bodies that are being received. A request beyond it gets 503.
    std::size_t max_buffered_bytes = std::size_t{512} * 1024 * 1024;
    /// Larger bodies are decoded on a separate pool. A parsed document takes far more memory than
    /// its text, so max_parsing_bytes limits how many are decoded at once. A single document may
    /// exceed that limit.
    std::size_t inline_decode_bytes = std::size_t{256} * 1024;
    std::size_t decode_threads = std::max<std::size_t>(2, available_cpus());
    std::size_t max_parsing_bytes = std::size_t{512} * 1024 * 1024;
    /// Memory budget for all decoded requests in progress. A request beyond it gets 503.
    std::size_t max_decoded_bytes = std::size_t{1024} * 1024 * 1024;
    /// Memory budget for the points in responses, from the first read until the response is sent. A
    /// response that is too large by itself gets 400; one that does not fit beside the others gets
    /// 503.
    ResponseReservation::Limits response_budget;
    /// Further connections wait in the kernel's accept queue.
    std::size_t max_connections = 25'000;
    std::chrono::milliseconds keep_alive_timeout{5000};
    std::chrono::milliseconds header_timeout{5000};  // also limits the TLS handshake
    /// Time limit for transferring a request body or a response. A transfer may take longer if it
    /// averages min_bytes_per_sec, but it may never stall for this long.
    std::chrono::milliseconds transfer_timeout{10'000};
    std::size_t min_bytes_per_sec = 4096;
    /// How long a client may keep sending after a rejection before its connection is closed.
    std::chrono::milliseconds disconnect_timeout{5000};
    std::chrono::milliseconds drain_timeout{30'000};
    /// During shutdown, a connection is closed if its incomplete request stalls for this long.
    std::chrono::milliseconds drain_stall_timeout{1000};
    std::chrono::milliseconds read_timeout{60'000};
    bool enable_cors = true;
    /// Smaller responses are not compressed.
    std::size_t compress_min_bytes = std::size_t{32} * 1024;
    std::string version = "1.20.3";  // the API version, which clients check
    ReportedClusterSettings cluster;
    ReportedSettings reported;
    std::string commit;  // 40 hex digits; empty: not reported
    /// Whether responses to point requests include `usage.hardware`.
    bool hardware_reporting = false;
    std::string metrics_prefix;  // prepended to every metric name
    /// Serves the web UI at /dashboard, from web_ui_dir if that holds one, and otherwise from the
    /// built-in assets.
    bool enable_web_ui = true;
    std::string web_ui_dir;
    /// Serves only GET /metrics.
    bool metrics_only = false;
};

class Server {
  public:
    /// If `snapshots`, `health`, `backups` or `usage_service` is null, its routes are not served.
    Server(Options options, cluster::PointService& points, cluster::QueryService& queries,
           cluster::CollectionService& collections, cluster::ClusterService& cluster,
           cluster::SnapshotService* snapshots = nullptr, cluster::HealthService* health = nullptr,
           cluster::BackupService* backups = nullptr,
           cluster::UsageService* usage_service = nullptr);
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    Status start();
    /// Returns the bound port. REQUIRES: start() has succeeded.
    [[nodiscard]] std::uint16_t port() const;
    /// Begins a graceful shutdown. The server stops accepting and keeps serving, but every response
    /// closes its connection. Clients thus leave on their own, and a later stop() interrupts no
    /// request in flight. REQUIRES: start() has succeeded.
    void part();
    /// Stops accepting, closes idle and stalled connections, waits up to drain_timeout for running
    /// requests, and closes the remaining connections. It may be called more than once.
    void stop();
    /// Like stop(), but does not wait for running requests.
    void stop_now();

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::rest
