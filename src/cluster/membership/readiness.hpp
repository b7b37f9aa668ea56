// SPDX-License-Identifier: Apache-2.0
// Decides whether a cluster member may receive traffic. It is ready once it knows its cluster, has
// been contacted by the leader (if a leader responds), has applied what the other peers had
// committed, has opened its collections, and has seen each of its replicas healthy once. It then
// stays ready unless it is removed from the cluster. Each check tries for half a second.
// Thread safety: all methods.
// Ownership: borrows the dependencies.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>

#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>

namespace qdrantd::cluster {

class Readiness {
  public:
    struct Dependencies {
        ClusterContext cluster;
        std::function<bool()> opened;  // true once the local collections are open
        bool joining = false;          // the process was started to join a cluster
        std::shared_ptr<StartupRecoveryMonitor> replicas = nullptr;  // null without replication
    };
    explicit Readiness(Dependencies deps) : deps_(std::move(deps)) {}
    ~Readiness() {
        loop_.stop();
        finish(false);
    }

    void check_ready(const Deadline& deadline, Reply<bool> reply);

  private:
    enum class Outcome : std::uint8_t { kReady, kNotReady, kRetry };

    void step();
    Outcome evaluate(const Deadline& deadline);
    [[nodiscard]] Outcome catch_up(const Deadline& deadline) const;
    [[nodiscard]] Outcome check_contact(const PeerReports& reports) const;
    void finish(bool ready);

    const Dependencies deps_;
    std::atomic<bool> ready_ = false;
    bool caught_up_ = false;  // with the metadata; used only by step()
    std::mutex mutex_;        // guards the next two
    std::vector<Reply<bool>> waiting_;
    Deadline deadline_ = Deadline::never();  // of the running check, which later requests join
    ControllerLoop loop_{{.name = "readiness"}, ControllerLoop::kOnDemand, [this] { step(); }};
};

}  // namespace qdrantd::cluster
