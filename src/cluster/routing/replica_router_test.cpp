// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/replica_router.hpp>

#include <atomic>
#include <future>
#include <set>

#include <gtest/gtest.h>

#include <qdrantd/shard/write_failure.hpp>

#include "cluster/routing/routed_read.hpp"

namespace qdrantd::cluster {
namespace {

using shard::WriteFailure;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr PeerId kSelf{1};
constexpr PeerId kTwo{2};
constexpr PeerId kThree{3};

/// A copy that answers as told.
class FakeCopy final : public collection::ShardClient {
  public:
    void update(model::UpdateOperation, collection::WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        std::unique_lock lock(mutex);
        ids.push_back(options.id);
        if (unresponsive) {
            unanswered.push_back(std::move(reply));
            return;
        }
        lock.unlock();
        if (write_error) return reply(*write_error);
        reply(model::UpdateResult{5, model::UpdateStatus::kCompleted});
    }
    void query(model::QueryRequest, collection::ReadOptions,
               Reply<std::vector<model::ScoredPoint>> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not here"});
    }
    void retrieve(model::RetrieveRequest, collection::ReadOptions,
                  Reply<std::vector<model::Record>> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not here"});
    }
    void scroll(model::ScrollRequest, collection::ReadOptions,
                Reply<model::ScrollPage> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not here"});
    }
    void count(model::CountRequest, collection::ReadOptions options,
               Reply<std::uint64_t> reply) override {
        ++reads;
        if (unresponsive) {
            unread.push_back(std::move(reply));
        } else if (read_error) {
            reply(*read_error);
        } else if (options.stale_allowed) {
            ++stale_reads;
            reply(Result<std::uint64_t>(answer));
        } else if (!settled) {
            reply(Error{ErrorCode::kPreconditionFailed, "not settled"});
        } else {
            reply(Result<std::uint64_t>(answer));
        }
    }
    void facet(model::FacetRequest, collection::ReadOptions,
               Reply<std::vector<model::FacetHit>> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not here"});
    }
    void info(collection::ReadOptions options, Reply<shard::ShardInfo> reply) override {
        if (!settled && !options.stale_allowed)
            return reply(Error{ErrorCode::kPreconditionFailed, "not settled"});
        shard::ShardInfo info;
        info.points = answer;
        reply(std::move(info));
    }
    void sizes(collection::ReadOptions, Reply<model::StoredSizes> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not here"});
    }
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq> reply) override {
        if (read_error) return reply(*read_error);
        reply(OpSeq(answer));
    }

    [[nodiscard]] bool has_unapplied_entries() override { return waits; }

    std::mutex mutex;
    std::vector<OperationId> ids;
    std::vector<Reply<model::UpdateResult>> unanswered;
    std::vector<Reply<std::uint64_t>> unread;
    std::optional<Error> write_error;
    std::optional<Error> read_error;
    std::uint64_t answer = 0;
    std::atomic<int> reads = 0;
    std::atomic<int> stale_reads = 0;
    bool unresponsive = false;
    std::atomic<bool> settled = true;
    std::atomic<bool> waits = false;
};

class ReplicaRouterTest : public ::testing::Test {
  protected:
    ReplicaRouterTest() : pool_({.name = "retry"}) {
        for (const auto peer : {kSelf, kTwo, kThree}) {
            copies_[peer] = std::make_shared<FakeCopy>();
            copies_[peer]->answer = peer.value;
        }
        place({kSelf, kTwo, kThree}, kTwo);
    }
    ~ReplicaRouterTest() override { pool_.stop(); }

