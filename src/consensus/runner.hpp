// SPDX-License-Identifier: Apache-2.0
// Consensus in the real world: one thread, a bounded inbox and a clock around a Node. Inputs that
// wait share one sync. After a storage error the Node is made anew from the disk.
// Thread safety: all methods of Consensus. Ownership: as Consensus says.
// Errors: as Consensus says.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "consensus/node.hpp"

namespace qdrantd::consensus {

class Runner final : public Consensus {
  public:
    Runner(std::unique_ptr<DurableMeta> store, ConsensusOptions options, Transport& transport,
           MetaObserver& observer);
    ~Runner() override;

    /// Once, before start().
    Status make_node();

    [[nodiscard]] std::shared_ptr<const MetaSnapshot> published() const override {
        return published_.get();
    }
    void propose(meta::Change change, Deadline deadline, Reply<bool> reply) override;
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override;
    void start() override;
    void stop() override;
    void step_down(Deadline deadline, Reply<bool> reply) override;
    [[nodiscard]] ConsensusStatus status() const override { return status_at(published_.get()); }
    [[nodiscard]] ConsensusStatus hashed_status() const override;
    bool receive(raft::Message message) override;
    void report_unreachable(PeerId peer) override;
    void report_reachable(PeerId peer) override;
    void report_peer_down(PeerId peer) override;
    void admit(JoinRequest request, Deadline deadline, Reply<JoinResult> reply) override;
    void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) override;
    void announce(std::string uri, Deadline deadline, Reply<bool> reply) override;
    void request_snapshot() override;
    void wait_applied(std::uint64_t index, Deadline deadline, Reply<std::uint64_t> reply) override;

  private:
    /// Called on the lane with the node, or anywhere with none and the reason.
    using Task = UniqueFunction<void(Node*, const Error&)>;
    struct Inbox {
        std::deque<raft::Message> messages;
        std::size_t message_bytes = 0;
        std::deque<Task> tasks;
        bool closed = false;
    };

    template <typename T, typename Work>
    void post(Reply<T> reply, Work work);
    bool post_task(Task& task);
    void run();
    /// False when it is time to end.
    bool wait_for_input(Inbox& taken);
    void work(Inbox& taken);
    void run_ticks(TimePoint now);
    void check_join_progress(TimePoint now, bool heard);
    void restart(TimePoint now);
    void publish_recovered_state();
    void fail(const Error& error);
    void stop_with_state(ConsensusStatus::ThreadState lane, const Error& why,
                  TimePoint retry_at = TimePoint::max());
    void publish_status();
    [[nodiscard]] ConsensusStatus status_at(const std::shared_ptr<const MetaSnapshot>& now) const;
    [[nodiscard]] TimePoint next_wake() const;

    const ConsensusOptions options_;
    Transport& transport_;
    MetaObserver& observer_;
    MetaSnapshotCell published_;

    // Of the lane.
    const std::unique_ptr<DurableMeta> store_;
    std::unique_ptr<Node> node_;
    Error rejection_;  // why there is no node
    TimePoint next_tick_{};
    TimePoint retry_at_ = TimePoint::max();
    TimePoint healthy_since_{};
    TimePoint warn_no_contact_at_ = TimePoint::max();
    std::uint32_t attempt_ = 0;

    std::mutex inbox_mutex_;
    std::condition_variable inbox_changed_;
    Inbox inbox_;

    mutable std::mutex status_mutex_;  // never held together with inbox_mutex_
    ConsensusStatus status_;
    TimePoint status_retry_at_ = TimePoint::max();
    std::uint32_t status_attempt_ = 0;
    mutable std::shared_ptr<const MetaSnapshot> hashed_;
    mutable std::uint64_t hash_ = 0;

    std::mutex thread_mutex_;
    std::thread thread_;
};

}  // namespace qdrantd::consensus
