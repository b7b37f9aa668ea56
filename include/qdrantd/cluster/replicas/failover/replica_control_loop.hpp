// SPDX-License-Identifier: Apache-2.0
// The per-peer loop that connects the local replicas with the Raft leader. It sends a heartbeat
// with a lease request four times a second (more often while replicas join their in-sync sets),
// forwards the replicas' proposals, and runs the FailoverController while this peer leads.
// How to use: register_handlers() during start-up, start(), and stop() before consensus is
// destroyed.
// Thread safety: all methods; only stop() blocks.
// Ownership: borrows the Dependencies.
// Errors: none; whatever is lost is repeated at the next tick.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/concurrency/periodic_task.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>
#include <qdrantd/cluster/replicas/failover/quorum_loss_detector.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class ReplicaControlLoop {
  public:
    struct Dependencies {
        PeerId self;
        consensus::Consensus* consensus = nullptr;
        PeerCalls* calls = nullptr;
        ReplicaDirectory* directory = nullptr;
        FailoverController::Options controller;
        /// Called on the loop's strand at each tick, with whether a leader has responded since the
        /// last tick and whether this peer is partitioned. Must not block.
        std::function<void(bool leader_known, bool partitioned)> on_quorum_status = nullptr;
        /// Further work for each tick, on the loop's strand. Must not block.
        std::function<void()> on_tick = nullptr;
    };
    explicit ReplicaControlLoop(const Dependencies& dependencies);
    ~ReplicaControlLoop() { stop(); }
    ReplicaControlLoop(const ReplicaControlLoop&) = delete;
    ReplicaControlLoop& operator=(const ReplicaControlLoop&) = delete;

    void register_handlers(CallTable& table);
    void start();
    void stop();

    /// Shortens the polling interval for a moment, to speed up a replica that is returning.
    void poll_faster();

    /// Makes every further heartbeat announce that this peer is shutting down. Call it repeatedly
    /// until no shard depends on this peer.
    void begin_shutdown();

    /// Forwards a change that a local replica proposes for its replica set.
    void propose(const ShardChange& change);

    /// Asks the leader for how long `peer` may still hold a lease that does not require the
    /// metadata entry `index`. After an error, assume replication::kLeaseDurationWithDrift from the
    /// entry's commit.
    void lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply);

    /// Whether a leader with a quorum was known at the last tick.
    [[nodiscard]] bool majority() const {
        return quorum_available_.load(std::memory_order_relaxed);
    }

    /// Whether this peer is partitioned from the majority; see QuorumLossDetector.
    [[nodiscard]] bool is_partitioned() const;

  private:
    struct PendingLease {
        PeerId from;
        replication::LeaseRequest request;
        bool has_timestamps = false;  // the peer's version understands timestamps
        Reply<LeaseResponse> reply;
    };
    /// Shared with the response to a heartbeat, which may outlive the loop.
    struct HeartbeatState {
        std::atomic<bool> in_flight = false;
        std::atomic<bool> leader_responded = false;  // since the last tick
    };

    bool post(Task task);
    [[nodiscard]] bool is_polling_faster(TimePoint at) const;
    [[nodiscard]] Duration fast_poll_interval() const;
    void run_once();
    void tick(TimePoint now);
    /// The reduced tick that runs between regular ticks while polling faster.
    void step(TimePoint now);
    void follow_leadership(const consensus::ConsensusStatus& status, TimePoint now);
    void update_quorum_status(TimePoint now);
    void log_lease_changes();
    void send_heartbeat(const consensus::ConsensusStatus& status);
    void process_heartbeat(PeerId from, const PeerHeartbeat& heartbeat, Reply<LeaseResponse> reply);
    void local_lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply);
    void begin_round();
    void end_round(std::uint64_t term, const Result<std::uint64_t>& index,
                   std::vector<PendingLease> requests);
    void reject(std::vector<PendingLease> requests) const;
    void flush();
    void process_proposals(const std::vector<ShardChange>& changes);
    void control();
    void propose_entry(const std::vector<ShardChange>& changes);
    void resolve_unknown_outcomes();
    void balance();
    void end_entry(std::uint64_t term, const std::vector<ShardChange>& changes,
                   const Result<bool>& done);
    [[nodiscard]] const ReplicaSetTable& table();
    [[nodiscard]] Error not_leader_error() const;

    const Dependencies deps_;
    const FailoverController::IsConnectionRefused connection_refused_;
    std::atomic<bool> quorum_available_ = false;
    std::atomic<bool> quorum_lost_ = false;
    std::atomic<bool> started_ = false;
    // Each of these is cleared by the callback that receives the outcome.
    std::atomic<bool> in_round_ = false;
    std::atomic<bool> resolving_ = false;
    const std::shared_ptr<HeartbeatState> heartbeat_ = std::make_shared<HeartbeatState>();
    std::atomic<TimePoint> fast_polling_since_{};
    std::atomic<Duration> step_duration_{Duration::zero()};
    Guarded<std::vector<ShardChange>> outbox_;
    TaskQueue strand_;
    PeriodicTask ticks_;

    // The rest is used only on the strand.
    TimePoint last_tick_{};
    /// The last tick that saw a response from a leader.
    std::optional<TimePoint> leader_responded_at_;
    PeerId leader_;                  // at the last tick
    std::optional<bool> has_lease_;  // at the last tick; nullopt until the first grant
    QuorumLossDetector quorum_loss_;
    std::optional<FailoverController> controller_;
    TimePoint elected_{};
    std::map<PeerId, TimePoint> granted_;  // the last lease of each peer in this term
    std::uint64_t term_ = 0;               // in which this peer leads
    /// The end of the last round that a majority confirmed.
    TimePoint leadership_confirmed_at_{};
    TimePoint round_began_{};                   // the start of the last round
    std::vector<PendingLease> pending_leases_;  // waiting for the next round
    ReplicaSetTable table_;
    std::map<std::uint64_t, std::string> names_;  // of collections, by uid
    ReplicaDirectory::MetaSnapshotPtr table_source_;
    TimePoint quorum_reported_at_{};
    TimePoint last_rebalance_{};
};

}  // namespace qdrantd::cluster
