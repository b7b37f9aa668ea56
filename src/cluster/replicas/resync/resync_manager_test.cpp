// SPDX-License-Identifier: Apache-2.0
// Tests which resync requests are accepted. Transfers across processes are tested in
// tests/cluster/test_moves.py.
#include <qdrantd/cluster/replicas/resync/resync_manager.hpp>

#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <future>

#include <gtest/gtest.h>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::cluster {
namespace {

constexpr PeerId kResyncTarget{2};
constexpr PeerId kResyncSource{1};
constexpr GlobalShardId kResyncShard{3, 99, ShardId(0)};

/// Records every call and fails it.
class RecordingCalls final : public PeerCalls {
  public:
    void call(PeerId to, CallKind kind, std::string body, Deadline,
              Reply<std::string> reply) override {
        {
            const std::lock_guard lock(mutex_);
            recorded_.push_back({to, kind, std::move(body)});
        }
        reply(Error{ErrorCode::kUnavailable, "the peer is down"});
    }
    void send_message(PeerId, std::string) override {}
    [[nodiscard]] bool connection_refused(PeerId) const override { return false; }

    struct RecordedCall {
        PeerId to;
        CallKind kind;
        std::string body;
    };
    std::vector<RecordedCall> recorded() {
        const std::lock_guard lock(mutex_);
        return recorded_;
    }

  private:
    std::mutex mutex_;
    std::vector<RecordedCall> recorded_;
};

class ResyncManagerTest : public ::testing::Test {
  protected:
    ResyncManagerTest() {
        for (const auto peer : {kResyncSource, kResyncTarget}) {
            replication::ReplicaRecord replica;
            replica.peer = peer;
            replica.in_sync = peer == kResyncSource;
            replica.state = replica.in_sync ? replication::ReplicaState::kActive
                                            : replication::ReplicaState::kCatchingUp;
            set_.replicas.push_back(replica);
        }
        set_.primary = kResyncSource;
        manager_.register_handlers(table_);
    }
    ~ResyncManagerTest() override {
        manager_.stop();
        std::filesystem::remove_all(directory_);
    }

    Status call_handler(PeerId from, CallKind kind, std::string body) {
        std::promise<Status> promise;
        table_.handle(from, kind, std::move(body), Deadline::never(),
                      [&](const Result<std::string>& response) {
                          promise.set_value(response.ok() ? Status() : Status(response.error()));
                      });
        return promise.get_future().get();
    }
    /// Returns the body that the primary's peer would send.
    std::string resync_request(std::uint64_t incarnation = 1) {
        manager_.request_resync(kResyncShard,
                                {kResyncTarget, replication::Incarnation(incarnation), false});
        return calls_.recorded().back().body;
    }

    const std::string directory_ =
        ::testing::TempDir() + "/resync_manager_test." + std::to_string(::getpid());
    replication::ReplicaSet set_;
    std::atomic<bool> catches_up_ = true;
    RecordingCalls calls_;
    CollectionRegistry registry_;
    CallTable table_;
    ResyncManager manager_{
        {kResyncTarget, directory_, &calls_, &registry_, [this](const GlobalShardId& shard) {
             return shard == kResyncShard && catches_up_
                        ? std::make_shared<const replication::ReplicaSet>(set_)
                        : nullptr;
         }}};
};

TEST_F(ResyncManagerTest, SendsRequestToPeerOfReplica) {
    const auto body = resync_request();
    ASSERT_EQ(calls_.recorded().size(), 1U);
    EXPECT_EQ(calls_.recorded().front().to, kResyncTarget);
    EXPECT_EQ(calls_.recorded().front().kind, CallKind::kRequestResync);
    EXPECT_EQ(body, std::string("\1\3\0\0\0\0\0\0\0c\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0", 29));
    EXPECT_TRUE(call_handler(kResyncSource, CallKind::kRequestResync, body).ok());
    EXPECT_EQ(call_handler(kResyncSource, CallKind::kRequestResync, body.substr(1)).error().code,
              ErrorCode::kFormat);
    EXPECT_EQ(call_handler(kResyncSource, CallKind::kRequestResync, body + "x").error().code,
              ErrorCode::kFormat);
}

TEST_F(ResyncManagerTest, ResyncsOnlyCatchingUpReplicaAndOnlyFromPrimary) {
    const auto is_rejected = [&](PeerId from, const std::string& body) {
        const auto status = call_handler(from, CallKind::kRequestResync, body);
        return !status.ok() && status.error().code == ErrorCode::kCancelled;
    };
    const auto body = resync_request();
    EXPECT_TRUE(is_rejected(PeerId(7), body));
    EXPECT_TRUE(is_rejected(kResyncSource, resync_request(2)));
    set_.find(kResyncTarget)->state = replication::ReplicaState::kDead;
    EXPECT_TRUE(is_rejected(kResyncSource, body));
    set_.find(kResyncTarget)->state = replication::ReplicaState::kActive;
    set_.find(kResyncTarget)->in_sync = true;
    EXPECT_TRUE(is_rejected(kResyncSource, body));
    EXPECT_FALSE(manager_.incoming_stage(kResyncShard).has_value());
}

TEST_F(ResyncManagerTest, HoldsRequestThatPrecedesItsMetadataEntry) {
    const auto body = resync_request();
    catches_up_ = false;
    std::promise<bool> promise;
    table_.handle(kResyncSource, CallKind::kRequestResync, body, Deadline::never(),
                  [&](const Result<std::string>& response) { promise.set_value(response.ok()); });
    catches_up_ = true;
    EXPECT_TRUE(promise.get_future().get());
}

TEST_F(ResyncManagerTest, RejectsTransferOfUnknownShard) {
    std::string body;
    ByteWriter writer(body);
    writer.u8(1);
    writer.u64(kResyncShard.uid);
    writer.u64(kResyncShard.incarnation);
    writer.u32(kResyncShard.shard.value);
    EXPECT_EQ(call_handler(PeerId(9), CallKind::kFileTransferOpen, body).error().code,
              ErrorCode::kNotFound);
    EXPECT_FALSE(manager_.outgoing_stage(kResyncShard, PeerId(9)).has_value());
}

}  // namespace
}  // namespace qdrantd::cluster