    void place(const std::vector<PeerId>& members, PeerId primary, std::uint64_t epoch = 1) {
        auto set = std::make_shared<replication::ReplicaSet>();
        set->primary = primary;
        set->epoch = Epoch(epoch);
        for (const auto peer : members) {
            replication::ReplicaRecord copy;
            copy.peer = peer;
            copy.in_sync = true;
            copy.state = replication::ReplicaState::kActive;
            set->replicas.push_back(copy);
        }
        *set_.lock() = std::move(set);
    }
    ReplicaRouter make() {
        ReplicaRouter::Dependencies deps;
        deps.self = self_;
        deps.shard = ShardId(3);
        deps.set = [this] {
            ++uses_;
            return *set_.read();
        };
        deps.replica_on = [this](PeerId peer) -> std::shared_ptr<collection::ShardClient> {
            if (gone_.contains(peer)) return nullptr;
            return copies_.at(peer);
        };
        deps.connection_refused = [this](PeerId peer) {
            return refusing_.contains(peer) || (gone_.contains(peer) && gone_.size() == 2);
        };
        deps.unresponsive = [this](PeerId peer) { return mute_.read()->contains(peer); };
        deps.next_id = [this] { return OperationId{9, ++last_id_}; };
        deps.majority = [this] {
            ++uses_;
            return majority_.load();
        };
        deps.cut_off = [this] { return cut_off_.load(); };
        deps.on_commit_stalled = [this] { ++unconfirmed_; };
        deps.why_no_degraded_primary = [this] { return *why_no_stand_in_.read(); };
        deps.has_uncommitted_tail = [this] { return lacks_.load(); };
        deps.is_corrupt = [this](PeerId peer) { return peer == corrupt_; };
        deps.corruption_report_interval = milliseconds(20);
        deps.open = open_;
        deps.retries = &pool_;
        deps.write_check_interval = milliseconds(20);
        deps.read_hedge_delay = milliseconds(30);
        deps.read_retry_timeout = read_rounds_;
        deps.read_backoff_max = milliseconds(20);
        deps.no_quorum_timeout = milliseconds(50);
        deps.disk_full_failover_timeout = deps.lagging_replica_timeout = milliseconds(100);
        return ReplicaRouter(std::move(deps));
    }
    std::future<Result<model::UpdateResult>> write(ReplicaRouter& router,
                                                   Duration time = seconds(30)) {
        auto promise = std::make_shared<std::promise<Result<model::UpdateResult>>>();
        router.update(model::DeletePoints{}, {true, Deadline::after(time), {}},
                      [promise](Result<model::UpdateResult> result) {
                          promise->set_value(std::move(result));
                      });
        return promise->get_future();
    }
    static std::future<Result<std::uint64_t>> counting(ReplicaRouter& router,
                                                       const collection::ReadOptions& options) {
        auto promise = std::make_shared<std::promise<Result<std::uint64_t>>>();
        router.count({}, options, [promise](Result<std::uint64_t> result) {
            promise->set_value(std::move(result));
        });
        return promise->get_future();
    }
    static std::future<Result<std::uint64_t>> counting(ReplicaRouter& router,
                                                       bool stale_allowed = true,
                                                       Duration time = seconds(30)) {
        collection::ReadOptions options;
        options.deadline = Deadline::after(time);
        options.stale_allowed = stale_allowed;
        return counting(router, options);
    }
    static Result<std::uint64_t> count(ReplicaRouter& router,
                                       const collection::ReadOptions& options) {
        return counting(router, options).get();
    }
    Result<std::uint64_t> count(ReplicaRouter& router, bool stale_allowed = true) {
        return counting(router, stale_allowed).get();
    }
    void unsettle() {
        for (auto& [peer, one] : copies_)
            one->settled = false;
    }
    int stale_reads() {
        int sum = 0;
        for (auto& [peer, one] : copies_)
            sum += one->stale_reads;
        return sum;
    }
    /// Every copy was asked more than once, so that another round has begun.
    void wait_for_second_round(PeerId peer) {
        const auto deadline = Deadline::after(seconds(20));
        while (copy(peer).reads < 3 && !deadline.passed())
            std::this_thread::yield();
        ASSERT_GE(copy(peer).reads, 3);
    }
    void wait_until_unconfirmed() {
        const auto deadline = Deadline::after(seconds(20));
        while (unconfirmed_ == 0 && !deadline.passed())
            std::this_thread::yield();
        ASSERT_GT(unconfirmed_, 0);
    }
    FakeCopy& copy(PeerId peer) { return *copies_.at(peer); }
    std::size_t asked(PeerId peer) {
        const std::lock_guard lock(copy(peer).mutex);
        return copy(peer).ids.size();
    }
    void wait_until_asked(PeerId peer, std::size_t times) {
        const auto deadline = Deadline::after(seconds(20));
        while (asked(peer) < times && !deadline.passed())
            std::this_thread::yield();
        ASSERT_GE(asked(peer), times);
    }

