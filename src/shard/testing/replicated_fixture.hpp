// SPDX-License-Identifier: Apache-2.0
// Runs the replicas of one shard in one process, on real stores. A seeded in-memory network loses,
// duplicates and reorders their messages, and consensus is one replica set behind a mutex.
#pragma once

#include <array>
#include <filesystem>
#include <shared_mutex>

#include <unistd.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/replication/failover.hpp>
#include <qdrantd/shard/write_failure.hpp>
#include <qdrantd/storage/testing/fault_injection_disk.hpp>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {

/// Prefers tmpfs, because the tests sync every write.
inline std::string fast_test_directory(const std::string& name) {
    std::error_code error;
    const auto space = std::filesystem::space("/dev/shm", error);
    const bool has_space = !error && space.available > (1UL << 28);
    return fmt::format("{}/qdrantd_{}_{}", has_space ? "/dev/shm" : ::testing::TempDir(), name,
                       ::getpid());
}

/// Calls `start` with a reply and waits for the result.
template <typename T, typename Start>
Result<T> sync_wait(Start start) {
    std::promise<Result<T>> promise;
    start([&](Result<T> result) { promise.set_value(std::move(result)); });
    return promise.get_future().get();
}

class ReplicaGroup {
  public:
    struct Peer;
    struct Port final : ReplicationPort {
        void send(replication::Message message) override { replicas->deliver(std::move(message)); }
        void propose(const replication::SetChange& change) override { replicas->change(change); }
        void transfer_needed(const replication::ResyncRequest& need) override {
            transfers.fetch_add(need.peer.value > 0 ? 1 : 0);
        }
        bool lease_valid() override { return leased.load(); }
        replication::WriteTime now() override {
            if (!replicas->timed) return {};
            return replication::WriteTime(replicas->clock.fetch_add(1000) + ahead.load());
        }
        ReplicaGroup* replicas = nullptr;
        std::atomic<bool> leased{true};
        std::atomic<std::uint64_t> ahead{0};  // this peer's clock skew
        std::atomic<int> transfers{0};
    };
    struct Peer {
        std::unique_ptr<ShardTestEnv> env = std::make_unique<ShardTestEnv>();
        Port port;
        std::string directory;
        std::unique_ptr<Shard> shard;
        std::string boot_id = "boot";
        std::function<void(ShardOptions&)> change;
        bool up = false;           // guarded by links_
        bool partitioned = false;  // guarded by links_
    };

    ReplicaGroup(std::size_t count, std::size_t members) : random_(seed_) {
        set_.primary = PeerId(1);
        for (std::size_t i = 1; i <= count; ++i) {
            auto& node = peers_.at(i - 1);
            node.port.replicas = this;
            node.directory = fast_test_directory(fmt::format("replicated_{}", i));
            replication::ReplicaRecord record;
            record.peer = PeerId(i);
            record.in_sync = i <= members;
            record.state = i <= members ? replication::ReplicaState::kActive
                                        : replication::ReplicaState::kCatchingUp;
            set_.replicas.push_back(record);
            std::filesystem::remove_all(node.directory);
        }
        ::testing::Test::RecordProperty("seed", std::to_string(seed_));
    }
    ~ReplicaGroup() {
        for (std::size_t i = 1; i <= set_.replicas.size(); ++i) {
            stop(i, true);
            std::filesystem::remove_all(peer(i).directory);
        }
        if (::testing::Test::HasFailure()) printf("%s\n", replay_command(seed_).c_str());
    }

    [[nodiscard]] Peer& peer(std::size_t i) { return peers_.at(i - 1); }
    [[nodiscard]] Shard& shard(std::size_t i) { return *peer(i).shard; }
    [[nodiscard]] replication::ReplicaSet set() {
        const std::lock_guard lock(consensus_);
        return set_;
    }

