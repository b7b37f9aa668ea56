// SPDX-License-Identifier: Apache-2.0
// Whether a peer of a cluster may take traffic: it knows its cluster, was found by the leader if
// one answers it, has applied what the others had committed, has opened what it holds, and each
// copy that it then had was healthy once. Once true, always true, unless the peer is removed from
// the cluster. Each question tries for half a second. Source: spec of the cluster, §2.4. Thread
// safety: all methods; stop() before what Parts borrows goes. Ownership: kept alive by the
// questions under way, so make it shared.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include <qdrantd/cluster/replicas/failover/startup_recovery_monitor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class Readiness : public std::enable_shared_from_this<Readiness> {
  public:
    struct Dependencies {
        PeerId self;
        consensus::Consensus* consensus = nullptr;
        consensus::Transport* transport = nullptr;
        std::function<bool()> opened;                       // local collections are open
        bool joining = false;                               // this start was to join others
        std::shared_ptr<StartupRecoveryMonitor> replicas = nullptr;  // null: shards have no copies elsewhere
    };
    explicit Readiness(Dependencies parts) : deps_(std::move(parts)) {}

    void check_ready(Deadline deadline, Reply<bool> reply);
    /// The answer is no from now on.
    void stop() { gate_.close(); }
    /// Removed here, or members say so: it may have been away then.
    [[nodiscard]] bool removed() const;

  private:
    void begin(Deadline deadline);
    void compare(Deadline deadline, std::uint64_t reached);
    void check_replicas(Deadline deadline);
    void schedule_retry(std::function<void()> look, Deadline deadline);
    void end(bool ready);

    const Dependencies deps_;
    Gate gate_;
    std::atomic<bool> ready_{false};
    bool caught_up_ = false;  // with the metadata; of the one attempt at a time
    std::mutex mutex_;
    bool checking_ = false;
    std::vector<Reply<bool>> waiting_;
};

}  // namespace qdrantd::cluster
