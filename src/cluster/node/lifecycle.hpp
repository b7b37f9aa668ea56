// SPDX-License-Identifier: Apache-2.0
// Starts the components of a node stage by stage, and stops them in exactly the reverse order.
// Within a stage, components start in the order in which they were added.
// How to use: add each component once it exists, then call start(). stop() also works without
// start(), so a node that fails to open needs no other clean-up.
// Thread safety: none.
// Ownership: borrows the components until stop().
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <ranges>
#include <utility>

namespace qdrantd::cluster {

/// Each comment says why the stage stops before the one above it.
enum class LifecycleStage : std::uint8_t {
    kExecutors,
    kCollections,   // closing a shard runs tasks on the executors
    kJobs,          // metadata changes, snapshots and backups use the collections
    kConsensus,     // its stop fails the proposals that jobs are blocked on
    kReplication,   // it reads the status of consensus and proposes changes
    kServices,      // controllers start transfers and read the state of replication
    kRouting,       // late responses from other peers must not reach stopped services
    kCancellation,  // nothing may wait for work that has not been told to give up
};

class Lifecycle {
  public:
    /// For a component with start() and stop().
    void run(LifecycleStage stage, auto& component) {
        steps_.emplace(
            stage, Step{[&component] { component.start(); }, [&component] { component.stop(); }});
    }
    /// For a component that works from its construction until stop().
    void stop_later(LifecycleStage stage, auto& component) {
        on_stop(stage, [&component] { component.stop(); });
    }
    void on_stop(LifecycleStage stage, std::function<void()> stop) {
        steps_.emplace(stage, Step{[] {}, std::move(stop)});
    }

    void start() const {
        for (const auto& [stage, step] : steps_)
            step.start();
    }
    /// Idempotent.
    void stop() {
        const auto steps = std::exchange(steps_, {});
        for (const auto& [stage, step] : std::views::reverse(steps))
            step.stop();
    }

  private:
    struct Step {
        std::function<void()> start, stop;
    };
    std::multimap<LifecycleStage, Step> steps_;
};

}  // namespace qdrantd::cluster
