// SPDX-License-Identifier: Apache-2.0
// Decides whether a cluster member may receive traffic. It is ready once it knows its cluster, has
// been contacted by the leader (if a leader responds), has applied what the other peers had
// committed, has opened its collections, and has seen each of its replicas healthy once. It then
// stays ready unless it is removed from the cluster. Each check tries for half a second.
// Thread safety: all methods. Call stop() before the dependencies are destroyed.
// Ownership: must be owned by a shared_ptr, because running checks keep it alive.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class Readiness : public std::enable_shared_from_this<Readiness> {
  public:
    struct Dependencies {
        PeerId self;
        consensus::Consensus* consensus = nullptr;
        consensus::Transport* transport = nullptr;
        std::function<bool()> opened;  // true once the local collections are open
        bool joining = false;          // the process was started to join a cluster
        std::shared_ptr<StartupRecoveryMonitor> replicas = nullptr;  // null without replication
    };
    explicit Readiness(Dependencies deps) : deps_(std::move(deps)) {}

    void check_ready(Deadline deadline, Reply<bool> reply);
    /// Makes every later check reply false.
    void stop() { gate_.close(); }
    /// True if the local metadata lists this peer as removed, or if members reject it because it
    /// was removed while offline.
    [[nodiscard]] bool removed() const;

  private:
    void begin(Deadline deadline);
    void catch_up(Deadline deadline, std::uint64_t reached);
    void check_replicas(Deadline deadline);
    void schedule_retry(std::function<void()> check, Deadline deadline);
    void end(bool ready);

    const Dependencies deps_;
    Gate gate_;
    std::atomic<bool> ready_{false};
    bool caught_up_ = false;  // with the metadata; used by one check at a time
    std::mutex mutex_;
    bool checking_ = false;
    std::vector<Reply<bool>> waiting_;
};

}  // namespace qdrantd::cluster
