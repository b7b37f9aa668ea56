// SPDX-License-Identifier: Apache-2.0
// The REST door: HTTP/1.1 and JSON in front of the facade. Make it, start(), and stop() before the
// facade goes away.
// Thread safety: start() and stop() from one thread; port() after start() from any.
// Ownership: borrows the services, which must outlive it. Owns its threads and connections.
// Errors: start() gives those of net::Listener::open().
// Limits: every buffer, time and number of connections is bounded by Options.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <qdrantd/access/authenticator.hpp>
#include <qdrantd/api/rest/log_control.hpp>
#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/cluster/services/audit_service.hpp>
#include <qdrantd/cluster/services/backup_service.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/usage_service.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/metrics/request_statistics.hpp>
#include <qdrantd/net/certificates.hpp>

namespace qdrantd::rest {

/// Settings of the cluster that GET /telemetry shows and nothing here acts on.
struct ReportedClusterSettings {
    std::uint64_t grpc_timeout_ms = 60'000;
    std::uint32_t connection_pool_size = 2;
    std::uint32_t max_message_queue_size = 100;
    std::uint64_t tick_period_ms = 100;
    std::uint64_t bootstrap_timeout_sec = 15;
    bool resharding_enabled = false;
};

/// Other settings that it shows.
struct ReportedSettings {
    std::optional<bool> jwt_rbac, hide_jwt_dashboard;
    std::optional<std::uint64_t> max_collections;
    std::string storage_path = ".";
    bool recovery_mode = false;
    std::size_t search_threads = 1;
};

struct Options {
    std::shared_ptr<const access::Authenticator> authenticator;  // null: anyone may do everything
    /// Of both doors, who share it.
    std::shared_ptr<metrics::ApiStatistics> served = std::make_shared<metrics::ApiStatistics>();
    std::shared_ptr<const net::Certificates> certificates;  // null: plain HTTP
    /// Where requests are recorded, and who looks for them; null: nowhere, and nobody.
    std::shared_ptr<audit::AuditLog> audit;
    cluster::AuditService* audit_search = nullptr;
    bool audit_configured = false;    // the operator said whether there is an audit log
    std::shared_ptr<LogControl> log;  // null: it can be neither shown nor changed
    std::string host = "0.0.0.0";
    std::uint16_t port = 6333;  // 0: any free one
    std::size_t threads = 2;    // 0: one for each core
    /// Of a body, after decompression.
    std::size_t max_request_bytes = std::size_t{32} * 1024 * 1024;
    std::size_t max_header_bytes = std::size_t{32} * 1024;
    /// Of all bodies being received at once; past it a request is answered 503.
    std::size_t max_buffered_bytes = std::size_t{512} * 1024 * 1024;
    /// Bodies above this are decoded on threads of their own, as many at once as their parsed
    /// documents, which take far more than their text, stay under max_parsing_bytes; one alone may
    /// pass it.
    std::size_t inline_decode_bytes = std::size_t{256} * 1024;
    std::size_t decode_threads = 2;
    std::size_t max_parsing_bytes = std::size_t{512} * 1024 * 1024;
    /// Of all decoded requests that are not answered yet; past it a request is answered 503.
    std::size_t max_decoded_bytes = std::size_t{1024} * 1024 * 1024;
    /// Of points in answers, from the reading of the first until the client has them all: one that
    /// is too large is answered 400, one that finds no room beside others 503.
    ResponseReservation::Limits response_budget;
    /// Past it new connections wait in the system's queue.
    std::size_t max_connections = 25'000;
    std::chrono::milliseconds keep_alive_timeout{5000};
    std::chrono::milliseconds header_timeout{5000};  // and of a handshake of TLS
    /// A body or an answer may take this long, longer only at min_bytes_per_sec or more, and may
    /// never stand still this long.
    std::chrono::milliseconds transfer_timeout{10'000};
    std::size_t min_bytes_per_sec = 4096;
    /// How long a refused client may go on sending before it is cut.
    std::chrono::milliseconds disconnect_timeout{5000};
    std::chrono::milliseconds drain_timeout{30'000};
    /// While stopping, a request that is still being received may not stand still this long.
    std::chrono::milliseconds drain_stall_timeout{1000};
    std::chrono::milliseconds read_timeout{60'000};
    bool enable_cors = true;
    /// Answers below this are sent as they are.
    std::size_t compress_min_bytes = std::size_t{32} * 1024;
    std::string version = "1.20.3";  // of the API, as clients check it
    ReportedClusterSettings cluster;
    ReportedSettings reported;
    std::string commit;  // 40 hex digits; empty: not told
    /// Answers about points tell what they cost (`usage.hardware`).
    bool hardware_reporting = false;
    std::string metrics_prefix;  // put before the name of every metric
    /// Serves the web page at /dashboard: what is in this folder, or else the one built in.
    bool enable_web_ui = true;
    std::string web_ui_dir;
    /// Serves GET /metrics, and nothing else.
    bool metrics_only = false;
};

class Server {
  public:
    /// Without `snapshots`, `health`, `backups` or `costs` their requests are answered as not
    /// served.
    Server(Options options, cluster::PointService& points, cluster::QueryService& queries,
           cluster::CollectionService& collections, cluster::ClusterService& cluster,
           cluster::SnapshotService* snapshots = nullptr, cluster::HealthService* health = nullptr,
           cluster::BackupService* backups = nullptr, cluster::UsageService* costs = nullptr);
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    Status start();
    /// The port in use. REQUIRES: started.
    [[nodiscard]] std::uint16_t port() const;
    /// Stops accepting, and goes on serving, but every answer closes its connection: so clients
    /// leave by themselves, and a later stop() cuts no request that is on its way. REQUIRES:
    /// started.
    void part();
    /// Stops accepting, closes idle connections and those whose request stands still, lets running
    /// requests end for at most drain_timeout, then cuts what is left. May be called more than
    /// once.
    void stop();
    /// As stop(), without waiting for running requests.
    void stop_now();

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::rest