    ThreadPool pool_;
    std::map<PeerId, std::shared_ptr<FakeCopy>> copies_;
    Guarded<std::shared_ptr<const replication::ReplicaSet>> set_;
    std::set<PeerId> gone_;
    std::set<PeerId> refusing_;
    Guarded<std::set<PeerId>> mute_;
    PeerId self_ = kSelf;
    std::atomic<std::uint64_t> last_id_ = 0;
    std::atomic<bool> majority_ = true;
    std::atomic<bool> cut_off_ = false;
    std::atomic<bool> lacks_ = false;
    std::atomic<int> unconfirmed_ = 0;
    Guarded<std::optional<std::string>> why_no_stand_in_{std::string()};
    Duration read_rounds_ = seconds(30);
    std::atomic<int> uses_ = 0;  // of what goes with the process
    const std::shared_ptr<InFlightRequests> open_ = std::make_shared<InFlightRequests>();
    PeerId corrupt_;
};

TEST_F(ReplicaRouterTest, AWriteFailsEarlyWhenEveryInSyncReplicaIsCorrupt) {
    place({kTwo}, kTwo);
    corrupt_ = kTwo;
    copies_[kTwo]->write_error = Error{ErrorCode::kUnavailable, "the shard is not open"};
    auto router = make();
    const auto result = write(router).get();
    ASSERT_FALSE(result.ok());
    EXPECT_NE(result.error().message.find("replica of shard 3 is corrupt"), std::string::npos)
        << result.error().message;
}

TEST_F(ReplicaRouterTest, WritesGoToThePrimaryOnce) {
    auto router = make();
    EXPECT_TRUE(write(router).get().ok());
    EXPECT_EQ(asked(kTwo), 1U);
    EXPECT_EQ(asked(kSelf) + asked(kThree), 0U);
    EXPECT_EQ(copy(kTwo).ids[0], (OperationId{9, 1}));
}

TEST_F(ReplicaRouterTest, ARefusedWriteGoesToTheNextPrimaryUnderTheSameId) {
    copy(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kUnknown, kThree, "deposed"}.to_error();
    auto router = make();
    auto written = write(router);
    wait_until_asked(kTwo, 2);
    place({kSelf, kThree}, kThree, 2);
    ASSERT_TRUE(written.get().ok());
    EXPECT_EQ(asked(kThree), 1U);
    for (const auto& id : copy(kTwo).ids)
        EXPECT_EQ(id, copy(kThree).ids[0]);
}

TEST_F(ReplicaRouterTest, ASilentPrimaryIsNotWaitedForOnceAnotherReigns) {
    copy(kTwo).unresponsive = true;
    auto router = make();
    auto written = write(router);
    wait_until_asked(kTwo, 1);
    place({kSelf, kThree}, kThree, 2);
    ASSERT_TRUE(written.get().ok());
    EXPECT_EQ(copy(kTwo).ids[0], copy(kThree).ids[0]);
    // Its late answer changes nothing.
    copy(kTwo).unanswered[0](Error{ErrorCode::kInternal, "late"});
}

TEST_F(ReplicaRouterTest, AnErrorOfTheRequestIsFinal) {
    copy(kTwo).write_error = Error{ErrorCode::kBadInput, "wrong size"};
    auto router = make();
    EXPECT_EQ(write(router).get().error().code, ErrorCode::kBadInput);
    EXPECT_EQ(asked(kTwo), 1U);
}

TEST_F(ReplicaRouterTest, AFullQueueOfThePrimaryIsToldAtOnce) {
    copy(kTwo).write_error = Error{ErrorCode::kUnavailable, "the update queue is full", 1};
    auto router = make();
    EXPECT_EQ(write(router).get().error(), *copy(kTwo).write_error);
    EXPECT_EQ(asked(kTwo), 1U) << "another try would only add to it";
}

TEST_F(ReplicaRouterTest, WhatOtherCopiesHoldUpIsNotTriedForEver) {
    copy(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kBackpressure, kTwo, "too many wait"}.to_error();
    auto router = make();
    const auto written = write(router).get();
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error(), (Error{ErrorCode::kUnavailable, "shard 3: too many wait", 1}));
    EXPECT_GT(asked(kTwo), 1U);
}

