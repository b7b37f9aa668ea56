// SPDX-License-Identifier: Apache-2.0
// Reports the state of `/readyz` to the health calls of gRPC: promptly after a subscription, and
// periodically for as long as there are subscribers. Thread safety: all methods. Listeners run on
// any thread under a lock, so they must neither block nor call the monitor. Ownership: borrows the
// cluster service until stop() returns.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>

namespace qdrantd::grpc_api {

class ReadinessMonitor : public std::enable_shared_from_this<ReadinessMonitor> {
  public:
    using Listener = std::function<void(bool ready)>;

    explicit ReadinessMonitor(cluster::ClusterService& cluster) : cluster_(cluster) {}

    void subscribe(const void* subscriber, Listener listener);
    /// The subscriber's listener is not running when this returns, and never runs again.
    void unsubscribe(const void* subscriber);
    void stop() { gate_.close(); }

  private:
    void probe();
    void publish(bool ready);

    cluster::ClusterService& cluster_;
    Gate gate_;
    std::mutex mutex_;  // guards what follows
    std::map<const void*, Listener> listeners_;
    bool probe_scheduled_ = false;
};

}  // namespace qdrantd::grpc_api
