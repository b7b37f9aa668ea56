// SPDX-License-Identifier: Apache-2.0
// What is refused, and what is not begun. Whole copies between processes:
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

constexpr PeerId kSelf{2};
constexpr PeerId kPrimary{1};
constexpr GlobalShardId kShard{3, 99, ShardId(0)};

/// Notes what is called; answers nothing but refusals.
class Calls final : public PeerCalls {
  public:
    void call(PeerId to, CallKind kind, std::string body, Deadline,
              Reply<std::string> reply) override {
        {
            const std::lock_guard lock(mutex_);
            made_.push_back({to, kind, std::move(body)});
        }
        reply(Error{ErrorCode::kUnavailable, "nobody is there"});
    }
    void send_message(PeerId, std::string) override {}
    [[nodiscard]] bool connection_refused(PeerId) const override { return false; }

    struct Made {
        PeerId to;
        CallKind kind;
        std::string body;
    };
    std::vector<Made> made() {
        const std::lock_guard lock(mutex_);
        return made_;
    }

  private:
    std::mutex mutex_;
    std::vector<Made> made_;
};

class WholeCopiesTest : public ::testing::Test {
  protected:
    WholeCopiesTest() {
        for (const auto peer : {kPrimary, kSelf}) {
            replication::ReplicaRecord copy;
            copy.peer = peer;
            copy.in_sync = peer == kPrimary;
            copy.state = copy.in_sync ? replication::ReplicaState::kActive
                                      : replication::ReplicaState::kCatchingUp;
            set_.replicas.push_back(copy);
        }
        set_.primary = kPrimary;
        copies_.register_handlers(table_);
    }
    ~WholeCopiesTest() override {
        copies_.stop();
        std::filesystem::remove_all(directory_);
    }

    Status ask(PeerId from, CallKind kind, std::string body) {
        std::promise<Status> told;
        table_.handle(from, kind, std::move(body), Deadline::never(),
                      [&](const Result<std::string>& answer) {
                          told.set_value(answer.ok() ? Status() : Status(answer.error()));
                      });
        return told.get_future().get();
    }
    /// What the peer of the reigning copy would call.
    std::string need(std::uint64_t incarnation = 1) {
        copies_.request_resync(kShard, {kSelf, replication::Incarnation(incarnation), false});
        return calls_.made().back().body;
    }

    const std::string directory_ =
        ::testing::TempDir() + "/whole_copies_test." + std::to_string(::getpid());
    replication::ReplicaSet set_;
    std::atomic<bool> catches_up_ = true;
    Calls calls_;
    CollectionRegistry registry_;
    CallTable table_;
    ResyncManager copies_{{kSelf, directory_, &calls_, &registry_, [this](const GlobalShardId& shard) {
                             return shard == kShard && catches_up_
                                        ? std::make_shared<const replication::ReplicaSet>(set_)
                                        : nullptr;
                         }}};
};

TEST_F(WholeCopiesTest, ANeedIsToldToThePeerOfTheCopy) {
    const auto body = need();
    ASSERT_EQ(calls_.made().size(), 1U);
    EXPECT_EQ(calls_.made().front().to, kSelf);
    EXPECT_EQ(calls_.made().front().kind, CallKind::kRequestResync);
    EXPECT_TRUE(ask(kPrimary, CallKind::kRequestResync, body).ok());
    EXPECT_EQ(ask(kPrimary, CallKind::kRequestResync, body.substr(1)).error().code, ErrorCode::kFormat);
    EXPECT_EQ(ask(kPrimary, CallKind::kRequestResync, body + "x").error().code, ErrorCode::kFormat);
}

TEST_F(WholeCopiesTest, OnlyACopyThatCatchesUpIsFilledAndOnlyByWhoReigns) {
    const auto refused = [&](PeerId from, const std::string& body) {
        const auto status = ask(from, CallKind::kRequestResync, body);
        return !status.ok() && status.error().code == ErrorCode::kCancelled;
    };
    const auto body = need();
    EXPECT_TRUE(refused(PeerId(7), body));
    EXPECT_TRUE(refused(kPrimary, need(2)));
    set_.find(kSelf)->state = replication::ReplicaState::kDead;
    EXPECT_TRUE(refused(kPrimary, body));
    set_.find(kSelf)->state = replication::ReplicaState::kActive;
    set_.find(kSelf)->in_sync = true;
    EXPECT_TRUE(refused(kPrimary, body));
    EXPECT_FALSE(copies_.incoming_stage(kShard).has_value());
}

TEST_F(WholeCopiesTest, ANeedThatComesBeforeItsEntryIsHeldForAMoment) {
    const auto body = need();
    catches_up_ = false;
    std::promise<bool> told;
    table_.handle(kPrimary, CallKind::kRequestResync, body, Deadline::never(),
                  [&](const Result<std::string>& answer) { told.set_value(answer.ok()); });
    catches_up_ = true;
    EXPECT_TRUE(told.get_future().get());
}

TEST_F(WholeCopiesTest, AShardThatIsNotHereIsNotGiven) {
    std::string body;
    ByteWriter writer(body);
    writer.u8(1);
    writer.u64(kShard.uid);
    writer.u64(kShard.incarnation);
    writer.u32(kShard.shard.value);
    EXPECT_EQ(ask(PeerId(9), CallKind::kFileTransferOpen, body).error().code, ErrorCode::kNotFound);
    EXPECT_FALSE(copies_.outgoing_stage(kShard, PeerId(9)).has_value());
}

}  // namespace
}  // namespace qdrantd::cluster
