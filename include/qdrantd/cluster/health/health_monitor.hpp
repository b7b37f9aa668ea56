// SPDX-License-Identifier: Apache-2.0
// HealthService of a peer, or of a process alone: looks every two seconds, so that it can tell
// since when something is wrong, and when it is asked. Each look asks all other members what they
// say of themselves. How to use: make(), register_handlers() the table of calls, start(), stop() before what
// Parts borrows goes. Thread safety: all methods. Ownership: answers on their way hold it weakly,
// and touch nothing of Parts. Errors: see HealthService. What it remembers lives as long as the
// process.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/health/findings.hpp>
#include <qdrantd/cluster/health/local_health_probe.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class HealthMonitor final : public HealthService, public std::enable_shared_from_this<HealthMonitor> {
  public:
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        consensus::Consensus* consensus = nullptr;  // null in a process that stands alone
        consensus::Transport* transport = nullptr;  // the same
        PeerCalls* calls = nullptr;                 // null: others are not asked for conditions
        std::string version = {};
        /// Whether a copy may take writes alone; null: none may.
        std::function<DegradedWritePolicy()> degraded_primaries = nullptr;
        /// See HealthInputs; null: never.
        std::function<std::optional<Duration>(const meta::State&)> repair_delay = nullptr;
        std::function<std::vector<Finding>()> backup_findings = nullptr;
        LocalHealthProbe::Dependencies own;
        Duration interval = std::chrono::seconds(2);
        Duration peer_timeout = std::chrono::milliseconds(1500);  // of other peers
    };
    static std::shared_ptr<HealthMonitor> make(Dependencies parts) {
        return std::make_shared<HealthMonitor>(std::move(parts));
    }
    explicit HealthMonitor(Dependencies parts);
    ~HealthMonitor() override { stop(); }
    HealthMonitor(const HealthMonitor&) = delete;
    HealthMonitor& operator=(const HealthMonitor&) = delete;

    void register_handlers(CallTable& table);
    void start() { schedule_check(); }
    void stop();

    void ask(Reply<ClusterHealthPtr> reply) override;
    [[nodiscard]] ClusterHealthPtr last() const override;
    /// What is the matter with a collection, by the newest metadata and the last look at the peers.
    [[nodiscard]] std::vector<Finding> collection_findings(const std::string& name) const;
    /// The corruption that `peer` reported for its replica of the shard at the last check, if any.
    [[nodiscard]] std::optional<ReplicaProblem> corruption_of(PeerId peer, std::uint64_t uid,
                                                           ShardId shard) const;

  private:
    using Views = std::map<PeerId, PeerView>;

    /// Begins a look unless one is under way.
    void schedule_check();
    void run_check();
    void probe_peer(PeerId peer, const std::string& uri, Deadline until, Reply<PeerView> reply);
    void finish_check(const Views& views);
    [[nodiscard]] HealthInputs make_inputs(Views views) const;
    [[nodiscard]] ClusterHealthPtr summarize(const HealthInputs& inputs);

    const Dependencies deps_;
    // On the pool alone.
    LocalHealthProbe local_probe_;
    FindingTracker finding_tracker_;

    mutable std::mutex mutex_;  // guards what follows
    bool stopped_ = false;
    bool check_running_ = false;
    std::vector<Reply<ClusterHealthPtr>> waiting_;
    ClusterHealthPtr last_;
    std::shared_ptr<const Views> views_;
    std::string encoded_diagnostics_;  // to other peers: this one's condition
    TimePoint leader_seen_at_{};   // when a leader was known last
    Timer::Ticket timer_{};

    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
