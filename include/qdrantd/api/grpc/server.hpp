// SPDX-License-Identifier: Apache-2.0
// The gRPC front end. It calls the same services as the REST front end. Construct it, call start(),
// and call stop() before the services are destroyed.
// Thread safety: call start() and stop() from one thread; port() is safe from any thread after
// start().
// Ownership: borrows the services, which must outlive it, and owns its connections.
// Errors: start() returns the errors of net::Listener if the address cannot be bound.
// Limits: Options bounds the size of requests and responses, and the number of calls.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <qdrantd/access/authenticator.hpp>
#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/process_limits.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/metrics/request_statistics.hpp>
#include <qdrantd/net/certificates.hpp>

namespace qdrantd::grpc_api {

struct Options {
    std::shared_ptr<const access::Authenticator> authenticator;  // null: authentication is off
    /// Request statistics, shared with the REST front end.
    std::shared_ptr<metrics::ApiStatistics> statistics = std::make_shared<metrics::ApiStatistics>();
    std::shared_ptr<const net::Certificates> certificates;  // null: TLS is off
    std::shared_ptr<audit::AuditLog> audit;                 // null: calls are not audited
    std::string host = "0.0.0.0";
    std::uint16_t port = 6334;  // 0: any free port
    /// Limit on the size of a message after decompression.
    std::size_t max_request_bytes = std::size_t{256} * 1024 * 1024;
    /// Memory budget for all requests in progress. A request that does not fit fails with
    /// UNAVAILABLE. Messages that are still being received have a quota of the same size.
    std::size_t max_decoded_bytes = std::size_t{1024} * 1024 * 1024;
    /// Larger messages are decoded on a separate pool, so that they do not delay small ones.
    std::size_t inline_decode_bytes = std::size_t{256} * 1024;
    std::size_t decode_threads = std::max<std::size_t>(2, available_cpus());
    /// Memory budget for the points in responses, from the first read until the response is sent.
    ResponseReservation::Limits response_budget;
    /// Concurrent calls per connection. The client queues further calls.
    int max_streams = 1024;
    /// Responses of at least this size are compressed if the request was compressed.
    std::size_t compress_min_bytes = std::size_t{32} * 1024;
    std::chrono::milliseconds read_timeout{60'000};
    std::chrono::milliseconds drain_timeout{30'000};
    std::string version = "1.20.3";  // the API version, which clients check
    std::string commit;              // 40 hex digits; empty: not reported
    /// Whether responses to point requests include `usage.hardware`.
    bool hardware_reporting = false;
};

class Server {
  public:
    Server(Options options, cluster::PointService& points, cluster::QueryService& queries,
           cluster::CollectionService& collections, cluster::SnapshotService& snapshots,
           cluster::ClusterService& cluster);
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    Status start();
    /// Returns the bound port. REQUIRES: start() has succeeded.
    [[nodiscard]] std::uint16_t port() const;
    /// Stops accepting calls, waits up to drain_timeout for running calls, and cancels the rest. It
    /// may be called more than once.
    void stop();

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::grpc_api