    /// Starts a peer. The first start of the initial primary is the one that the set names.
    void start(std::size_t i) {
        auto& node = peer(i);
        auto options = node.env->options(node.directory);
        ReplicationOptions replication;
        replication.self = PeerId(i);
        replication.start = replication::ProcessStart(random() | 1);
        replication.port = &node.port;
        replication.boot_id = node.boot_id;
        replication.limits.tick_ms = 5;
        replication.limits.read_ticks = 400;
        replication.limits.no_quorum_ticks = 20;
        {
            const std::lock_guard lock(consensus_);
            if (set_.epoch == Epoch(1) && set_.primary == PeerId(i) &&
                set_.primary_start == replication::ProcessStart(0))
                set_.primary_start = replication.start;
            replication.set = set_;
        }
        options.replication = std::move(replication);
        if (node.change) node.change(options);
        auto opened = Shard::open(std::move(options));
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        node.shard = std::move(opened).value();
        {
            const std::unique_lock lock(links_);
            node.up = true;
        }
        // Deliver the changes that were committed while the shard was opening.
        node.shard->set_replicas(set());
    }
    /// Stops a peer. An unclean stop skips the checkpoint and the clean shutdown record.
    void stop(std::size_t i, bool unclean) {
        auto& node = peer(i);
        {
            const std::unique_lock lock(links_);
            node.up = false;
        }
        if (node.shard && unclean) node.shard->abandon();
        node.shard.reset();
    }
    void set_partitioned(std::size_t i, bool partitioned) {
        const std::unique_lock lock(links_);
        peer(i).partitioned = partitioned;
    }
    void set_unreliable(double loss, double late) {
        const std::lock_guard lock(random_mutex_);
        loss_ = loss;
        late_ = late;
    }

