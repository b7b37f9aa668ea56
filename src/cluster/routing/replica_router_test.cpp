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

/// A replica whose responses the test controls.
class FakeReplica final : public collection::ShardClient {
  public:
    void update(model::WriteBatch batch, collection::WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        std::unique_lock lock(mutex);
        ids.push_back(options.id);
        batches.push_back(std::move(batch));
        if (unresponsive) {
            pending_writes.push_back(std::move(reply));
            return;
        }
        lock.unlock();
        if (write_error) return reply(*write_error);
        reply(model::UpdateResult{5, model::UpdateStatus::kCompleted});
    }
    void read(collection::SharedRequest request, collection::ReadOptions options,
              Reply<collection::ShardResponse> reply) override {
        if (std::holds_alternative<collection::InfoRequest>(*request))
            return serve_info(options, std::move(reply));
        serve_count(options, [reply = std::move(reply)](Result<std::uint64_t> points) mutable {
            if (!points.ok()) return reply(std::move(points).error());
            reply(collection::ShardResponse(*points));
        });
    }
    void serve_count(const collection::ReadOptions& options, Reply<std::uint64_t> reply) {
        ++reads;
        if (unresponsive) {
            pending_reads.push_back(std::move(reply));
        } else if (read_error) {
            reply(*read_error);
        } else if (options.stale_allowed) {
            ++stale_reads;
            reply(Result<std::uint64_t>(result_value));
        } else if (options.deadline.passed()) {
            reply(Error{ErrorCode::kTimeout, "arrived after the deadline"});
        } else if (!caught_up) {
            reply(Error{ErrorCode::kPreconditionFailed, "not caught up"});
        } else {
            reply(Result<std::uint64_t>(result_value));
        }
    }
    void serve_info(const collection::ReadOptions& options,
                    Reply<collection::ShardResponse> reply) {
        if (!caught_up && !options.stale_allowed)
            return reply(Error{ErrorCode::kPreconditionFailed, "not caught up"});
        shard::ShardInfo info;
        info.points = result_value;
        reply(collection::ShardResponse(std::move(info)));
    }
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq> reply) override {
        if (read_error) return reply(*read_error);
        reply(OpSeq(result_value));
    }

    [[nodiscard]] bool has_unapplied_entries() override { return unapplied_entries; }

    std::mutex mutex;
    std::vector<OperationId> ids;
    std::vector<model::WriteBatch> batches;
    std::vector<Reply<model::UpdateResult>> pending_writes;
    std::vector<Reply<std::uint64_t>> pending_reads;
    std::optional<Error> write_error;
    std::optional<Error> read_error;
    std::uint64_t result_value = 0;
    std::atomic<int> reads = 0;
    std::atomic<int> stale_reads = 0;
    bool unresponsive = false;
    std::atomic<bool> caught_up = true;
    std::atomic<bool> unapplied_entries = false;
};

class ReplicaRouterTest : public ::testing::Test {
  protected:
    ReplicaRouterTest() : pool_({.name = "retry"}) {
        for (const auto peer : {kSelf, kTwo, kThree}) {
            replicas_[peer] = std::make_shared<FakeReplica>();
            replicas_[peer]->result_value = peer.value;
        }
        place({kSelf, kTwo, kThree}, kTwo);
    }
    ~ReplicaRouterTest() override { pool_.stop(); }

