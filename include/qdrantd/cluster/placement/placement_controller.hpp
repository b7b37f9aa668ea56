// SPDX-License-Identifier: Apache-2.0
// Executes the plans of placement_plan.hpp. On every peer, the controller publishes the peer's zone
// and witness role to the metadata. On the Raft leader, it also polls all peers for their disk
// inventory and starts the steps of drains and of the autopilot as ordinary shard transfers, so
// that they are listed and can be aborted.
// How to use: register_handlers(), start(); stop() before consensus and the collections.
// Thread safety: all methods; only stop() blocks.
// Ownership: borrows the Dependencies until stop(). It must be owned by a shared_ptr, because late
// responses hold it weakly.
// Errors: those of PlacementService. A failed step is logged and planned again, avoiding the same
// peer for a minute.
// Limits: concurrent transfers and waiting requests are bounded.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/placement/placement_plan.hpp>
#include <qdrantd/cluster/placement/placement_settings.hpp>
#include <qdrantd/cluster/placement/placement_wire.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>
#include <qdrantd/cluster/services/placement_service.hpp>

namespace qdrantd::cluster {

class PlacementController final : public PlacementService,
                                  public std::enable_shared_from_this<PlacementController> {
  public:
    struct Dependencies {
        ClusterContext cluster;
        CollectionService* collections = nullptr;
        PlacementSettings settings;
        bool accepts_replicas = true;  // false for listeners, witnesses and in recovery mode
        std::string storage_path;
        std::function<std::string(const meta::CollectionRecord&)> directory_of;
    };
    explicit PlacementController(Dependencies dependencies);
    ~PlacementController() override { stop(); }

    void register_handlers(CallTable& table);
    void start();
    void stop();

    void drain(PeerId peer, Deadline deadline, Reply<bool> reply) override;
    void cancel_drain(PeerId peer, Deadline deadline, Reply<bool> reply) override;
    void pause_autopilot(bool paused, Deadline deadline, Reply<bool> reply) override;
    void report(Deadline deadline, Reply<PlacementReport> reply) override;

  private:
    using ReplicaKey = std::pair<ShardRef, PeerId>;
    /// Keyed by peer; nullopt if the peer did not respond.
    using Inventories = std::map<PeerId, std::optional<DiskInventory>>;

    /// Calls `callback` once the local metadata includes every change acknowledged so far. Fails
    /// unless every peer's version understands placement labels.
    void after_read_barrier(Deadline deadline, Reply<bool> reply,
                            UniqueFunction<void(const meta::State&, Reply<bool>)> callback);
    /// Replies once the other peers have applied `change` too. The leader plans and reports from
    /// its own state, and may apply an entry later than the peer that proposed it.
    void propose_label_and_wait(meta::SetClusterKey change, Deadline deadline, Reply<bool> reply);
    void tick();
    void publish_own_labels(const meta::State& state);
    void propose_label(meta::SetClusterKey change);
    void reset_leader_state();

    DiskInventory collect_local_inventory();
    void poll_inventories();
    void apply_inventories(const Inventories& inventories);
    void execute_plan(const consensus::MetaSnapshot& published);
    void start_step(const PlacementStep& step, std::uint64_t uid);
    void reap_finished_steps(const meta::State& state);
    [[nodiscard]] PlanOptions options(bool autopilot) const;
    [[nodiscard]] PlacementReport make_report(const meta::State& state) const;
    void append_transfers(const meta::State& state, std::vector<PlacementStep>& steps) const;

    const Dependencies deps_;
    std::atomic<bool> polling_ = false;                   // cleared after the last response
    std::atomic<bool> proposing_label_ = false;           // cleared when the proposal completes
    std::atomic<std::size_t> pending_starts_ = 0;         // steps whose start is not confirmed yet
    std::atomic<TimePoint> last_rejection_{TimePoint()};  // of a step

    // The rest is used only on the loop's strand.
    bool busy_ = true;  // the last plan had steps, or there is no plan yet
    std::map<PeerId, PlannerPeerState> peer_states_;
    std::map<PeerId, TimePoint> unresponsive_since_;
    TimePoint inventory_time_{};  // when the last poll completed
    std::vector<Reply<PlacementReport>> waiting_;
    std::map<ReplicaKey, PlacementStep> started_steps_;  // by this controller
    std::map<ReplicaKey, TimePoint> cooling_down_;       // until the given time
    /// Peers that a replica left for a better place; it does not return before the given time.
    std::map<ReplicaKey, TimePoint> recently_vacated_;
    std::map<ShardRef, std::uint64_t> local_shard_bytes_;
    TimePoint sizes_measured_at_{};

    ControllerLoop loop_;
};

}  // namespace qdrantd::cluster