    std::atomic<bool> commits{true};  // whether consensus has quorum
    /// Whether there is a cluster time, which advances with each read.
    std::atomic<bool> timed{true};
    std::atomic<std::uint64_t> clock{1'700'000'000'000'000};
    /// Commits a change. Returns false if it is rejected.
    bool change(const replication::SetChange& change) {
        const std::lock_guard lock(consensus_);
        if (!commits || !replication::apply(set_, change)) return false;
        broadcast_set();
        return true;
    }
    bool set_state(std::size_t i, replication::ReplicaState state) {
        replication::SetChange change;
        change.kind = replication::ChangeKind::kSetState;
        {
            const std::lock_guard lock(consensus_);
            change.epoch = set_.epoch;
            change.version = set_.version;
            if (const auto* record = set_.find(PeerId(i))) change.incarnation = record->incarnation;
        }
        change.peer = PeerId(i);
        change.state = state;
        return this->change(change);
    }
    /// Runs one round of the failover controller, as the consensus leader does.
    void control() {
        replication::PeerViews views;
        {
            const std::shared_lock lock(links_);
            for (std::size_t i = 1; i <= set_.replicas.size(); ++i) {
                auto& node = peer(i);
                const auto report =
                    node.up && !node.partitioned ? node.shard->report() : std::nullopt;
                if (report) {
                    views[PeerId(i)] = {*report, 0, false, true};
                } else {
                    views[PeerId(i)] = {{}, 60'000, false, false};
                }
            }
        }
        if (const auto next = replication::plan_failover(set(), views, {})) change(*next);
    }
    /// Waits for the condition while running the controller.
    bool drive_until(const std::function<bool()>& condition) {
        return wait_until([&] {
            control();
            return condition();
        });
    }

    /// Writes like a coordinator: retries on the current primary with the same id until it
    /// succeeds.
    Result<model::UpdateResult> write(const model::UpdateOperation& operation,
                                      OperationId id = {}) {
        if (id.origin == 0) id = {7, ++operations_};
        const auto deadline = Deadline::after(std::chrono::seconds(20));
        while (true) {
            auto result = try_write(set().primary.value, operation, id);
            if (result.ok() || !WriteFailure::of(result.error()) || deadline.passed())
                return result;
            control();
        }
    }
    std::future<Result<model::UpdateResult>> send_to(std::size_t i,
                                                     model::UpdateOperation operation,
                                                     OperationId id = {}, bool wait = true) {
        auto promise = std::make_shared<std::promise<Result<model::UpdateResult>>>();
        auto response = promise->get_future();
        WriteOptions options{wait, Deadline::after(std::chrono::seconds(20)), id};
        shard(i).update(std::move(operation), options,
                        [promise](Result<model::UpdateResult> result) {
                            promise->set_value(std::move(result));
                        });
        return response;
    }
    Result<model::UpdateResult> try_write(std::size_t i, const model::UpdateOperation& operation,
                                          OperationId id) {
        if (!peer(i).shard) return WriteFailure{}.to_error();
        return send_to(i, operation, id).get();
    }

    [[nodiscard]] bool can_serve_reads(std::size_t i) {
        std::promise<bool> promise;
        shard(i).wait_until_applied(Deadline::never(), [&](Result<bool> result) {
            promise.set_value(result.ok() && *result);
        });
        return promise.get_future().get();
    }
    [[nodiscard]] OpSeq applied(std::size_t i) { return shard(i).info().applied; }
    [[nodiscard]] std::size_t count(std::size_t i) {
        return shard(i).count({}, Deadline::never()).value();
    }
    [[nodiscard]] Result<StateDigest> digest(std::size_t i) {
        std::promise<Result<StateDigest>> promise;
        shard(i).digest([&](Result<StateDigest> result) { promise.set_value(std::move(result)); });
        return promise.get_future().get();
    }
    /// Expects these replicas to become in sync, with equal positions and content.
    void expect_equal(const std::vector<std::size_t>& indexes) {
        EXPECT_TRUE(drive_until([&] {
            for (const auto i : indexes) {
                // Revive dead replicas as recovery does. It has no effect on those already catching
                // up.
                set_state(i, replication::ReplicaState::kCatchingUp);
                const auto report = shard(i).report();
                if (!report || !set().in_sync(PeerId(i)) ||
                    applied(i) != applied(indexes.front()) || report->appended.seq != applied(i))
                    return false;
            }
            return true;
        }));
        const auto first = digest(indexes.front());
        ASSERT_TRUE(first.ok()) << describe(first.error());
        for (const auto i : indexes) {
            const auto other = digest(i);
            ASSERT_TRUE(other.ok()) << describe(other.error());
            EXPECT_EQ(first->sum, other->sum) << i;
            EXPECT_EQ(first->points, other->points) << i;
        }
    }

  private:
    std::uint64_t random() {
        const std::lock_guard lock(random_mutex_);
        return random_.next();
    }
    /// REQUIRES: `consensus_` is held.
    void broadcast_set() {
        const std::shared_lock lock(links_);
        for (auto& node : peers_) {
            if (node.up) node.shard->set_replicas(set_);
        }
    }
    void deliver(replication::Message message) {
        std::vector<replication::Message> due;
        {
            const std::lock_guard lock(random_mutex_);
            if (random_.chance(loss_)) return;
            if (random_.chance(late_) && delayed_.size() < 8) {
                delayed_.push_back(std::move(message));
                return;
            }
            if (random_.chance(loss_)) due.push_back(message);
            due.push_back(std::move(message));
            // Delayed messages arrive after one that was sent later.
            std::move(delayed_.begin(), delayed_.end(), std::back_inserter(due));
            delayed_.clear();
        }
        const std::shared_lock lock(links_);
        for (auto& queued : due) {
            auto& from = peer(queued.from.value);
            auto& to = peer(queued.to.value);
            if (to.up && !to.partitioned && !from.partitioned) to.shard->receive(std::move(queued));
        }
    }

    const std::uint64_t seed_ = test_seed();
    std::mutex random_mutex_;
    Random random_;
    double loss_ = 0;
    double late_ = 0;
    std::vector<replication::Message> delayed_;
    std::mutex consensus_;  // acquired before links_
    replication::ReplicaSet set_;
    std::shared_mutex links_;
    std::array<Peer, 3> peers_;
    std::uint64_t operations_ = 0;
};

}  // namespace qdrantd::shard