    void place(const std::vector<PeerId>& members, PeerId primary, std::uint64_t epoch = 1) {
        auto set = std::make_shared<replication::ReplicaSet>();
        set->primary = primary;
        set->epoch = Epoch(epoch);
        for (const auto peer : members) {
            replication::ReplicaRecord record;
            record.peer = peer;
            record.in_sync = true;
            record.state = replication::ReplicaState::kActive;
            set->replicas.push_back(record);
        }
        *set_.lock() = std::move(set);
    }
    ReplicaRouter make_router() {
        ReplicaRouter::Dependencies deps;
        deps.self = self_;
        deps.shard = ShardId(3);
        deps.set = [this] {
            ++uses_;
            return *set_.read();
        };
        deps.replica_on = [this](PeerId peer) -> std::shared_ptr<collection::ShardClient> {
            if (down_.contains(peer)) return nullptr;
            return replicas_.at(peer);
        };
        deps.connection_refused = [this](PeerId peer) {
            return refusing_.contains(peer) || (down_.contains(peer) && down_.size() == 2);
        };
        deps.unresponsive = [this](PeerId peer) { return unresponsive_.read()->contains(peer); };
        deps.next_id = [this] { return OperationId{9, ++last_id_}; };
        deps.majority = [this] {
            ++uses_;
            return majority_.load();
        };
        deps.is_partitioned = [this] { return partitioned_.load(); };
        deps.on_commit_stalled = [this] { ++commit_stalls_; };
        deps.why_no_degraded_primary = [this] { return *why_no_degraded_primary_.read(); };
        deps.has_uncommitted_tail = [this] { return uncommitted_tail_.load(); };
        deps.is_corrupt = [this](PeerId peer) { return peer == corrupt_; };
        deps.corruption_report_interval = milliseconds(20);
        deps.in_flight = in_flight_;
        deps.retries = &pool_;
        deps.write_check_interval = milliseconds(20);
        deps.read_hedge_delay = milliseconds(30);
        deps.read_retry_timeout = read_retry_timeout_;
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
    static std::future<Result<std::uint64_t>> start_count(ReplicaRouter& router,
                                                          const collection::ReadOptions& options) {
        auto promise = std::make_shared<std::promise<Result<std::uint64_t>>>();
        router.count({}, options, [promise](Result<std::uint64_t> result) {
            promise->set_value(std::move(result));
        });
        return promise->get_future();
    }
    static std::future<Result<std::uint64_t>> start_count(ReplicaRouter& router,
                                                          bool stale_allowed = true,
                                                          Duration time = seconds(30)) {
        collection::ReadOptions options;
        options.deadline = Deadline::after(time);
        options.stale_allowed = stale_allowed;
        return start_count(router, options);
    }
    static Result<std::uint64_t> count(ReplicaRouter& router,
                                       const collection::ReadOptions& options) {
        return start_count(router, options).get();
    }
    Result<std::uint64_t> count(ReplicaRouter& router, bool stale_allowed = true) {
        return start_count(router, stale_allowed).get();
    }
    void make_all_lag() {
        for (auto& [peer, entry] : replicas_)
            entry->caught_up = false;
    }
    int stale_reads() {
        int sum = 0;
        for (auto& [peer, entry] : replicas_)
            sum += entry->stale_reads;
        return sum;
    }
    /// Waits until `peer` has received several reads, which shows that the router is retrying.
    void wait_for_second_round(PeerId peer) {
        const auto deadline = Deadline::after(seconds(20));
        while (replica(peer).reads < 3 && !deadline.passed())
            std::this_thread::yield();
        ASSERT_GE(replica(peer).reads, 3);
    }
    void wait_for_commit_stall() {
        const auto deadline = Deadline::after(seconds(20));
        while (commit_stalls_ == 0 && !deadline.passed())
            std::this_thread::yield();
        ASSERT_GT(commit_stalls_, 0);
    }
    FakeReplica& replica(PeerId peer) { return *replicas_.at(peer); }
    std::size_t writes_received(PeerId peer) {
        const std::lock_guard lock(replica(peer).mutex);
        return replica(peer).ids.size();
    }
    void wait_for_writes(PeerId peer, std::size_t times) {
        const auto deadline = Deadline::after(seconds(20));
        while (writes_received(peer) < times && !deadline.passed())
            std::this_thread::yield();
        ASSERT_GE(writes_received(peer), times);
    }

    ThreadPool pool_;
    std::map<PeerId, std::shared_ptr<FakeReplica>> replicas_;
    Guarded<std::shared_ptr<const replication::ReplicaSet>> set_;
    std::set<PeerId> down_;
    std::set<PeerId> refusing_;
    Guarded<std::set<PeerId>> unresponsive_;
    PeerId self_ = kSelf;
    std::atomic<std::uint64_t> last_id_ = 0;
    std::atomic<bool> majority_ = true;
    std::atomic<bool> partitioned_ = false;
    std::atomic<bool> uncommitted_tail_ = false;
    std::atomic<int> commit_stalls_ = 0;
    Guarded<std::optional<std::string>> why_no_degraded_primary_{std::string()};
    Duration read_retry_timeout_ = seconds(30);
    std::atomic<int> uses_ = 0;  // calls of dependencies that shutdown would destroy
    const std::shared_ptr<InFlightRequests> in_flight_ = std::make_shared<InFlightRequests>();
    PeerId corrupt_;
};

TEST_F(ReplicaRouterTest, FailsWriteEarlyWhenAllInSyncReplicasAreCorrupt) {
    place({kTwo}, kTwo);
    corrupt_ = kTwo;
    replicas_[kTwo]->write_error = Error{ErrorCode::kUnavailable, "the shard is not open"};
    auto router = make_router();
    const auto result = write(router).get();
    ASSERT_FALSE(result.ok());
    EXPECT_NE(result.error().message.find("replica of shard 3 is corrupt"), std::string::npos)
        << result.error().message;
}

TEST_F(ReplicaRouterTest, SendsWriteToPrimaryOnce) {
    auto router = make_router();
    EXPECT_TRUE(write(router).get().ok());
    EXPECT_EQ(writes_received(kTwo), 1U);
    EXPECT_EQ(writes_received(kSelf) + writes_received(kThree), 0U);
    EXPECT_EQ(replica(kTwo).ids[0], (OperationId{9, 1}));
}

TEST_F(ReplicaRouterTest, RetriesRejectedWriteOnNewPrimaryWithSameId) {
    replica(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kUnknown, kThree, "deposed"}.to_error();
    auto router = make_router();
    auto written = write(router);
    wait_for_writes(kTwo, 2);
    place({kSelf, kThree}, kThree, 2);
    ASSERT_TRUE(written.get().ok());
    EXPECT_EQ(writes_received(kThree), 1U);
    for (const auto& id : replica(kTwo).ids)
        EXPECT_EQ(id, replica(kThree).ids[0]);
    EXPECT_EQ(&replica(kTwo).batches[0].operation(), &replica(kThree).batches[0].operation())
        << "all attempts share one batch";
}

TEST_F(ReplicaRouterTest, AbandonsUnresponsivePrimaryAfterFailover) {
    replica(kTwo).unresponsive = true;
    auto router = make_router();
    auto written = write(router);
    wait_for_writes(kTwo, 1);
    place({kSelf, kThree}, kThree, 2);
    ASSERT_TRUE(written.get().ok());
    EXPECT_EQ(replica(kTwo).ids[0], replica(kThree).ids[0]);
    // The late response of the old primary changes nothing.
    replica(kTwo).pending_writes[0](Error{ErrorCode::kInternal, "late"});
}

TEST_F(ReplicaRouterTest, DoesNotRetryInvalidWrite) {
    replica(kTwo).write_error = Error{ErrorCode::kBadInput, "wrong size"};
    auto router = make_router();
    EXPECT_EQ(write(router).get().error().code, ErrorCode::kBadInput);
    EXPECT_EQ(writes_received(kTwo), 1U);
}

TEST_F(ReplicaRouterTest, ReportsFullQueueOfPrimaryImmediately) {
    replica(kTwo).write_error = Error{ErrorCode::kUnavailable, "the update queue is full", 1};
    auto router = make_router();
    EXPECT_EQ(write(router).get().error(), *replica(kTwo).write_error);
    EXPECT_EQ(writes_received(kTwo), 1U) << "a retry would only add to the overload";
}

TEST_F(ReplicaRouterTest, StopsRetryingUnderLastingBackpressure) {
    replica(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kBackpressure, kTwo, "too many wait"}.to_error();
    auto router = make_router();
    const auto written = write(router).get();
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error(), (Error{ErrorCode::kUnavailable, "shard 3: too many wait", 1}));
    EXPECT_GT(writes_received(kTwo), 1U);
}

