// SPDX-License-Identifier: Apache-2.0
// HealthService of a peer, or of a process alone: looks every two seconds, so that it can tell
// since when something is wrong, and when it is asked. Each look asks all other members what they
// say of themselves. How to use: make(), serve_in() the table of calls, start(), stop() before what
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
#include <qdrantd/cluster/health/own_condition.hpp>
#include <qdrantd/common/executor.hpp>
#include <qdrantd/common/timer.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

class HealthWatch final : public HealthService, public std::enable_shared_from_this<HealthWatch> {
  public:
    struct Parts {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        consensus::Consensus* consensus = nullptr;  // null in a process that stands alone
        consensus::Transport* transport = nullptr;  // the same
        PeerCalls* calls = nullptr;                 // null: others are not asked for conditions
        std::string version = {};
        /// Whether a copy may take writes alone; null: none may.
        std::function<StandInRules()> stand_ins = nullptr;
        /// See HealthFacts; null: never.
        std::function<std::optional<Duration>(const meta::State&)> mended_after = nullptr;
        std::function<std::vector<Finding>()> backup_findings = nullptr;
        OwnCondition::Parts own;
        Duration every = std::chrono::seconds(2);
        Duration answer_time = std::chrono::milliseconds(1500);  // of other peers
    };
    static std::shared_ptr<HealthWatch> make(Parts parts) {
        return std::make_shared<HealthWatch>(std::move(parts));
    }
    explicit HealthWatch(Parts parts);
    ~HealthWatch() override { stop(); }
    HealthWatch(const HealthWatch&) = delete;
    HealthWatch& operator=(const HealthWatch&) = delete;

    void serve_in(CallTable& table);
    void start() { look_soon(); }
    void stop();

    void ask(Reply<ClusterHealthPtr> reply) override;
    [[nodiscard]] ClusterHealthPtr last() const override;
    /// What is the matter with a collection, by the newest metadata and the last look at the peers.
    [[nodiscard]] std::vector<Finding> of_collection(const std::string& name) const;
    /// The corruption that `peer` reported for its replica of the shard at the last check, if any.
    [[nodiscard]] std::optional<CopyTrouble> corruption_of(PeerId peer, std::uint64_t uid,
                                                           ShardId shard) const;

  private:
    using Views = std::map<PeerId, PeerView>;

    /// Begins a look unless one is under way.
    void look_soon();
    void look();
    void ask_peer(PeerId peer, const std::string& uri, Deadline until, Reply<PeerView> reply);
    void end_look(const Views& views);
    [[nodiscard]] HealthFacts facts_of(Views views) const;
    [[nodiscard]] ClusterHealthPtr judge(const HealthFacts& facts);

    const Parts parts_;
    // On the pool alone.
    OwnCondition own_;
    FindingTimes times_;

    mutable std::mutex mutex_;  // guards what follows
    bool stopped_ = false;
    bool looking_ = false;
    std::vector<Reply<ClusterHealthPtr>> waiting_;
    ClusterHealthPtr last_;
    std::shared_ptr<const Views> views_;
    std::string told_;  // to other peers: this one's condition
    TimePoint led_{};   // when a leader was known last
    Timer::Ticket timer_{};

    ThreadPool pool_;
};

}  // namespace qdrantd::cluster
