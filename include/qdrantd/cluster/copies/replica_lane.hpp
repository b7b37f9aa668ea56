// SPDX-License-Identifier: Apache-2.0
// One lane per peer that keeps its copies in touch with the consensus leader: it reports four times
// a second, more often while copies come into their sets, and asks for the serving lease, carries
// proposals of copies to the leader, and runs the controller where this peer leads. How to use:
// make(), serve calls of other peers with answer_report() and answer_proposals(), start(), stop()
// before the consensus is destroyed. Thread safety: all methods; none blocks but stop(). Ownership:
// borrows Parts. Errors: none; what is lost is done again at the next turn.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/copies/controller.hpp>
#include <qdrantd/cluster/copies/cut_off.hpp>
#include <qdrantd/cluster/copies/replica_directory.hpp>
#include <qdrantd/common/executor.hpp>
#include <qdrantd/common/timer.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class ReplicaLane {
  public:
    struct Parts {
        PeerId self;
        consensus::Consensus* consensus = nullptr;
        PeerCalls* calls = nullptr;
        ReplicaDirectory* directory = nullptr;
        Controller::Options controller;
        /// Told at each turn, on the lane, whether a leader answered since the last one, and
        /// whether this peer is cut off; must not block.
        std::function<void(bool led, bool cut_off)> on_majority = nullptr;
        /// What else is to be done at each turn, on the lane; must not block.
        std::function<void()> at_turn = nullptr;
    };
    explicit ReplicaLane(const Parts& parts);
    ~ReplicaLane() { stop(); }
    ReplicaLane(const ReplicaLane&) = delete;
    ReplicaLane& operator=(const ReplicaLane&) = delete;

    void start();
    void stop();

    /// A copy comes back: what it waits for is looked at more often for a moment.
    void hurry();

    /// This peer is about to end: the leader is told so with every report from now on. To be called
    /// again until nothing depends on it any more.
    void leave();

    /// A copy here wants its set changed.
    void propose(const ShardChange& change);

    void answer_report(PeerId from, const std::string& body, Reply<std::string> reply);
    void answer_proposals(PeerId from, const std::string& body, Reply<std::string> reply);

    /// Asks the leader for how long `peer` may still hold a lease that does not require the
    /// metadata entry `index`. After an error, assume replication::kLeaseOutside from the entry's
    /// commit.
    void lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply);
    void answer_lease_remaining(const std::string& body, Reply<std::string> reply);

    /// Whether a leader that a majority follows was known at the last turn.
    [[nodiscard]] bool majority() const { return majority_.load(std::memory_order_relaxed); }

    /// Whether this peer is cut off from the majority, see cut_off.hpp.
    [[nodiscard]] bool cut_off() const;

  private:
    struct Asked {
        PeerId from;
        replication::LeaseRequest request;
        bool timed = false;  // its peer reads times
        Reply<std::string> reply;
    };

    bool post(Task task);
    void schedule();
    void set_timer(TimePoint at);
    void turn();
    /// Between turns: what a copy that comes back waits for.
    void step();
    void follow_leadership(const consensus::ConsensusStatus& status, TimePoint now);
    void look_for_majority(TimePoint now);
    void report(const consensus::ConsensusStatus& status);
    void take_report(PeerId from, const PeerStanding& standing, Reply<std::string> reply);
    void begin_round();
    [[nodiscard]] bool is_hurried(TimePoint at);
    void end_round(std::uint64_t term, const Result<std::uint64_t>& index,
                   std::vector<Asked> asked);
    void flush();
    void take_proposals(const std::vector<ShardChange>& changes);
    void control();
    void clear_doubts();
    void balance();
    void end_entry(std::uint64_t term, const std::vector<ShardChange>& changes, bool known);
    [[nodiscard]] const SetTable& table();

    const Parts parts_;
    ThreadPool pool_;
    std::atomic<bool> majority_ = false;
    std::atomic<bool> cut_off_ = false;
    std::atomic<bool> stopped_ = false;
    // Each ended by whoever hears its outcome.
    std::atomic<bool> in_round_ = false;
    std::atomic<bool> clearing_ = false;
    /// Since the last report, which was not answered yet. The answer may come after the end.
    const std::shared_ptr<std::atomic<bool>> reported_ = std::make_shared<std::atomic<bool>>(false);

    /// Since the last turn a leader answered a report, or may have it.
    const std::shared_ptr<std::atomic<bool>> led_ = std::make_shared<std::atomic<bool>>(false);

    std::mutex mutex_;  // guards the next three
    std::vector<ShardChange> outbox_;
    Timer::Ticket timer_{};
    TimePoint hurried_{};
    std::atomic<Duration> step_took_{Duration::zero()};

    // On the lane alone.
    TimePoint turned_{};
    std::optional<TimePoint> led_at_;  // the last turn that found a leader's answer
    PeerId leader_;                    // at the last turn
    CutOff alone_;
    std::optional<Controller> controller_;
    TimePoint elected_{};
    std::map<PeerId, TimePoint> granted_;  // the last lease of each peer in this term
    std::uint64_t term_ = 0;               // in which this peer leads
    TimePoint proved_{};                   // end of the last round that a majority answered
    TimePoint round_began_{};              // the last one
    std::vector<Asked> asked_;             // wait for the next round
    SetTable table_;
    std::map<std::uint64_t, std::string> names_;  // of collections, by uid
    ReplicaDirectory::PublishedPtr tabled_;
    TimePoint majority_told_{};
    TimePoint balanced_{};
};

}  // namespace qdrantd::cluster