TEST_F(ReplicaRouterTest, AWriteWithoutRoomWaitsForACopyThatHasIt) {
    copy(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kCannotLog, kTwo, "No space left on device"}.to_error();
    auto router = make();
    EXPECT_EQ(write(router).get().error(), (Error{ErrorCode::kIo, "No space left on device"}));
    auto written = write(router);
    place({kSelf, kTwo, kThree}, kThree, 2);
    EXPECT_TRUE(written.get().ok());
}

TEST_F(ReplicaRouterTest, OverAQuotaOnlyTheFirstWritesWaitForAnotherCopy) {
    copy(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kOverQuota, kTwo, "Disk usage is at 91%"}.to_error();
    auto router = make();
    const Error refused{ErrorCode::kInsufficientStorage, "Disk usage is at 91%"};
    EXPECT_EQ(write(router).get().error(), refused);
    const auto before = asked(kTwo);
    EXPECT_GT(before, 1U);
    EXPECT_EQ(write(router).get().error(), refused);
    EXPECT_EQ(asked(kTwo), before + 1);
    place({kSelf, kTwo, kThree}, kThree, 2);
    EXPECT_TRUE(write(router).get().ok());
}

TEST_F(ReplicaRouterTest, WithoutAMajorityAWriteFailsBeforeItsDeadline) {
    majority_ = false;
    gone_ = {kTwo};
    auto router = make();
    const auto written = write(router).get();
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error().code, ErrorCode::kUnavailable);
    EXPECT_NE(written.error().message.find("no majority"), std::string::npos);
}

TEST_F(ReplicaRouterTest, WhereAllCopiesAreGoneAWriteFailsSoon) {
    place({kTwo, kThree}, kTwo);
    gone_ = {kTwo, kThree};
    auto router = make();
    const auto written = write(router).get();
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error().code, ErrorCode::kUnavailable);
}

TEST_F(ReplicaRouterTest, WhereAllCopiesAreSilentNobodyIsWaitedFor) {
    place({kTwo, kThree}, kTwo);
    copy(kTwo).unresponsive = true;
    copy(kThree).unresponsive = true;
    auto router = make();
    auto written = write(router);
    auto counted = counting(router);
    wait_until_asked(kTwo, 1);
    *mute_.lock() = {kTwo};
    EXPECT_TRUE(router.usable().ok()) << "the other one may take over";
    *mute_.lock() = {kTwo, kThree};
    const std::string away = "shard 3 is on peer 2, 3, which does not answer";
    EXPECT_EQ(router.usable().error(), (Error{ErrorCode::kUnavailable, away}));
    EXPECT_EQ(counted.get().error(),
              (Error{ErrorCode::kInternal,
                     "2 of 2 read operations failed:\n  peer 2: it gives no sign of life\n"
                     "  peer 3: it gives no sign of life"}));
    EXPECT_EQ(written.get().error(),
              (Error{ErrorCode::kUnavailable, away + "; the write may have been carried out"}));
    const auto times = asked(kTwo);
    EXPECT_EQ(write(router).get().error(), (Error{ErrorCode::kUnavailable, away}));
    EXPECT_EQ(asked(kTwo), times) << "it would find the write when it goes on";
}

TEST_F(ReplicaRouterTest, AShardWhoseMembersAreGoneIsNotUsable) {
    auto router = make();
    refusing_ = {kTwo};
    EXPECT_TRUE(router.usable().ok());
    place({kTwo, kThree}, kTwo);
    EXPECT_TRUE(router.usable().ok());
    refusing_ = {kTwo, kThree};
    const auto refused = router.usable();
    EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(refused.error().message, "shard 3 is on peer 2, 3, which does not run");
}

