// SPDX-License-Identifier: Apache-2.0
// The implementation of Consensus: a Node with a thread, a bounded inbox and a clock. Queued inputs
// share one sync. After a storage error, the Node is recreated from the disk. See Consensus for
// thread safety, ownership and errors.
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

    /// Call this once, before start().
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
    /// Runs on the consensus thread with the node, or on any thread with null and the reason.
    using Task = UniqueFunction<void(Node*, const Error&)>;
    struct Inbox {
        std::deque<raft::Message> messages;
        std::size_t message_bytes = 0;
        std::deque<Task> tasks;
        bool closed = false;
    };

    /// Calls `method(args..., reply)` of the node on the consensus thread.
    template <typename T, typename Method, typename... Args>
    void post(Reply<T> reply, Method method, Args... args);
    /// Like post(), for a call that is dropped if the inbox is full: heartbeats and timeouts have
    /// the same effect later.
    template <typename Method, typename... Args>
    void post_hint(Method method, Args... args);
    bool post_task(Task& task);
    void run();
    /// Returns false when the thread should exit.
    bool wait_for_input(Inbox& input);
    void work(Inbox& input);
    void run_ticks(TimePoint now);
    void check_join_progress(TimePoint now, bool contacted);
    void restart(TimePoint now);
    void publish_recovered_state();
    void fail(const Error& error);
    void stop_with_state(ConsensusStatus::ThreadState state, const Error& reason,
                         TimePoint retry_at = TimePoint::max());
    void publish_status();
    [[nodiscard]] ConsensusStatus status_at(
        const std::shared_ptr<const MetaSnapshot>& snapshot) const;
    [[nodiscard]] TimePoint next_wake() const;

    const ConsensusOptions options_;
    Transport& transport_;
    MetaObserver& observer_;
    MetaSnapshotCell published_;

    // State of the consensus thread.
    const std::unique_ptr<DurableMeta> store_;
    std::unique_ptr<Node> node_;
    Error rejection_;  // The reason why node_ is null.
    TimePoint next_tick_{};
    TimePoint retry_at_ = TimePoint::max();
    TimePoint healthy_since_{};
    TimePoint warn_no_contact_at_ = TimePoint::max();
    std::uint32_t attempt_ = 0;

    std::mutex inbox_mutex_;
    std::condition_variable inbox_changed_;
    Inbox inbox_;

    mutable std::mutex status_mutex_;  // Never held together with inbox_mutex_.
    ConsensusStatus status_;
    TimePoint status_retry_at_ = TimePoint::max();
    std::uint32_t status_attempt_ = 0;
    mutable std::shared_ptr<const MetaSnapshot> hashed_;
    mutable std::uint64_t hash_ = 0;

    std::mutex thread_mutex_;
    std::thread thread_;
};

}  // namespace qdrantd::consensus