TEST_F(ReplicaRouterTest, WaitsForFailoverWhenDiskOfPrimaryIsFull) {
    replica(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kCannotLog, kTwo, "No space left on device"}.to_error();
    auto router = make_router();
    EXPECT_EQ(write(router).get().error(), (Error{ErrorCode::kIo, "No space left on device"}));
    auto written = write(router);
    place({kSelf, kTwo, kThree}, kThree, 2);
    EXPECT_TRUE(written.get().ok());
}

TEST_F(ReplicaRouterTest, OnlyFirstWritesOverQuotaWaitForFailover) {
    replica(kTwo).write_error =
        WriteFailure{WriteFailure::Kind::kOverQuota, kTwo, "Disk usage is at 91%"}.to_error();
    auto router = make_router();
    const Error failure{ErrorCode::kInsufficientStorage, "Disk usage is at 91%"};
    EXPECT_EQ(write(router).get().error(), failure);
    const auto before = writes_received(kTwo);
    EXPECT_GT(before, 1U);
    EXPECT_EQ(write(router).get().error(), failure);
    EXPECT_EQ(writes_received(kTwo), before + 1);
    place({kSelf, kTwo, kThree}, kThree, 2);
    EXPECT_TRUE(write(router).get().ok());
}

TEST_F(ReplicaRouterTest, FailsWriteBeforeDeadlineWithoutQuorum) {
    majority_ = false;
    down_ = {kTwo};
    auto router = make_router();
    const auto written = write(router).get();
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error().code, ErrorCode::kUnavailable);
    EXPECT_NE(written.error().message.find("no majority"), std::string::npos);
}

