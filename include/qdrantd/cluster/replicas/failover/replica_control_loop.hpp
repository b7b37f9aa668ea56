// SPDX-License-Identifier: Apache-2.0
// One lane per peer that keeps its copies in touch with the consensus leader: it reports four times
// a second, more often while copies come into their sets, and asks for the serving lease, carries
// proposals of copies to the leader, and runs the controller where this peer leads. How to use:
// make(), serve calls of other peers with handle_report() and handle_proposals(), start(), stop()
// before the consensus is destroyed. Thread safety: all methods; none blocks but stop(). Ownership:
// borrows Parts. Errors: none; what is lost is done again at the next turn.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>
#include <qdrantd/cluster/replicas/failover/quorum_loss_detector.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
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
        /// Told at each turn, on the lane, whether a leader answered since the last one, and
        /// whether this peer is cut off; must not block.
        std::function<void(bool leader_known, bool cut_off)> on_quorum_status = nullptr;
        /// What else is to be done at each turn, on the lane; must not block.
        std::function<void()> on_tick = nullptr;
    };
    explicit ReplicaControlLoop(const Dependencies& parts);
    ~ReplicaControlLoop() { stop(); }
    ReplicaControlLoop(const ReplicaControlLoop&) = delete;
    ReplicaControlLoop& operator=(const ReplicaControlLoop&) = delete;

    void start();
    void stop();

    /// A copy comes back: what it waits for is looked at more often for a moment.
    void poll_faster();

    /// This peer is about to end: the leader is told so with every report from now on. To be called
    /// again until nothing depends on it any more.
    void begin_shutdown();

    /// A copy here wants its set changed.
    void propose(const ShardChange& change);

    void handle_report(PeerId from, const std::string& body, Reply<std::string> reply);
    void handle_proposals(PeerId from, const std::string& body, Reply<std::string> reply);

    /// Asks the leader for how long `peer` may still hold a lease that does not require the
    /// metadata entry `index`. After an error, assume replication::kLeaseDurationWithDrift from the entry's
    /// commit.
    void lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply);
    void handle_lease_remaining(const std::string& body, Reply<std::string> reply);

    /// Whether a leader that a majority follows was known at the last turn.
    [[nodiscard]] bool majority() const { return quorum_available_.load(std::memory_order_relaxed); }

    /// Whether this peer is cut off from the majority, see cut_off.hpp.
    [[nodiscard]] bool cut_off() const;

  private:
    struct PendingLease {
        PeerId from;
        replication::LeaseRequest request;
        bool has_timestamps = false;  // its peer reads times
        Reply<std::string> reply;
    };

    bool post(Task task);
    void schedule();
    void set_timer(TimePoint at);
    void tick();
    /// Between turns: what a copy that comes back waits for.
    void step();
    void follow_leadership(const consensus::ConsensusStatus& status, TimePoint now);
    void update_quorum_status(TimePoint now);
    void report(const consensus::ConsensusStatus& status);
    void process_report(PeerId from, const PeerHeartbeat& standing, Reply<std::string> reply);
    void begin_round();
    [[nodiscard]] bool is_polling_faster(TimePoint at);
    void end_round(std::uint64_t term, const Result<std::uint64_t>& index,
                   std::vector<PendingLease> asked);
    void flush();
    void process_proposals(const std::vector<ShardChange>& changes);
    void control();
    void resolve_unknown_outcomes();
    void balance();
    void end_entry(std::uint64_t term, const std::vector<ShardChange>& changes, bool known);
    [[nodiscard]] const ReplicaSetTable& table();

    const Dependencies deps_;
    ThreadPool pool_;
    std::atomic<bool> quorum_available_ = false;
    std::atomic<bool> quorum_lost_ = false;
    std::atomic<bool> stopped_ = false;
    // Each ended by whoever hears its outcome.
    std::atomic<bool> in_round_ = false;
    std::atomic<bool> resolving_ = false;
    /// Since the last report, which was not answered yet. The answer may come after the end.
    const std::shared_ptr<std::atomic<bool>> reported_ = std::make_shared<std::atomic<bool>>(false);

    /// Since the last turn a leader answered a report, or may have it.
    const std::shared_ptr<std::atomic<bool>> leader_responded_ = std::make_shared<std::atomic<bool>>(false);

    std::mutex mutex_;  // guards the next three
    std::vector<ShardChange> outbox_;
    Timer::Ticket timer_{};
    TimePoint fast_polling_{};
    std::atomic<Duration> step_duration_{Duration::zero()};

    // On the lane alone.
    TimePoint last_tick_{};
    std::optional<TimePoint> leader_responded_at_;  // the last turn that found a leader's answer
    PeerId leader_;                    // at the last turn
    QuorumLossDetector quorum_loss_;
    std::optional<FailoverController> controller_;
    TimePoint elected_{};
    std::map<PeerId, TimePoint> granted_;  // the last lease of each peer in this term
    std::uint64_t term_ = 0;               // in which this peer leads
    TimePoint leadership_confirmed_at_{};                   // end of the last round that a majority answered
    TimePoint round_began_{};              // the last one
    std::vector<PendingLease> pending_leases_;             // wait for the next round
    ReplicaSetTable table_;
    std::map<std::uint64_t, std::string> names_;  // of collections, by uid
    ReplicaDirectory::MetaSnapshotPtr table_source_;
    TimePoint quorum_reported_at_{};
    TimePoint last_rebalance_{};
};

}  // namespace qdrantd::cluster
