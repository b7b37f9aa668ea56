// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>

#include <qdrantd/replication/describe.hpp>

#include "cluster/testing/replica_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;

constexpr PeerId kSelf{1};
constexpr PeerId kOther{2};

class ReplicaDirectoryTest : public ::testing::Test {
  protected:
    ReplicaDirectoryTest() {
        for (const auto peer : {kSelf, kOther}) {
            const auto put = await_reply<bool>([&](auto reply) {
                log_.propose(meta::PutPeer{peer, fmt::format("http://{}", peer.value)},
                             Deadline::never(), std::move(reply));
            });
            EXPECT_TRUE(put.ok());
        }
        peer_ = std::make_unique<ReplicaPeer>(directory_.sub("1"), kSelf, log_);
        peer_->calls.handlers = {{kOther, &other_}};
    }

    ReplicaDirectory& directory() { return peer_->directory; }
    replication::ReplicaSet set(const GlobalShardId& shard) { return *directory().set_of(shard)(); }
    /// The change as the newest set takes it.
    replication::SetChange change(const GlobalShardId& shard, ChangeKind kind, PeerId peer) {
        const auto now = set(shard);
        replication::SetChange made;
        made.kind = kind;
        made.epoch = now.epoch;
        made.version = now.version;
        made.peer = peer;
        made.start = ReplicaPeer::start_of(peer);
        return made;
    }
    bool agree(const GlobalShardId& shard, const replication::SetChange& change) {
        meta::ChangeReplicas entry;
        entry.changes = {{"c", shard.incarnation, shard.shard, change}};
        const auto done = await_reply<bool>(
            [&](auto reply) { log_.propose(entry, Deadline::never(), std::move(reply)); });
        return done.ok() && *done;
    }
    bool is_open(const GlobalShardId& shard) {
        const auto copy = directory().local_replica(shard);
        return copy && copy->report();
    }

    TestDirectory directory_;
    FakeLog log_{std::make_shared<CommittedEntries>()};
    MessageRecorder other_;
    std::unique_ptr<ReplicaPeer> peer_;
};

TEST_F(ReplicaDirectoryTest, SetsFollowTheMetadataAndReachTheCopyHere) {
    const auto shard = make_shared_shard(log_, "c", {kOther, kSelf});
    const auto ask = directory().set_of(shard);
    EXPECT_EQ(ask()->primary, kOther);
    EXPECT_EQ(ask()->replicas.size(), 2U);
    EXPECT_EQ(directory().applied(), log_.published()->index);
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    ASSERT_TRUE(agree(shard, change(shard, ChangeKind::kPromote, kSelf)));
    EXPECT_EQ(ask()->primary, kSelf) << "told before the entry is answered";
    EXPECT_EQ(directory().applied(), log_.published()->index);
    // The copy reigns, and so logs an entry of its own, which goes to the other one.
    EXPECT_TRUE(eventually([&] {
        const auto report = directory().local_replica(shard)->report();
        return report && report->epoch == Epoch(2) && report->appended.seq > OpSeq(0);
    }));
}

TEST_F(ReplicaDirectoryTest, AShardThatIsNotKnownHasAnEmptySet) {
    const auto ask = directory().set_of({900, 1, ShardId(3)});
    EXPECT_TRUE(ask()->replicas.empty());
    EXPECT_EQ(ask()->primary, replication::kNoPeer);
    EXPECT_EQ(directory().local_replica({900, 1, ShardId(3)}), nullptr);
}

TEST_F(ReplicaDirectoryTest, WhatACopySaysIsAddressedAndNamed) {
    const auto shard = make_shared_shard(log_, "c", {kSelf, kOther});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    ASSERT_TRUE(agree(shard, change(shard, ChangeKind::kPromote, kSelf)));
    ASSERT_TRUE(eventually([&] { return !other_.told.lock()->empty(); }));
    const auto message = decode_shard_message(other_.told.lock()->front());
    ASSERT_TRUE(message.ok());
    EXPECT_EQ(message->shard, shard);
    EXPECT_EQ(message->message.from, kSelf);
    EXPECT_EQ(message->message.to, kOther);
    const auto record = log_.published()->state.collection("c");
    const auto options = directory().options_of(*record)(ShardId(0));
    ASSERT_TRUE(options);
    EXPECT_EQ(options->self, kSelf);
    EXPECT_EQ(options->start, ReplicaPeer::start_of(kSelf));
    EXPECT_EQ(options->boot_id, "boot");
    EXPECT_EQ(options->set, set(shard));
    options->port->propose(change(shard, ChangeKind::kRemove, kOther));
    const auto proposed = *peer_->proposed.lock();
    ASSERT_FALSE(proposed.empty());
    EXPECT_EQ(proposed.back().shard, shard);
    EXPECT_EQ(proposed.back().change.peer, kOther);
}