TEST_F(ReplicaRouterTest, FailsWriteEarlyWhenAllReplicasAreDown) {
    place({kTwo, kThree}, kTwo);
    down_ = {kTwo, kThree};
    auto router = make_router();
    const auto written = write(router).get();
    ASSERT_FALSE(written.ok());
    EXPECT_EQ(written.error().code, ErrorCode::kUnavailable);
}

TEST_F(ReplicaRouterTest, FailsRequestsEarlyWhenAllReplicasAreUnresponsive) {
    place({kTwo, kThree}, kTwo);
    replica(kTwo).unresponsive = true;
    replica(kThree).unresponsive = true;
    auto router = make_router();
    auto written = write(router);
    auto counted = start_count(router);
    wait_for_writes(kTwo, 1);
    *unresponsive_.lock() = {kTwo};
    EXPECT_TRUE(router.usable().ok()) << "the other replica may become primary";
    *unresponsive_.lock() = {kTwo, kThree};
    const std::string unreachable = "shard 3 is on peer 2, 3, which is not responding";
    EXPECT_EQ(router.usable().error(), (Error{ErrorCode::kUnavailable, unreachable}));
    EXPECT_EQ(counted.get().error(),
              (Error{ErrorCode::kInternal,
                     "2 of 2 read operations failed:\n  peer 2: the peer is not responding\n"
                     "  peer 3: the peer is not responding"}));
    EXPECT_EQ(
        written.get().error(),
        (Error{ErrorCode::kUnavailable, unreachable + "; the write may have been carried out"}));
    const auto times = writes_received(kTwo);
    EXPECT_EQ(write(router).get().error(), (Error{ErrorCode::kUnavailable, unreachable}));
    EXPECT_EQ(writes_received(kTwo), times)
        << "a paused peer would apply the write when it resumes";
}

