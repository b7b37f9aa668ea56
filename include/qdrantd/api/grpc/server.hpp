// SPDX-License-Identifier: Apache-2.0
// The public gRPC door: the same facade as behind REST. Make it, start(), and stop() before the
// facade goes away.
// Thread safety: start() and stop() from one thread; port() after start() from any.
// Ownership: borrows the services, which must outlive it. Owns its connections.
// Errors: start() gives those of net::Listener when nobody can listen there.
// Limits: every message, answer and number of calls is bounded by Options.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <qdrantd/access/authenticator.hpp>
#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/metrics/request_statistics.hpp>
#include <qdrantd/net/certificates.hpp>

namespace qdrantd::grpc_api {

struct Options {
    std::shared_ptr<const access::Authenticator> authenticator;  // null: anyone may do everything
    /// Of both doors, who share it.
    std::shared_ptr<metrics::ApiStatistics> served = std::make_shared<metrics::ApiStatistics>();
    std::shared_ptr<const net::Certificates> certificates;  // null: no TLS
    std::shared_ptr<audit::AuditLog> audit;  // where calls are recorded; null: nowhere
    std::string host = "0.0.0.0";
    std::uint16_t port = 6334;  // 0: any free one
    /// Of a message, after decompression.
    std::size_t max_request_bytes = std::size_t{256} * 1024 * 1024;
    /// Of all requests that are not answered yet, as they take memory; past it one is answered
    /// UNAVAILABLE.
    std::size_t max_decoded_bytes = std::size_t{1024} * 1024 * 1024;
    /// Messages above this are decoded on threads of their own, so that small ones do not wait.
    std::size_t inline_decode_bytes = std::size_t{256} * 1024;
    std::size_t decode_threads = 2;
    /// Of points in answers, from the reading of the first until the client has them all.
    ResponseReservation::Limits response_budget;
    /// Of one connection; further ones wait at the client.
    int max_streams = 1024;
    /// To clients that compress what they send; answers below this are sent as they are.
    std::size_t compress_min_bytes = std::size_t{32} * 1024;
    std::chrono::milliseconds read_timeout{60'000};
    std::chrono::milliseconds drain_timeout{30'000};
    std::string version = "1.20.3";  // of the API, as clients check it
    std::string commit;              // 40 hex digits; empty: not told
    /// Answers about points tell what they cost (`usage.hardware`).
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
    /// The port in use. REQUIRES: started.
    [[nodiscard]] std::uint16_t port() const;
    /// Takes no new calls, lets running ones end for at most drain_timeout, then cuts what is left.
    /// May be called more than once.
    void stop();

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::rpc
