// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/replication/describe.hpp>

#include "cluster/testing/replica_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;

class ReplicaDirectoryTest : public ::testing::Test {
  protected:
    ReplicaDirectoryTest() {
        for (const auto peer : {kSelf, kOther}) {
            const auto put = sync_wait<bool>([&](auto reply) {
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
    /// Returns a change that is based on the newest replica set.
    replication::SetChange change(const GlobalShardId& shard, ChangeKind kind, PeerId peer) {
        const auto current = set(shard);
        replication::SetChange result;
        result.kind = kind;
        result.epoch = current.epoch;
        result.version = current.version;
        result.peer = peer;
        result.start = ReplicaPeer::start_of(peer);
        return result;
    }
    bool commit_change(const GlobalShardId& shard, const replication::SetChange& change) {
        meta::ChangeReplicas entry;
        entry.changes = {{"c", shard.incarnation, shard.shard, change}};
        const auto done = sync_wait<bool>(
            [&](auto reply) { log_.propose(entry, Deadline::never(), std::move(reply)); });
        return done.ok() && *done;
    }
    bool is_open(const GlobalShardId& shard) {
        const auto replica = directory().local_replica(shard);
        return replica && replica->report();
    }

    TestDirectory directory_;
    FakeLog log_{std::make_shared<CommittedEntries>()};
    MessageRecorder other_;
    std::unique_ptr<ReplicaPeer> peer_;
};

TEST_F(ReplicaDirectoryTest, PassesReplicaSetChangesToLocalReplica) {
    const auto shard = make_shared_shard(log_, "c", {kOther, kSelf});
    const auto current_set = directory().set_of(shard);
    EXPECT_EQ(current_set()->primary, kOther);
    EXPECT_EQ(current_set()->replicas.size(), 2U);
    EXPECT_EQ(directory().applied(), log_.published()->index);
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    ASSERT_TRUE(commit_change(shard, change(shard, ChangeKind::kPromote, kSelf)));
    EXPECT_EQ(current_set()->primary, kSelf) << "the set is updated before the proposal completes";
    EXPECT_EQ(directory().applied(), log_.published()->index);
    // The new primary appends an entry of its own for the other replica.
    EXPECT_TRUE(eventually([&] {
        const auto report = directory().local_replica(shard)->report();
        return report && report->epoch == Epoch(2) && report->appended.seq > OpSeq(0);
    }));
}

TEST_F(ReplicaDirectoryTest, AShardThatIsNotKnownHasAnEmptySet) {
    const auto current_set = directory().set_of({900, 1, ShardId(3)});
    EXPECT_TRUE(current_set()->replicas.empty());
    EXPECT_EQ(current_set()->primary, replication::kNoPeer);
    EXPECT_EQ(directory().local_replica({900, 1, ShardId(3)}), nullptr);
}

TEST_F(ReplicaDirectoryTest, AddressesOutgoingMessages) {
    const auto shard = make_shared_shard(log_, "c", {kSelf, kOther});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    ASSERT_TRUE(commit_change(shard, change(shard, ChangeKind::kPromote, kSelf)));
    ASSERT_TRUE(eventually([&] { return !other_.messages.lock()->empty(); }));
    const auto message = from_wire<ShardMessage>(other_.messages.lock()->front());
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

TEST_F(ReplicaDirectoryTest, RemovedReplicaReleasesItsLease) {
    const auto shard = make_shared_shard(log_, "c", {kOther, kSelf});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    auto removal = change(shard, ChangeKind::kRemove, kSelf);
    removal.start = {};
    removal.lease_ms = 500;
    ASSERT_TRUE(commit_change(shard, removal));
    // The release is sent before the proposal completes, whatever happens to the local replica.
    const auto sent = *other_.messages.lock();
    ASSERT_FALSE(sent.empty());
    const auto message = from_wire<ShardMessage>(sent.back());
    ASSERT_TRUE(message.ok());
    EXPECT_EQ(message->shard, shard);
    EXPECT_EQ(message->message.kind, replication::MessageKind::kReleased);
    EXPECT_EQ(message->message.to, kOther);
    EXPECT_EQ(message->message.incarnation, replication::Incarnation(2));
    // The release is repeated for a replica that missed it.
    replication::Message request;
    request.kind = replication::MessageKind::kReleaseRequest;
    request.from = kOther;
    request.to = kSelf;
    directory().receive(kOther, encode(ShardMessage{shard, request}));
    ASSERT_EQ(other_.messages.lock()->size(), sent.size() + 1);
    EXPECT_EQ(other_.messages.lock()->back(), sent.back());
}

TEST_F(ReplicaDirectoryTest, DeliversMessagesOnlyToAddressedReplica) {
    const auto shard = make_shared_shard(log_, "c", {kOther, kSelf});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    // The replica responds to the sender of an append.
    replication::Message append;
    append.kind = replication::MessageKind::kAppend;
    append.from = kOther;
    append.to = kSelf;
    append.epoch = Epoch(1);
    const auto response_count = [&] { return other_.messages.lock()->size(); };
    const auto deliver = [&](PeerId from, const GlobalShardId& name) {
        directory().receive(from, encode(ShardMessage{name, append}));
    };
    deliver(kOther, shard);
    ASSERT_TRUE(eventually([&] { return response_count() > 0; }));
    const auto response = from_wire<ShardMessage>(other_.messages.lock()->front());
    ASSERT_TRUE(response.ok());
    EXPECT_EQ(response->message.to, kOther);
    const auto before = response_count();
    deliver(kSelf, shard);                         // the sender does not match the message
    deliver(kOther, {shard.uid, 5, ShardId(0)});   // another incarnation
    deliver(kOther, {shard.uid, 77, ShardId(9)});  // no such shard
    directory().receive(kOther, "not a message");
    append.to = kOther;
    deliver(kOther, shard);  // for another peer
    append.to = kSelf;
    deliver(kOther, shard);
    ASSERT_TRUE(eventually([&] { return response_count() > before; }));
    EXPECT_EQ(response_count(), before + 1) << "only the last message gets a response";
}

TEST_F(ReplicaDirectoryTest, LeaseIsValidOnlyAfterItsIndexIsApplied) {
    make_shared_shard(log_, "c", {kOther, kSelf});
    const auto record = log_.published()->state.collection("c");
    auto* port = directory().options_of(*record)(ShardId(0))->port;
    EXPECT_FALSE(port->lease_valid());
    auto now = SystemClock::instance().now();
    const auto request_lease = [&] {
        now += std::chrono::milliseconds(1);  // a later lease replaces the earlier one
        return directory().lease().make_request({}, 1, directory().applied(), now).lease.number;
    };
    directory().lease().on_grant({request_lease(), log_.published()->index + 1}, now);
    EXPECT_FALSE(port->lease_valid()) << "an entry has not been applied yet";
    directory().lease().on_grant({request_lease(), log_.published()->index}, now);
    EXPECT_TRUE(port->lease_valid());
}

TEST_F(ReplicaDirectoryTest, ReportsOnlyOpenLocalReplicas) {
    const auto local = make_shared_shard(log_, "c", {kSelf, kOther});
    make_shared_shard(log_, "d", {kOther});
    ASSERT_TRUE(eventually([&] { return is_open(local); }));
    ASSERT_EQ(directory().reports().size(), 1U);
    EXPECT_EQ(directory().reports().front().shard, local);
    EXPECT_EQ(directory().reports().front().report.start, ReplicaPeer::start_of(kSelf));
    const auto removed = sync_wait<bool>([&](auto reply) {
        log_.propose(meta::RemoveCollection{"c"}, Deadline::never(), std::move(reply));
    });
    ASSERT_TRUE(removed.ok());
    EXPECT_TRUE(directory().reports().empty());
}

TEST_F(ReplicaDirectoryTest, TransfersLeadershipOnlyToReachableReplicas) {
    const auto shard = make_shared_shard(log_, "c", {kSelf, kOther});
    make_shared_shard(log_, "alone", {kSelf});
    ASSERT_TRUE(eventually([&] { return is_open(shard); }));
    EXPECT_EQ(directory().transfer_leadership(), 1U);
    peer_->calls.refusing = {kOther};
    EXPECT_EQ(directory().transfer_leadership(), 0U) << "no replica can take over";
    peer_->calls.refusing.clear();
    ASSERT_TRUE(commit_change(shard, change(shard, ChangeKind::kPromote, kOther)));
    EXPECT_EQ(directory().transfer_leadership(), 0U) << "leadership has been transferred";
}

}  // namespace
}  // namespace qdrantd::cluster