TEST_F(ReplicaRouterTest, IsUnusableWhenAllInSyncReplicasAreDown) {
    auto router = make_router();
    refusing_ = {kTwo};
    EXPECT_TRUE(router.usable().ok());
    place({kTwo, kThree}, kTwo);
    EXPECT_TRUE(router.usable().ok());
    refusing_ = {kTwo, kThree};
    const auto failure = router.usable();
    EXPECT_EQ(failure.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(failure.error().message, "shard 3 is on peer 2, 3, which is not running");
}

TEST_F(ReplicaRouterTest, ReportsNoActiveReplicaForEmptyReplicaSet) {
    place({}, replication::kNoPeer);
    auto router = make_router();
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

TEST_F(ReplicaRouterTest, FailsWriteAtDeadlineWithoutPrimary) {
    down_ = {kTwo};
    auto router = make_router();
    const auto written = write(router, milliseconds(100)).get();
    ASSERT_FALSE(written.ok());
    EXPECT_NE(written.error().message.find("no active replica"), std::string::npos);
}

TEST_F(ReplicaRouterTest, ReadsLocallyWhenCaughtUp) {
    auto router = make_router();
    EXPECT_EQ(count(router).value(), 1U);
    EXPECT_EQ(replica(kTwo).reads + replica(kThree).reads, 0);
    replica(kSelf).caught_up = false;
    EXPECT_EQ(count(router).value(), 2U) << "the primary comes second";
    replica(kTwo).caught_up = false;
    EXPECT_EQ(count(router).value(), 3U);
}

TEST_F(ReplicaRouterTest, TriesReplicaThatIsStillIndexingLast) {
    auto set = **set_.read();
    set.find(kSelf)->state = replication::ReplicaState::kCatchingUp;
    *set_.lock() = std::make_shared<replication::ReplicaSet>(set);
    auto router = make_router();
    EXPECT_EQ(count(router).value(), 2U);
    replica(kTwo).caught_up = replica(kThree).caught_up = false;
    EXPECT_EQ(count(router).value(), 1U) << "the local replica has every write";
}

TEST_F(ReplicaRouterTest, RedirectsFewReadsToPrimaryWhenLocalReplicaWouldWait) {
    replica(kSelf).unapplied_entries = true;
    replica(kTwo).unresponsive = true;
    auto router = make_router();
    collection::ReadOptions options;
    options.deadline = Deadline::after(seconds(30));
    options.fan_out_delay = seconds(20);
    std::vector<std::future<Result<std::uint64_t>>> redirected_reads;
    for (std::uint32_t i = 0; i < kRedirectedReadsMax; ++i)
        redirected_reads.push_back(start_count(router, options));
    EXPECT_EQ(replica(kSelf).reads, 0);
    EXPECT_EQ(*count(router, options), kSelf.value) << "the work is spread";
    for (auto& reply : std::exchange(replica(kTwo).pending_reads, {}))
        reply(Result<std::uint64_t>(kTwo.value));
    for (auto& entry : redirected_reads)
        EXPECT_EQ(*entry.get(), kTwo.value);
    replica(kTwo).unresponsive = false;
    EXPECT_EQ(*count(router, options), kTwo.value);
    replica(kTwo).caught_up = false;
    EXPECT_EQ(*count(router, options), kSelf.value) << "the local replica remains the fallback";
}

TEST_F(ReplicaRouterTest, DoesNotRedirectReadsToPrimaryThatIsDown) {
    place({kSelf, kTwo}, kTwo);
    replica(kSelf).unapplied_entries = true;
    refusing_.insert(kTwo);
    auto router = make_router();
    EXPECT_EQ(*count(router), kSelf.value);
    refusing_.clear();
    EXPECT_EQ(*count(router), kTwo.value);
}

TEST_F(ReplicaRouterTest, ReadWaitsDuringFailoverAndIsNeverStale) {
    make_all_lag();
    auto router = make_router();
    auto counted = start_count(router);
    wait_for_second_round(kThree);
    replica(kThree).caught_up = true;
    EXPECT_EQ(counted.get().value(), 3U);
    EXPECT_EQ(stale_reads(), 0);
}

TEST_F(ReplicaRouterTest, ReadSurvivesUnresponsivePrimaryDuringFailover) {
    place({kTwo, kThree}, kTwo);
    replica(kTwo).unresponsive = true;
    make_all_lag();
    auto router = make_router();
    auto counted = start_count(router);
    wait_for_second_round(kThree);
    EXPECT_EQ(replica(kTwo).reads, 1) << "the first response may still arrive";
    place({kThree}, kThree, 2);
    replica(kThree).caught_up = true;
    EXPECT_EQ(counted.get().value(), 3U);
    EXPECT_EQ(stale_reads(), 0);
    replica(kTwo).pending_reads[0](Result<std::uint64_t>(2));
}

TEST_F(ReplicaRouterTest, ReadTriesReplicaThatJoinsInSyncSet) {
    place({kTwo}, kTwo);
    make_all_lag();
    replica(kThree).caught_up = true;
    auto router = make_router();
    auto counted = start_count(router);
    wait_for_second_round(kTwo);
    place({kTwo, kThree}, kTwo, 2);
    EXPECT_EQ(counted.get().value(), 3U);
}

TEST_F(ReplicaRouterTest, ReadFollowsShardThatMoved) {
    replica(kTwo).read_error =
        make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer, "moved");
    place({kTwo}, kTwo);
    auto router = make_router();
    auto counted = start_count(router);
    wait_for_second_round(kTwo);
    place({kThree}, kThree, 2);
    const auto found = counted.get();
    ASSERT_TRUE(found.ok()) << found.error().message;
    EXPECT_EQ(*found, 3U);
    // If the shard never appears on another peer, the read gives up.
    place({kTwo}, kTwo, 3);
    EXPECT_EQ(count(router).error().code, ErrorCode::kInternal);
}

TEST_F(ReplicaRouterTest, SendsWriteToDegradedPrimaryWithoutQuorum) {
    majority_ = false;
    down_ = {kTwo};
    *why_no_degraded_primary_.lock() = std::nullopt;
    auto router = make_router();
    auto written = write(router);
    wait_for_commit_stall();
    place({kSelf}, kSelf, 1UL << 40U);
    ASSERT_TRUE(written.get().ok());
    EXPECT_EQ(writes_received(kSelf), 1U);
}

TEST_F(ReplicaRouterTest, WriteErrorExplainsMissingDegradedPrimary) {
    majority_ = false;
    partitioned_ = true;
    down_ = {kTwo};
    *why_no_degraded_primary_.lock() = "2 of 3 peers cannot be reached";
    auto router = make_router();
    EXPECT_EQ(write(router).get().error(),
              (Error{ErrorCode::kUnavailable,
                     "shard 3: no majority of the cluster's peers is "
                     "reachable, and 2 of 3 peers cannot be reached"}));
}

TEST_F(ReplicaRouterTest, PartitionedReplicaWithUncommittedTailRejectsReads) {
    place({kSelf}, kTwo);
    make_all_lag();
    partitioned_ = true;
    uncommitted_tail_ = true;
    auto router = make_router();
    const auto counted = count(router);
    ASSERT_FALSE(counted.ok());
    EXPECT_NE(counted.error().message.find("no majority has confirmed"), std::string::npos)
        << counted.error().message;
    EXPECT_EQ(stale_reads(), 0);
    uncommitted_tail_ = false;
    EXPECT_EQ(count(router).value(), 1U);
}

TEST_F(ReplicaRouterTest, PartitionedPeerFallsBackToStaleLocalRead) {
    make_all_lag();
    partitioned_ = true;
    auto router = make_router();
    EXPECT_EQ(count(router).value(), 1U);
    EXPECT_EQ(stale_reads(), 1);
    const auto failure = count(router, false);
    ASSERT_FALSE(failure.ok());
    EXPECT_EQ(failure.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(stale_reads(), 1);
}

TEST_F(ReplicaRouterTest, WaitingReadCompletesOncePeerIsPartitioned) {
    make_all_lag();
    auto router = make_router();
    auto counted = start_count(router);
    wait_for_second_round(kSelf);
    partitioned_ = true;
    EXPECT_EQ(counted.get().value(), 1U);
}

TEST_F(ReplicaRouterTest, FailsConsistentReadAfterOneRound) {
    make_all_lag();
    auto router = make_router();
    const auto failure = count(router, false);
    ASSERT_FALSE(failure.ok());
    EXPECT_EQ(failure.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(replica(kSelf).reads + replica(kTwo).reads + replica(kThree).reads, 3);
}

TEST_F(ReplicaRouterTest, DoesNotWaitForUnreachableReplicas) {
    place({kTwo, kThree}, kTwo);
    for (const auto peer : {kTwo, kThree})
        replica(peer).read_error = Error{ErrorCode::kUnavailable, "away"};
    auto router = make_router();
    const auto failure = count(router);
    ASSERT_FALSE(failure.ok());
    EXPECT_EQ(failure.error().code, ErrorCode::kInternal);
    EXPECT_EQ(failure.error().message,
              "2 of 2 read operations failed:\n  peer 2: away\n  peer 3: away");
    EXPECT_EQ(replica(kTwo).reads + replica(kThree).reads, 2);
    EXPECT_EQ(count(router, false).error().code, ErrorCode::kUnavailable)
        << "a consistent read may succeed later";
}

TEST_F(ReplicaRouterTest, ReadWaitsUntilDeadlineOrRetryTimeout) {
    make_all_lag();
    auto router = make_router();
    const auto late = start_count(router, true, milliseconds(60)).get();
    ASSERT_FALSE(late.ok());
    EXPECT_EQ(late.error().code, ErrorCode::kUnavailable);
    read_retry_timeout_ = milliseconds(40);
    auto short_router = make_router();
    const auto failure = count(short_router);
    ASSERT_FALSE(failure.ok());
    EXPECT_EQ(failure.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(stale_reads(), 0);
}

TEST_F(ReplicaRouterTest, EstimatesDoNotWaitForFailover) {
    make_all_lag();
    auto router = make_router();
    std::promise<Result<shard::ShardInfo>> promise;
    router.info({Deadline::after(seconds(30)), true},
                [&](Result<shard::ShardInfo> info) { promise.set_value(std::move(info)); });
    EXPECT_EQ(promise.get_future().get().value().points, 1U);
}

TEST_F(ReplicaRouterTest, HedgesAroundUnresponsivePeerThenTriesItLast) {
    place({kTwo, kThree}, kTwo);
    replica(kTwo).unresponsive = true;
    auto router = make_router();
    EXPECT_EQ(count(router).value(), 3U);
    EXPECT_EQ(replica(kTwo).reads, 1);
    EXPECT_EQ(count(router).value(), 3U);
    EXPECT_EQ(replica(kTwo).reads, 1) << "the suspected peer was not tried again";
    replica(kTwo).pending_reads[0](Error{ErrorCode::kUnavailable, "late"});
}

TEST_F(ReplicaRouterTest, FanOutQueriesExtraReplicasConcurrently) {
    collection::ReadOptions options;
    options.deadline = Deadline::after(seconds(30));
    options.fan_out = 1;
    replica(kSelf).unresponsive = true;
    auto router = make_router();
    EXPECT_EQ(count(router, options).value(), 2U) << "the first response wins";
    EXPECT_EQ(replica(kSelf).reads, 1);
    EXPECT_EQ(replica(kThree).reads, 0);
    options.fan_out = 100;
    replica(kTwo).unresponsive = true;
    EXPECT_EQ(count(router, options).value(), 3U)
        << "the fan-out is capped at the number of replicas";
    EXPECT_EQ(replica(kSelf).reads, 2);
    EXPECT_EQ(replica(kTwo).reads, 2);
}

TEST_F(ReplicaRouterTest, FanOutDelayAddsAnotherReplica) {
    collection::ReadOptions options;
    options.deadline = Deadline::after(seconds(30));
    replica(kSelf).unresponsive = true;
    replica(kTwo).unresponsive = true;
    options.fan_out_delay = milliseconds(1);
    auto router = make_router();
    EXPECT_EQ(count(router, options).value(), 3U);
    EXPECT_EQ(replica(kSelf).reads, 1) << "the local replica was tried first";
    replica(kTwo).unresponsive = false;
    EXPECT_EQ(count(router, options).value(), 2U) << "slowness alone is no reason for suspicion";
}

TEST_F(ReplicaRouterTest, AffinityOrdersReplicasIdenticallyOnEveryPeer) {
    std::set<std::uint64_t> first;
    for (std::uint64_t affinity = 1; affinity <= 50; ++affinity) {
        collection::ReadOptions options;
        options.deadline = Deadline::after(seconds(30));
        options.affinity = affinity;
        std::set<std::uint64_t> responders;
        for (const auto self : {kSelf, kTwo, kThree}) {
            self_ = self;
            auto router = make_router();
            responders.insert(count(router, options).value());
        }
        EXPECT_EQ(responders.size(), 1U);
        first.insert(responders.begin(), responders.end());
        const PeerId preferred{*responders.begin()};
        refusing_ = {preferred};
        self_ = preferred == kSelf ? kTwo : kSelf;
        auto router = make_router();
        EXPECT_NE(count(router, options).value(), preferred.value) << "the preferred peer is down";
        refusing_.clear();
    }
    EXPECT_EQ(first.size(), 3U) << "affinities are spread over the replicas";
}

TEST_F(ReplicaRouterTest, DoesNotRetryInvalidRead) {
    replica(kSelf).read_error = Error{ErrorCode::kBadInput, "bad filter"};
    auto router = make_router();
    EXPECT_EQ(count(router).error().code, ErrorCode::kBadInput);
    EXPECT_EQ(replica(kTwo).reads, 0);
}

TEST_F(ReplicaRouterTest, CloseFailsPendingRequestsAndIgnoresLateResponses) {
    place({kTwo, kThree}, kTwo);
    for (const auto peer : {kTwo, kThree})
        replica(peer).unresponsive = true;
    auto router = std::make_unique<ReplicaRouter>(make_router());
    auto written = write(*router);
    std::promise<Result<std::uint64_t>> counted;
    router->count({}, {Deadline::after(seconds(30))},
                  [&](Result<std::uint64_t> result) { counted.set_value(std::move(result)); });
    wait_for_writes(kTwo, 1);
    EXPECT_EQ(in_flight_->size(), 2U);
    in_flight_->close();
    EXPECT_EQ(written.get().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(counted.get_future().get().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(write(*router).get().error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(count(*router).error().code, ErrorCode::kUnavailable);
    router.reset();
    pool_.stop();
    const int uses = uses_;
    for (const auto peer : {kTwo, kThree}) {
        for (auto& late : replica(peer).pending_writes)
            late(WriteFailure{WriteFailure::Kind::kUnknown, kThree, "late"}.to_error());
        for (auto& late : replica(peer).pending_reads)
            late(Error{ErrorCode::kUnavailable, "late"});
        replica(peer).pending_writes.clear();
        replica(peer).pending_reads.clear();
    }
    EXPECT_EQ(uses_, uses);
    EXPECT_EQ(in_flight_->size(), 0U);
}

TEST_F(ReplicaRouterTest, WaitsForIndexOnAllRunningInSyncReplicas) {
    const auto wait_indexed = [this] {
        auto router = make_router();
        std::promise<Result<OpSeq>> promise;
        router.when_indexed({}, {}, Deadline::after(seconds(5)),
                            [&](Result<OpSeq> done) { promise.set_value(std::move(done)); });
        return promise.get_future().get();
    };
    EXPECT_EQ(wait_indexed().value(), OpSeq(3));
    replica(kThree).read_error = Error{ErrorCode::kUnavailable, "away"};
    EXPECT_EQ(wait_indexed().error().code, ErrorCode::kTimeout)
        << "the state of that index is unknown";
    refusing_ = {kThree};
    EXPECT_EQ(wait_indexed().value(), OpSeq(2)) << "the peer builds the index when it returns";
    refusing_.clear();
    replica(kThree).read_error = Error{ErrorCode::kBadInput, "cannot be indexed"};
    EXPECT_EQ(wait_indexed().error().code, ErrorCode::kBadInput);
}

}  // namespace
}  // namespace qdrantd::cluster
