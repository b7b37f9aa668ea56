// SPDX-License-Identifier: Apache-2.0
// Raises the cluster feature version once every member supports it. During a rolling upgrade it
// polls the other members periodically.
// Thread safety: all methods.
// Ownership: borrows the context's members until stop().
// Errors: none; it retries until the cluster has the feature version of this build.
#pragma once

#include <qdrantd/cluster/services/cluster_context.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>

namespace qdrantd::cluster {

class FeatureVersionController {
  public:
    explicit FeatureVersionController(const ClusterContext& cluster,
                                      Duration interval = std::chrono::seconds(1))
        : cluster_(cluster), interval_(interval) {}

    void start() { loop_.run_within(); }
    void stop() { loop_.stop(); }

  private:
    void reconcile();
    /// Returns 0 unless every member of `state` reports its version.
    [[nodiscard]] std::uint32_t common_version(const meta::State& state) const;

    const ClusterContext cluster_;
    const Duration interval_;
    ControllerLoop loop_{
        {.name = "feature version"}, ControllerLoop::kOnDemand, [this] { reconcile(); }};
};

}  // namespace qdrantd::cluster