TEST_F(ReplicaRouterTest, AShardWithoutCopiesHasNoActiveReplica) {
    place({}, replication::kNoPeer);
    auto router = make();
    EXPECT_EQ(router.usable().error().code, ErrorCode::kInternal);
    const auto written = write(router).get();
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error().code, ErrorCode::kInternal);
    EXPECT_EQ(written.error().message,
              "The replica set for shard 3 on peer 1 has no active replica");
    const auto read = count(router);
    ASSERT_FALSE(read.ok());
    EXPECT_EQ(read.error().code, ErrorCode::kInternal);
    EXPECT_EQ(read.error().message,
              "The replica set for shard 3 on peer 1 does not have enough active replicas");
}

TEST_F(ReplicaRouterTest, WithoutAPrimaryAWriteFailsAtItsDeadline) {
    gone_ = {kTwo};
    auto router = make();
    const auto written = write(router, milliseconds(100)).get();
    ASSERT_FALSE(written.ok());
    EXPECT_NE(written.error().message.find("no active replica"), std::string::npos);
}

TEST_F(ReplicaRouterTest, ReadsAreLocalWhereTheCopyHereIsSettled) {
    auto router = make();
    EXPECT_EQ(count(router).value(), 1U);
    EXPECT_EQ(copy(kTwo).reads + copy(kThree).reads, 0);
    copy(kSelf).settled = false;
    EXPECT_EQ(count(router).value(), 2U) << "then the primary's";
    copy(kTwo).settled = false;
    EXPECT_EQ(count(router).value(), 3U);
}

TEST_F(ReplicaRouterTest, ACopyWhoseIndexCatchesUpIsAskedAfterTheOthers) {
    auto set = **set_.read();
    set.find(kSelf)->state = replication::ReplicaState::kCatchingUp;
    *set_.lock() = std::make_shared<replication::ReplicaSet>(set);
    auto router = make();
    EXPECT_EQ(count(router).value(), 2U);
    copy(kTwo).settled = copy(kThree).settled = false;
    EXPECT_EQ(count(router).value(), 1U) << "it has everything";
}

TEST_F(ReplicaRouterTest, AFewReadsGoToThePrimaryWhereTheCopyHereWouldWait) {
    copy(kSelf).waits = true;
    copy(kTwo).unresponsive = true;
    auto router = make();
    collection::ReadOptions options;
    options.deadline = Deadline::after(seconds(30));
    options.fan_out_delay = seconds(20);
    std::vector<std::future<Result<std::uint64_t>>> redirected_reads;
    for (std::uint32_t i = 0; i < kRedirectedReadsMax; ++i)
        redirected_reads.push_back(counting(router, options));
    EXPECT_EQ(copy(kSelf).reads, 0);
    EXPECT_EQ(*count(router, options), kSelf.value) << "the work is spread";
    for (auto& reply : std::exchange(copy(kTwo).unread, {}))
        reply(Result<std::uint64_t>(kTwo.value));
    for (auto& one : redirected_reads)
        EXPECT_EQ(*one.get(), kTwo.value);
    copy(kTwo).unresponsive = false;
    EXPECT_EQ(*count(router, options), kTwo.value);
    copy(kTwo).settled = false;
    EXPECT_EQ(*count(router, options), kSelf.value) << "it may be the first after all";
}

TEST_F(ReplicaRouterTest, NoReadIsPassedOnToAPrimaryThatRefuses) {
    place({kSelf, kTwo}, kTwo);
    copy(kSelf).waits = true;
    refusing_.insert(kTwo);
    auto router = make();
    EXPECT_EQ(*count(router), kSelf.value);
    refusing_.clear();
    EXPECT_EQ(*count(router), kTwo.value);
}