TEST_F(ReplicaDirectoryTest, ARemovedCopyLetsTheOthersGoOn) {
    const auto shard = make_shared_shard(log_, "c", {kOther, kSelf});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    auto removal = change(shard, ChangeKind::kRemove, kSelf);
    removal.start = {};
    removal.lease_ms = 500;
    ASSERT_TRUE(agree(shard, removal));
    // Told before the entry is answered, and whatever becomes of the copy here.
    const auto told = *other_.told.lock();
    ASSERT_FALSE(told.empty());
    const auto message = decode_shard_message(told.back());
    ASSERT_TRUE(message.ok());
    EXPECT_EQ(message->shard, shard);
    EXPECT_EQ(message->message.kind, replication::MessageKind::kReleased);
    EXPECT_EQ(message->message.to, kOther);
    EXPECT_EQ(message->message.incarnation, replication::Incarnation(2));
    // Again for a copy that was not there to hear it.
    replication::Message asked;
    asked.kind = replication::MessageKind::kReleaseRequest;
    asked.from = kOther;
    asked.to = kSelf;
    directory().take(kOther, encode(ShardMessage{shard, asked}));
    ASSERT_EQ(other_.told.lock()->size(), told.size() + 1);
    EXPECT_EQ(other_.told.lock()->back(), told.back());
}

TEST_F(ReplicaDirectoryTest, MessagesReachTheCopyTheyAreFor) {
    const auto shard = make_shared_shard(log_, "c", {kOther, kSelf});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    // An append of a newer epoch than the copy knows: it is answered by its sender's number.
    replication::Message append;
    append.kind = replication::MessageKind::kAppend;
    append.from = kOther;
    append.to = kSelf;
    append.epoch = Epoch(1);
    const auto answers = [&] { return other_.told.lock()->size(); };
    const auto tell = [&](PeerId from, const GlobalShardId& name) {
        directory().take(from, encode(ShardMessage{name, append}));
    };
    tell(kOther, shard);
    ASSERT_TRUE(eventually([&] { return answers() > 0; }));
    const auto answer = decode_shard_message(other_.told.lock()->front());
    ASSERT_TRUE(answer.ok());
    EXPECT_EQ(answer->message.to, kOther);
    const auto before = answers();
    tell(kSelf, shard);                         // not from whom it names
    tell(kOther, {shard.uid, 5, ShardId(0)});   // another life
    tell(kOther, {shard.uid, 77, ShardId(9)});  // no such shard
    directory().take(kOther, "not a message");
    append.to = kOther;
    tell(kOther, shard);  // for another peer
    append.to = kSelf;
    tell(kOther, shard);
    ASSERT_TRUE(eventually([&] { return answers() > before; }));
    EXPECT_EQ(answers(), before + 1) << "none but the last was answered";
}

TEST_F(ReplicaDirectoryTest, ReadsNeedALeaseWhoseEntriesAreKnownHere) {
    make_shared_shard(log_, "c", {kOther, kSelf});
    const auto record = log_.published()->state.collection("c");
    auto* port = directory().options_of(*record)(ShardId(0))->port;
    EXPECT_FALSE(port->lease_valid());
    auto now = SystemClock::instance().now();
    const auto ask = [&] {
        now += std::chrono::milliseconds(1);  // a later lease takes the place of the one before
        return directory().lease().ask({}, 1, directory().applied(), now).lease.number;
    };
    directory().lease().on_grant({ask(), log_.published()->index + 1}, now);
    EXPECT_FALSE(port->lease_valid()) << "an entry is missing here";
    directory().lease().on_grant({ask(), log_.published()->index}, now);
    EXPECT_TRUE(port->lease_valid());
}

TEST_F(ReplicaDirectoryTest, OnlyCopiesHereAreReportedWhileTheyAreOpen) {
    const auto mine = make_shared_shard(log_, "c", {kSelf, kOther});
    make_shared_shard(log_, "d", {kOther});
    ASSERT_TRUE(eventually([&] { return is_open(mine); }));
    ASSERT_EQ(directory().reports().size(), 1U);
    EXPECT_EQ(directory().reports().front().shard, mine);
    EXPECT_EQ(directory().reports().front().report.start, ReplicaPeer::start_of(kSelf));
    const auto removed = await_reply<bool>([&](auto reply) {
        log_.propose(meta::RemoveCollection{"c"}, Deadline::never(), std::move(reply));
    });
    ASSERT_TRUE(removed.ok());
    EXPECT_TRUE(directory().reports().empty());
}

TEST_F(ReplicaDirectoryTest, ShardsAreHandedToMembersThatAreThere) {
    const auto shard = make_shared_shard(log_, "c", {kSelf, kOther});
    make_shared_shard(log_, "alone", {kSelf});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    EXPECT_EQ(directory().transfer_leadership(), 1U);
    peer_->calls.gone = {kOther};
    EXPECT_EQ(directory().transfer_leadership(), 0U) << "nobody could take it";
    peer_->calls.gone.clear();
    ASSERT_TRUE(agree(shard, change(shard, ChangeKind::kPromote, kOther)));
    EXPECT_EQ(directory().transfer_leadership(), 0U) << "it is handed over";
}

}  // namespace
}  // namespace qdrantd::cluster
