// SPDX-License-Identifier: Apache-2.0
// Implements HealthService for a peer or a standalone node. It runs a check on request and every
// two seconds, so that it knows when a problem began. Each check collects the diagnostics of all
// other members. Its history is not persisted.
// How to use: register_handlers(), start(); stop() before the Dependencies are destroyed.
// Thread safety: all methods.
// Errors: see HealthService.
#pragma once

#include <mutex>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/health/findings.hpp>
#include <qdrantd/cluster/health/local_health_probe.hpp>
#include <qdrantd/cluster/placement/placement_settings.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>

namespace qdrantd::cluster {

class HealthMonitor final : public HealthService {
  public:
    struct Dependencies : LocalHealthProbe::Dependencies {
        std::string version;
        const ReplicaDirectory* directory = nullptr;  // null without replication
        bool degraded_primaries = false;              // writes without quorum are allowed
        PlacementSettings placement;
        std::function<std::vector<Finding>()> backup_findings;  // may be null
    };
    explicit HealthMonitor(Dependencies dependencies)
        : deps_(std::move(dependencies)), local_probe_(deps_) {}
    ~HealthMonitor() override { stop(); }

    void register_handlers(CallTable& table);
    void start() { loop_.run_within(); }
    void stop();

    void check_now(Reply<ClusterHealthPtr> reply) override;
    [[nodiscard]] ClusterHealthPtr last() const override;
    /// The findings about a collection, from the latest metadata and the last check of the peers.
    [[nodiscard]] std::vector<Finding> collection_findings(const std::string& name) const;
    /// The corruption that `peer` reported for its replica of the shard at the last check, if any.
    [[nodiscard]] std::optional<ReplicaProblem> corruption_of(PeerId peer, std::uint64_t uid,
                                                              ShardId shard) const;

  private:
    using Views = std::map<PeerId, PeerView>;

    void run_check();
    /// Adds the other members to `views`. Never fails.
    void probe_peers(Views views, Reply<Views> reply) const;
    [[nodiscard]] HealthInputs make_inputs(Views views) const;
    [[nodiscard]] ClusterHealthPtr summarize(const HealthInputs& inputs);

    const Dependencies deps_;
    // Used only by run_check().
    LocalHealthProbe local_probe_;
    FindingTracker finding_tracker_;
    TimePoint leader_seen_at_ = SystemClock::instance().now();  // when a leader was last known

    mutable std::mutex mutex_;  // guards the rest, except the loop
    bool stopped_ = false;
    bool check_running_ = false;
    std::vector<Reply<ClusterHealthPtr>> waiting_;
    ClusterHealthPtr last_;
    std::shared_ptr<const Views> views_;
    std::optional<PeerDiagnostics> own_diagnostics_;  // served to the other peers

    ControllerLoop loop_{{.name = "health"}, std::chrono::seconds(2), [this] { run_check(); }};
};

}  // namespace qdrantd::cluster