TEST_F(ReplicaRouterTest, DuringATakeoverAReadWaitsAndIsNeverStale) {
    unsettle();
    auto router = make();
    auto counted = counting(router);
    wait_for_second_round(kThree);
    copy(kThree).settled = true;
    EXPECT_EQ(counted.get().value(), 3U);
    EXPECT_EQ(stale_reads(), 0);
}

TEST_F(ReplicaRouterTest, DuringATakeoverASilentPrimaryIsNotTheLastWord) {
    place({kTwo, kThree}, kTwo);
    copy(kTwo).unresponsive = true;
    unsettle();
    auto router = make();
    auto counted = counting(router);
    wait_for_second_round(kThree);
    EXPECT_EQ(copy(kTwo).reads, 1) << "its answer may still come";
    place({kThree}, kThree, 2);
    copy(kThree).settled = true;
    EXPECT_EQ(counted.get().value(), 3U);
    EXPECT_EQ(stale_reads(), 0);
    copy(kTwo).unread[0](Result<std::uint64_t>(2));
}

TEST_F(ReplicaRouterTest, AReadFollowsTheSetToANewMember) {
    place({kTwo}, kTwo);
    unsettle();
    copy(kThree).settled = true;
    auto router = make();
    auto counted = counting(router);
    wait_for_second_round(kTwo);
    place({kTwo, kThree}, kTwo, 2);
    EXPECT_EQ(counted.get().value(), 3U);
}

TEST_F(ReplicaRouterTest, AReadFollowsAShardThatLeftItsOnlyPeer) {
    copy(kTwo).read_error =
        make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer, "moved");
    place({kTwo}, kTwo);
    auto router = make();
    auto counted = counting(router);
    wait_for_second_round(kTwo);
    place({kThree}, kThree, 2);
    const auto found = counted.get();
    ASSERT_TRUE(found.ok()) << found.error().message;
    EXPECT_EQ(*found, 3U);
    // Where it does not show up anywhere there is an end.
    place({kTwo}, kTwo, 3);
    EXPECT_EQ(count(router).error().code, ErrorCode::kInternal);
}

TEST_F(ReplicaRouterTest, WithoutAMajorityAWriteGoesToTheCopyThatTakesItAlone) {
    majority_ = false;
    gone_ = {kTwo};
    *why_no_stand_in_.lock() = std::nullopt;
    auto router = make();
    auto written = write(router);
    wait_until_unconfirmed();
    place({kSelf}, kSelf, 1UL << 40U);
    ASSERT_TRUE(written.get().ok());
    EXPECT_EQ(asked(kSelf), 1U);
}

TEST_F(ReplicaRouterTest, WhereNobodyMayTakeAWriteAloneItsErrorSaysWhy) {
    majority_ = false;
    cut_off_ = true;
    gone_ = {kTwo};
    *why_no_stand_in_.lock() = "2 of 3 peers cannot be reached";
    auto router = make();
    EXPECT_EQ(write(router).get().error(), (Error{ErrorCode::kUnavailable,
                                                  "shard 3: no majority of the cluster's peers is "
                                                  "there, and 2 of 3 peers cannot be reached"}));
}

TEST_F(ReplicaRouterTest, ACutOffCopyThatLacksWritesDoesNotAnswer) {
    place({kSelf}, kTwo);
    unsettle();
    cut_off_ = true;
    lacks_ = true;
    auto router = make();
    const auto counted = count(router);
    ASSERT_FALSE(counted.ok());
    EXPECT_NE(counted.error().message.find("no majority confirms"), std::string::npos)
        << counted.error().message;
    EXPECT_EQ(stale_reads(), 0);
    lacks_ = false;
    EXPECT_EQ(count(router).value(), 1U);
}

TEST_F(ReplicaRouterTest, WhereThisPeerIsCutOffTheLastResortIsWhatIsHere) {
    unsettle();
    cut_off_ = true;
    auto router = make();
    EXPECT_EQ(count(router).value(), 1U);
    EXPECT_EQ(stale_reads(), 1);
    const auto refused = count(router, false);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(stale_reads(), 1);
}

