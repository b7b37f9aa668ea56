// SPDX-License-Identifier: Apache-2.0
// Copies of one shard in one process: real stores, joined by a network in memory that loses,
// doubles and reorders by a seed, and by a consensus that is one set under a lock. For tests only.
#pragma once

#include <array>
#include <filesystem>
#include <shared_mutex>

#include <unistd.h>

#include <qdrantd/replication/failover.hpp>
#include <qdrantd/shard/write_failure.hpp>
#include <qdrantd/storage/testing/fault_injection_disk.hpp>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {

/// On a disk in memory where there is one: every write is synced.
inline std::string fast_test_directory(const std::string& name) {
    std::error_code error;
    const auto space = std::filesystem::space("/dev/shm", error);
    const bool roomy = !error && space.available > (1UL << 28);
    return fmt::format("{}/qdrantd_{}_{}", roomy ? "/dev/shm" : ::testing::TempDir(), name,
                       ::getpid());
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
        std::atomic<std::uint64_t> ahead{0};  // of the others' clock
        std::atomic<int> transfers{0};
    };
    struct Peer {
        std::unique_ptr<ShardTestEnv> home = std::make_unique<ShardTestEnv>();
        Port port;
        std::string directory;
        std::unique_ptr<Shard> shard;
        std::string boot_id = "boot";
        std::function<void(ShardOptions&)> change;
        bool up = false;   // guarded by links_
        bool cut = false;  // from the others; guarded by links_
    };

    ReplicaGroup(std::size_t count, std::size_t members) : random_(seed_) {
        set_.primary = PeerId(1);
        for (std::size_t i = 1; i <= count; ++i) {
            auto& one = peers_.at(i - 1);
            one.port.replicas = this;
            one.directory = fast_test_directory(fmt::format("replicated_{}", i));
            replication::ReplicaRecord copy;
            copy.peer = PeerId(i);
            copy.in_sync = i <= members;
            copy.state = i <= members ? replication::ReplicaState::kActive
                                      : replication::ReplicaState::kCatchingUp;
            set_.replicas.push_back(copy);
            std::filesystem::remove_all(one.directory);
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

    /// A process starts; the first of all is the one that the set was made for.
    void start(std::size_t i) {
        auto& one = peer(i);
        auto options = one.home->options(one.directory);
        ReplicationOptions replication;
        replication.self = PeerId(i);
        replication.start = replication::ProcessStart(random() | 1);
        replication.port = &one.port;
        replication.boot_id = one.boot_id;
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
        if (one.change) one.change(options);
        auto opened = Shard::open(std::move(options));
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        one.shard = std::move(opened).value();
        {
            const std::unique_lock lock(links_);
            one.up = true;
        }
        // What was committed since.
        one.shard->set_replicas(set());
    }
    /// The process ends. Unclean: without a checkpoint or anything else that is done at the end.
    void stop(std::size_t i, bool unclean) {
        auto& one = peer(i);
        {
            const std::unique_lock lock(links_);
            one.up = false;
        }
        if (one.shard && unclean) one.shard->abandon();
        one.shard.reset();
    }
    void cut(std::size_t i, bool cut) {
        const std::unique_lock lock(links_);
        peer(i).cut = cut;
    }
    void set_unreliable(double loss, double late) {
        const std::lock_guard lock(chance_);
        loss_ = loss;
        late_ = late;
    }

    std::atomic<bool> commits{true};  // consensus has a majority
    /// The peers' common time: goes on with each look at it.
    std::atomic<bool> timed{true};
    std::atomic<std::uint64_t> clock{1'700'000'000'000'000};
    /// Commits a change; false: void.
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
            if (const auto* copy = set_.find(PeerId(i))) change.incarnation = copy->incarnation;
        }
        change.peer = PeerId(i);
        change.state = state;
        return this->change(change);
    }
    /// What the consensus leader does from time to time.
    void control() {
        replication::PeerViews views;
        {
            const std::shared_lock lock(links_);
            for (std::size_t i = 1; i <= set_.replicas.size(); ++i) {
                auto& one = peer(i);
                const auto report = one.up && !one.cut ? one.shard->report() : std::nullopt;
                if (report) {
                    views[PeerId(i)] = {*report, 0, false, true};
                } else {
                    views[PeerId(i)] = {{}, 60'000, false, false};
                }
            }
        }
        if (const auto next = replication::plan_failover(set(), views, {})) change(*next);
    }
    /// Waits for it, while the controller works.
    bool reach(const std::function<bool()>& condition) {
        return wait_until([&] {
            control();
            return condition();
        });
    }

    /// As a coordinator does: asks the primary, again with the same id, until it is done.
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
        auto told = std::make_shared<std::promise<Result<model::UpdateResult>>>();
        auto answer = told->get_future();
        WriteOptions options{wait, Deadline::after(std::chrono::seconds(20)), id};
        shard(i).update(std::move(operation), options, [told](Result<model::UpdateResult> result) {
            told->set_value(std::move(result));
        });
        return answer;
    }
    Result<model::UpdateResult> try_write(std::size_t i, const model::UpdateOperation& operation,
                                          OperationId id) {
        if (!peer(i).shard) return WriteFailure{}.to_error();
        return send_to(i, operation, id).get();
    }

    [[nodiscard]] bool settled(std::size_t i) {
        std::promise<bool> told;
        shard(i).wait_until_applied(Deadline::never(),
                        [&](Result<bool> result) { told.set_value(result.ok() && *result); });
        return told.get_future().get();
    }
    [[nodiscard]] OpSeq applied(std::size_t i) { return shard(i).info().applied; }
    [[nodiscard]] std::size_t count(std::size_t i) {
        return shard(i).count({}, Deadline::never()).value();
    }
    [[nodiscard]] Result<StateDigest> digest(std::size_t i) {
        std::promise<Result<StateDigest>> told;
        shard(i).digest([&](Result<StateDigest> result) { told.set_value(std::move(result)); });
        return told.get_future().get();
    }
    /// All these become members, have applied the same and hold the same.
    void expect_equal(const std::vector<std::size_t>& which) {
        EXPECT_TRUE(reach([&] {
            for (const auto i : which) {
                // As the recovery of dead copies does; nothing where it is fed already.
                set_state(i, replication::ReplicaState::kCatchingUp);
                const auto report = shard(i).report();
                if (!report || !set().in_sync(PeerId(i)) || applied(i) != applied(which.front()) ||
                    report->appended.seq != applied(i))
                    return false;
            }
            return true;
        }));
        const auto first = digest(which.front());
        ASSERT_TRUE(first.ok()) << describe(first.error());
        for (const auto i : which) {
            const auto other = digest(i);
            ASSERT_TRUE(other.ok()) << describe(other.error());
            EXPECT_EQ(first->sum, other->sum) << i;
            EXPECT_EQ(first->points, other->points) << i;
        }
    }

  private:
    std::uint64_t random() {
        const std::lock_guard lock(chance_);
        return random_.next();
    }
    /// REQUIRES: the consensus is held.
    void broadcast_set() {
        const std::shared_lock lock(links_);
        for (auto& one : peers_) {
            if (one.up) one.shard->set_replicas(set_);
        }
    }
    void deliver(replication::Message message) {
        std::vector<replication::Message> now;
        {
            const std::lock_guard lock(chance_);
            if (random_.chance(loss_)) return;
            if (random_.chance(late_) && delayed_.size() < 8) {
                delayed_.push_back(std::move(message));
                return;
            }
            if (random_.chance(loss_)) now.push_back(message);
            now.push_back(std::move(message));
            // Behind what was sent after it.
            std::move(delayed_.begin(), delayed_.end(), std::back_inserter(now));
            delayed_.clear();
        }
        const std::shared_lock lock(links_);
        for (auto& one : now) {
            auto& from = peer(one.from.value);
            auto& to = peer(one.to.value);
            if (to.up && !to.cut && !from.cut) to.shard->receive(std::move(one));
        }
    }

    const std::uint64_t seed_ = test_seed();
    std::mutex chance_;
    Random random_;
    double loss_ = 0;
    double late_ = 0;
    std::vector<replication::Message> delayed_;
    std::mutex consensus_;  // before links_
    replication::ReplicaSet set_;
    std::shared_mutex links_;
    std::array<Peer, 3> peers_;
    std::uint64_t operations_ = 0;
};

}  // namespace qdrantd::shard
