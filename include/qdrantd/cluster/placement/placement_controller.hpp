// SPDX-License-Identifier: Apache-2.0
// Carries out what placement_plan.hpp plans. Every peer has one, which tells the metadata this
// peer's zone, and whether it is a witness; that of the consensus leader asks all peers for their
// disks and copies, and begins the steps of drains and of the autopilot as ordinary transfers, so
// that they are listed and can be aborted. How to use: make(), register_handlers() a table of calls,
// start(), stop() before the consensus and the collections end. Thread safety: all methods; none
// blocks but stop(). Ownership: borrows what Parts names until stop(). Errors: those of
// PlacementService; a step that fails is logged, and planned again, not on the same peer for a
// minute. Limits: transfers under way, waiting requests.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/placement/placement_plan.hpp>
#include <qdrantd/cluster/placement/placement_settings.hpp>
#include <qdrantd/cluster/placement/placement_wire.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/placement_service.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class PlacementController final : public PlacementService,
                              public std::enable_shared_from_this<PlacementController> {
  public:
    struct Dependencies {
        PeerId self;
        consensus::Consensus* consensus = nullptr;
        PeerCalls* calls = nullptr;
        CollectionService* collections = nullptr;
        PlacementSettings settings;
        bool accepts_replicas = true;  // no listener or witness, and not in recovery mode
        std::string storage_path;
        std::function<std::string(const meta::CollectionRecord&)> directory_of;  // on this disk
        /// Calls back once the reachable peers have applied the given metadata.
        std::function<void(const consensus::MetaSnapshot&, Deadline, UniqueFunction<void()>)>
            when_applied_on_peers;
    };
    static std::shared_ptr<PlacementController> make(Dependencies parts) {
        return std::make_shared<PlacementController>(std::move(parts));
    }
    explicit PlacementController(Dependencies parts);
    ~PlacementController() override { stop(); }
    PlacementController(const PlacementController&) = delete;
    PlacementController& operator=(const PlacementController&) = delete;

    void register_handlers(CallTable& table);
    void start() { schedule(); }
    void stop();

    void drain(PeerId peer, Deadline deadline, Reply<bool> reply) override;
    void cancel_drain(PeerId peer, Deadline deadline, Reply<bool> reply) override;
    void pause_autopilot(bool paused, Deadline deadline, Reply<bool> reply) override;
    void report(Deadline deadline, Reply<PlacementReport> reply) override;

  private:
    using MetaSnapshotPtr = std::shared_ptr<const consensus::MetaSnapshot>;
    /// Of a step that was begun from here.
    struct StartedStep {
        PlacementStep step;
        TimePoint at{};
    };
    using ReplicaKey = std::pair<ShardRef, PeerId>;
    /// By member; none: it did not answer.
    using Inventories = std::map<PeerId, std::optional<DiskInventory>>;

    template <typename T, typename Work>
    void post_with_reply(Reply<T> reply, Work work);
    /// Once this peer's metadata cover all that was acknowledged before. A change of marks needs
    /// that every member reads them.
    void after_read_barrier(Deadline deadline, Reply<bool> reply,
                      UniqueFunction<void(const meta::State&, Reply<bool>)> then);
    /// Replies once the other peers have applied `change`, too. The leader plans and reports by its
    /// own state, and may apply an entry later than the peer that proposed it.
    void propose_mark(meta::SetClusterKey change, Deadline deadline, Reply<bool> reply);
    void schedule();
    void tick();
    void publish_own_labels(const meta::State& state);
    void propose_label(meta::SetClusterKey change);
    void reset_leader_state();

    DiskInventory collect_local_inventory();
    void poll_inventories();
    void apply_inventories(const Inventories& stocks);
    void execute_plan(const consensus::MetaSnapshot& now);
    void begin(const PlacementStep& step, std::uint64_t uid);
    void reap_finished_steps(const meta::State& state);
    [[nodiscard]] PlanOptions options(bool autopilot) const;
    [[nodiscard]] PlacementReport make_report(const meta::State& state) const;
    void append_transfers(const meta::State& state, std::vector<PlacementStep>& steps) const;
    [[nodiscard]] bool is_leader() const;

    const Dependencies deps_;
    ThreadPool pool_;
    std::atomic<bool> stopped_ = false;
    std::atomic<bool> polling_ = false;        // ended by whoever hears the last answer
    std::atomic<bool> proposing_label_ = false;       // the same
    std::atomic<std::size_t> pending_starts_ = 0;  // steps whose first answer is to come
    std::atomic<bool> busy_ = true;           // the last plan had steps, or none was made yet

    std::atomic<TimePoint> last_rejection_{TimePoint()};  // when a step was last

    std::mutex mutex_;  // guards the next one
    Timer::Ticket timer_{};

    // On the lane alone.
    std::map<PeerId, PlannerPeerState> peer_states_;
    std::map<PeerId, TimePoint> unresponsive_since_;
    TimePoint inventory_time_{};  // when all had answered, or not
    std::vector<Reply<PlacementReport>> waiting_;
    std::map<ReplicaKey, StartedStep> started_steps_;
    std::map<ReplicaKey, TimePoint> cooling_down_;  // until then
    std::map<ReplicaKey, TimePoint> recently_vacated_;     // for a better place; until then it does not go back
    std::map<ShardRef, std::uint64_t> local_shard_bytes_;
    TimePoint sizes_measured_at_{};
};

}  // namespace qdrantd::cluster