TEST_F(ReplicaRouterTest, AReadThatWaitsIsAnsweredWhenThisPeerIsFoundCutOff) {
    unsettle();
    auto router = make();
    auto counted = counting(router);
    wait_for_second_round(kSelf);
    cut_off_ = true;
    EXPECT_EQ(counted.get().value(), 1U);
}

TEST_F(ReplicaRouterTest, AReadWithAConsistencyIsRefusedAfterOneRound) {
    unsettle();
    auto router = make();
    const auto refused = count(router, false);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(copy(kSelf).reads + copy(kTwo).reads + copy(kThree).reads, 3);
}

TEST_F(ReplicaRouterTest, CopiesThatCannotBeReachedAreNotWaitedFor) {
    place({kTwo, kThree}, kTwo);
    for (const auto peer : {kTwo, kThree})
        copy(peer).read_error = Error{ErrorCode::kUnavailable, "away"};
    auto router = make();
    const auto refused = count(router);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().code, ErrorCode::kInternal);
    EXPECT_EQ(refused.error().message,
              "2 of 2 read operations failed:\n  peer 2: away\n  peer 3: away");
    EXPECT_EQ(copy(kTwo).reads + copy(kThree).reads, 2);
    EXPECT_EQ(count(router, false).error().code, ErrorCode::kUnavailable)
        << "proof may be had later";
}

TEST_F(ReplicaRouterTest, AReadWaitsUntilItsDeadlineOrTheLongestTakeover) {
    unsettle();
    auto router = make();
    const auto late = counting(router, true, milliseconds(60)).get();
    ASSERT_FALSE(late.ok());
    EXPECT_EQ(late.error().code, ErrorCode::kUnavailable);
    read_rounds_ = milliseconds(40);
    auto short_router = make();
    const auto refused = count(short_router);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(stale_reads(), 0);
}

TEST_F(ReplicaRouterTest, EstimatesDoNotWaitForATakeover) {
    unsettle();
    auto router = make();
    std::promise<Result<shard::ShardInfo>> promise;
    router.info({Deadline::after(seconds(30)), true},
                [&](Result<shard::ShardInfo> info) { promise.set_value(std::move(info)); });
    EXPECT_EQ(promise.get_future().get().value().points, 1U);
}

TEST_F(ReplicaRouterTest, ASilentPeerIsNotWaitedForAndThenAskedLast) {
    place({kTwo, kThree}, kTwo);
    copy(kTwo).unresponsive = true;
    auto router = make();
    EXPECT_EQ(count(router).value(), 3U);
    EXPECT_EQ(copy(kTwo).reads, 1);
    EXPECT_EQ(count(router).value(), 3U);
    EXPECT_EQ(copy(kTwo).reads, 1) << "suspected, it was not asked again";
    copy(kTwo).unread[0](Error{ErrorCode::kUnavailable, "late"});
}

TEST_F(ReplicaRouterTest, FanOutAsksSoManyMoreCopiesAtOnce) {
    collection::ReadOptions options;
    options.deadline = Deadline::after(seconds(30));
    options.fan_out = 1;
    copy(kSelf).unresponsive = true;
    auto router = make();
    EXPECT_EQ(count(router, options).value(), 2U) << "the first that answers";
    EXPECT_EQ(copy(kSelf).reads, 1);
    EXPECT_EQ(copy(kThree).reads, 0);
    options.fan_out = 100;
    copy(kTwo).unresponsive = true;
    EXPECT_EQ(count(router, options).value(), 3U) << "no more than there are";
    EXPECT_EQ(copy(kSelf).reads, 2);
    EXPECT_EQ(copy(kTwo).reads, 2);
}

TEST_F(ReplicaRouterTest, TheDelayOfTheCollectionBringsAnotherCopyIn) {
    collection::ReadOptions options;
    options.deadline = Deadline::after(seconds(30));
    copy(kSelf).unresponsive = true;
    copy(kTwo).unresponsive = true;
    options.fan_out_delay = milliseconds(1);
    auto router = make();
    EXPECT_EQ(count(router, options).value(), 3U);
    EXPECT_EQ(copy(kSelf).reads, 1) << "the copy here was asked first";
    copy(kTwo).unresponsive = false;
    EXPECT_EQ(count(router, options).value(), 2U) << "slowness alone is no reason for suspicion";
}

