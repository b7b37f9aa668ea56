// SPDX-License-Identifier: Apache-2.0
// Implements HealthService for a peer or a standalone node. It runs a check on request and every
// two seconds, so that it knows when a problem began. Each check collects the diagnostics of all
// other members. Its history is not persisted.
// How to use: make(), register_handlers(), start(); stop() before the Dependencies are destroyed.
// Thread safety: all methods.
// Ownership: pending responses hold it weakly and do not touch the Dependencies.
// Errors: see HealthService.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/health/findings.hpp>
#include <qdrantd/cluster/health/local_health_probe.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class HealthMonitor final : public HealthService,
                            public std::enable_shared_from_this<HealthMonitor> {
  public:
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        consensus::Consensus* consensus = nullptr;  // null on a standalone node
        consensus::Transport* transport = nullptr;  // null on a standalone node
        PeerCalls* calls = nullptr;                 // if null, no diagnostics are collected
        std::string version = {};
        /// The policy for writes without quorum; if null, they are not allowed.
        std::function<DegradedWritePolicy()> degraded_primaries = nullptr;
        /// See HealthInputs::repair_delay; null if there is no autopilot.
        std::function<std::optional<Duration>(const meta::State&)> repair_delay = nullptr;
        std::function<std::vector<Finding>()> backup_findings = nullptr;
        LocalHealthProbe::Dependencies own;
        Duration interval = std::chrono::seconds(2);
        Duration peer_timeout = std::chrono::milliseconds(1500);
    };
    static std::shared_ptr<HealthMonitor> make(Dependencies dependencies) {
        return std::make_shared<HealthMonitor>(std::move(dependencies));
    }
    explicit HealthMonitor(Dependencies dependencies);
    ~HealthMonitor() override { stop(); }
    HealthMonitor(const HealthMonitor&) = delete;
    HealthMonitor& operator=(const HealthMonitor&) = delete;

    void register_handlers(CallTable& table);
    void start() { schedule_check(); }
    void stop();

    void ask(Reply<ClusterHealthPtr> reply) override;
    [[nodiscard]] ClusterHealthPtr last() const override;
    /// The findings about a collection, from the latest metadata and the last check of the peers.
    [[nodiscard]] std::vector<Finding> collection_findings(const std::string& name) const;
    /// The corruption that `peer` reported for its replica of the shard at the last check, if any.
    [[nodiscard]] std::optional<ReplicaProblem> corruption_of(PeerId peer, std::uint64_t uid,
                                                              ShardId shard) const;

  private:
    using Views = std::map<PeerId, PeerView>;

    /// Starts a check unless one is running.
    void schedule_check();
    void run_check();
    void probe_peer(PeerId peer, const std::string& uri, Deadline until, Reply<PeerView> reply);
    void finish_check(const Views& views);
    [[nodiscard]] HealthInputs make_inputs(Views views) const;
    [[nodiscard]] ClusterHealthPtr summarize(const HealthInputs& inputs);

    const Dependencies deps_;
    // Used only on the thread of pool_.
    LocalHealthProbe local_probe_;
    FindingTracker finding_tracker_;

    mutable std::mutex mutex_;  // guards the rest
    bool stopped_ = false;
    bool check_running_ = false;
    std::vector<Reply<ClusterHealthPtr>> waiting_;
    ClusterHealthPtr last_;
    std::shared_ptr<const Views> views_;
    std::string encoded_diagnostics_;  // of this peer, served to the others
    TimePoint leader_seen_at_{};       // when a leader was last known
    Timer::Ticket timer_{};

    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
