// SPDX-License-Identifier: Apache-2.0
// Registers the current process start in the metadata. A promotion names one process start, and any
// other start ignores it.
// Thread safety: all methods.
// Ownership: borrows the context's members until stop().
// Errors: none; it retries until the start is registered, and again if a delayed proposal of an
// older process overwrites it.
#pragma once

#include <qdrantd/cluster/services/cluster_context.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>

namespace qdrantd::cluster {

class ProcessStartRegistrar {
  public:
    ProcessStartRegistrar(const ClusterContext& cluster, replication::ProcessStart start,
                          Duration interval = std::chrono::milliseconds(250))
        : cluster_(cluster),
          start_(start),
          loop_({.name = "process start"}, interval, [this] { reconcile(); }) {}

    void start() { loop_.run_within(); }
    void stop() { loop_.stop(); }

  private:
    void reconcile();

    const ClusterContext cluster_;
    const replication::ProcessStart start_;
    ControllerLoop loop_;
};

}  // namespace qdrantd::cluster