TEST_F(ReplicaRouterTest, AnAffinityOrdersTheCopiesTheSameOnEveryPeer) {
    std::set<std::uint64_t> first;
    for (std::uint64_t affinity = 1; affinity <= 50; ++affinity) {
        collection::ReadOptions options;
        options.deadline = Deadline::after(seconds(30));
        options.affinity = affinity;
        std::set<std::uint64_t> answers;
        for (const auto self : {kSelf, kTwo, kThree}) {
            self_ = self;
            auto router = make();
            answers.insert(count(router, options).value());
        }
        EXPECT_EQ(answers.size(), 1U);
        first.insert(answers.begin(), answers.end());
        const PeerId preferred{*answers.begin()};
        refusing_ = {preferred};
        self_ = preferred == kSelf ? kTwo : kSelf;
        auto router = make();
        EXPECT_NE(count(router, options).value(), preferred.value) << "the next while it is away";
        refusing_.clear();
    }
    EXPECT_EQ(first.size(), 3U) << "words are spread over the copies";
}

TEST_F(ReplicaRouterTest, AnErrorOfARequestEndsARead) {
    copy(kSelf).read_error = Error{ErrorCode::kBadInput, "bad filter"};
    auto router = make();
    EXPECT_EQ(count(router).error().code, ErrorCode::kBadInput);
    EXPECT_EQ(copy(kTwo).reads, 0);
}

TEST_F(ReplicaRouterTest, TheEndAnswersWhoWaitsAndLateAnswersTouchNothing) {
    place({kTwo, kThree}, kTwo);
    for (const auto peer : {kTwo, kThree})
        copy(peer).unresponsive = true;
    auto router = std::make_unique<ReplicaRouter>(make());
    auto written = write(*router);
    std::promise<Result<std::uint64_t>> counted;
    router->count({}, {Deadline::after(seconds(30))},
                  [&](Result<std::uint64_t> result) { counted.set_value(std::move(result)); });
    wait_until_asked(kTwo, 1);
    EXPECT_EQ(open_->size(), 2U);
    open_->close();
    EXPECT_EQ(written.get().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(counted.get_future().get().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(write(*router).get().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(count(*router).error().code, ErrorCode::kUnavailable);
    router.reset();
    pool_.stop();
    const int uses = uses_;
    for (const auto peer : {kTwo, kThree}) {
        for (auto& late : copy(peer).unanswered)
            late(WriteFailure{WriteFailure::Kind::kUnknown, kThree, "late"}.to_error());
        for (auto& late : copy(peer).unread)
            late(Error{ErrorCode::kUnavailable, "late"});
        copy(peer).unanswered.clear();
        copy(peer).unread.clear();
    }
    EXPECT_EQ(uses_, uses);
    EXPECT_EQ(open_->size(), 0U);
}

TEST_F(ReplicaRouterTest, IndexesAreAwaitedOnAllMembersThatAnswer) {
    const auto ask = [this] {
        auto router = make();
        std::promise<Result<OpSeq>> promise;
        router.when_indexed({}, {}, Deadline::after(seconds(5)),
                            [&](Result<OpSeq> done) { promise.set_value(std::move(done)); });
        return promise.get_future().get();
    };
    EXPECT_EQ(ask().value(), OpSeq(3));
    copy(kThree).read_error = Error{ErrorCode::kUnavailable, "away"};
    EXPECT_EQ(ask().error().code, ErrorCode::kTimeout) << "it may have built it or not";
    refusing_ = {kThree};
    EXPECT_EQ(ask().value(), OpSeq(2)) << "it builds it when it is back";
    refusing_.clear();
    copy(kThree).read_error = Error{ErrorCode::kBadInput, "cannot be indexed"};
    EXPECT_EQ(ask().error().code, ErrorCode::kBadInput);
}

}  // namespace
}  // namespace qdrantd::cluster
