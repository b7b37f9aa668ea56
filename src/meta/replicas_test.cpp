// SPDX-License-Identifier: Apache-2.0
// Tests replica sets in the metadata: process starts, set changes, peer removal and old formats.
#include <gtest/gtest.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/meta/replica_codec.hpp>
#include <qdrantd/meta/state.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

#include "meta/testing/test_peers.hpp"

namespace qdrantd::meta {
namespace {

using replication::ChangeKind;
using replication::Incarnation;
using replication::ProcessStart;
using replication::ReplicaSet;
using replication::ReplicaState;
using replication::SetChange;
using replication::SetVersion;

model::CollectionConfig config_with_factor(std::uint32_t factor = 1) {
    model::CollectionConfig result;
    result.params.vectors.single = true;
    result.params.vectors.by_name[""] = {.size = 4, .distance = model::Distance::kDot};
    result.params.write_consistency_factor = factor;
    return result;
}

class ReplicasTest : public ::testing::Test {
  protected:
    ReplicasTest() {
        for (const auto peer : {kOne, kTwo, kThree})
            apply(PutPeer{peer, "http://peer/"});
    }
    Outcome apply(Change change, std::uint64_t term = 0) {
        return state_.apply({{}, std::move(change)}, term);
    }
    void start(PeerId peer, std::uint64_t number) {
        apply(PeerStarted{peer, ProcessStart(number)});
    }
    void create(const std::vector<PeerId>& members, std::uint32_t factor = 1) {
        apply(CreateCollection{"c", config_with_factor(factor), {{ShardId(0), members}}, 77});
    }
    [[nodiscard]] ReplicaSet set() const { return state_.collection("c")->shards.front().set; }
    [[nodiscard]] SetChange make_change(ChangeKind kind, PeerId peer) const {
        const auto current = set();
        SetChange change;
        change.kind = kind;
        change.epoch = current.epoch;
        change.version = current.version;
        change.peer = peer;
        if (const auto* replica = current.find(peer)) change.incarnation = replica->incarnation;
        return change;
    }
    bool change(const SetChange& item, std::uint64_t term = 4, std::uint64_t lease_term = 4) {
        return *apply(ChangeReplicas{{{"c", 77, ShardId(0), item}}, lease_term}, term).result;
    }
    State state_;
};

TEST_F(ReplicasTest, TheNewestStartOfAPeerIsKept) {
    EXPECT_EQ(state_.started(kOne), ProcessStart(0));
    EXPECT_EQ(apply(PeerStarted{kOne, ProcessStart(11)}).deltas,
              (std::vector<Delta>{PeerStartsChanged{}}));
    EXPECT_TRUE(apply(PeerStarted{kOne, ProcessStart(11)}).deltas.empty());
    apply(PeerStarted{kOne, ProcessStart(12)});
    EXPECT_EQ(state_.started(kOne), ProcessStart(12));
    EXPECT_EQ(apply(PeerStarted{PeerId(9), ProcessStart(1)}).result.error().code,
              ErrorCode::kPreconditionFailed);
    apply(RemovePeer{kOne});
    EXPECT_EQ(state_.started(kOne), ProcessStart(0));
}

TEST_F(ReplicasTest, CreationPromotesRunningProcess) {
    start(kTwo, 22);
    create({kTwo, kOne}, 2);
    EXPECT_EQ(set().primary, kTwo);
    EXPECT_EQ(set().primary_start, ProcessStart(22));
    EXPECT_EQ(set().write_consistency_factor, 2U);
    EXPECT_EQ(set().in_sync_count(), 2U);
    EXPECT_EQ(state_.collection("c")->shards.front().peers(), (std::vector{kTwo, kOne}));
}

TEST_F(ReplicasTest, WriteConsistencyFactorPropagatesToSets) {
    create({kOne, kTwo});
    const auto outcome = apply(SetCollectionConfig{"c", 1, config_with_factor(2), 77});
    EXPECT_EQ(outcome.deltas,
              (std::vector<Delta>{CollectionConfigChanged{"c"}, PlacementChanged{"c"}}));
    EXPECT_EQ(set().write_consistency_factor, 2U);
    EXPECT_EQ(set().version, SetVersion(2));
    EXPECT_EQ(apply(SetCollectionConfig{"c", 2, config_with_factor(2), 77}).deltas,
              (std::vector<Delta>{CollectionConfigChanged{"c"}}));
}

TEST_F(ReplicasTest, AChangeAppliesToTheSetItWasMadeForOnly) {
    create({kOne, kTwo});
    const auto remove = make_change(ChangeKind::kRemove, kTwo);
    EXPECT_FALSE(*apply(ChangeReplicas{{{"c", 78, ShardId(0), remove}}, 0}).result);
    EXPECT_FALSE(*apply(ChangeReplicas{{{"d", 77, ShardId(0), remove}}, 0}).result);
    EXPECT_FALSE(*apply(ChangeReplicas{{{"c", 77, ShardId(1), remove}}, 0}).result);
    const auto before = state_;
    EXPECT_TRUE(change(remove));
    EXPECT_TRUE(before.collection("c")->shards.front().set.in_sync(kTwo));
    EXPECT_FALSE(set().in_sync(kTwo));
    const auto outcome = apply(ChangeReplicas{{{"c", 77, ShardId(0), remove}}, 0});
    EXPECT_FALSE(*outcome.result);
    EXPECT_TRUE(outcome.deltas.empty());
}

TEST_F(ReplicasTest, ALeaseOfAnotherTermCountsInFull) {
    create({kOne, kTwo, kThree});
    auto remove = make_change(ChangeKind::kRemove, kTwo);
    remove.lease_ms = 300;
    EXPECT_TRUE(change(remove, 4, 4));
    EXPECT_EQ(set().find(kTwo)->lease_ms, 300U);
    remove = make_change(ChangeKind::kRemove, kThree);
    remove.lease_ms = 300;
    EXPECT_TRUE(change(remove, 5, 4));
    EXPECT_EQ(set().find(kThree)->lease_ms, kLongestLeaseMs);
}

TEST_F(ReplicasTest, VoidChangeDoesNotBlockOthersInSameEntry) {
    apply(CreateCollection{
        "c", config_with_factor(), {{ShardId(0), {kOne, kTwo}}, {ShardId(1), {kTwo, kOne}}}, 77});
    const auto remove = make_change(ChangeKind::kRemove, kTwo);
    auto promote = make_change(ChangeKind::kPromote, kOne);
    promote.removed = kTwo;
    promote.start = ProcessStart(11);
    const auto outcome = apply(ChangeReplicas{{{"c", 77, ShardId(0), remove},
                                               {"c", 77, ShardId(0), remove},
                                               {"c", 77, ShardId(1), promote}},
                                              0});
    EXPECT_TRUE(*outcome.result);
    EXPECT_EQ(outcome.deltas, (std::vector<Delta>{PlacementChanged{"c"}}));
    const auto& second = state_.collection("c")->shards.back().set;
    EXPECT_EQ(second.primary, kOne);
    EXPECT_EQ(second.primary_start, ProcessStart(11));
    EXPECT_EQ(second.in_sync_count(), 1U);
}

TEST_F(ReplicasTest, NonMemberGetsNoReplica) {
    create({kOne});
    auto add = make_change(ChangeKind::kSetState, PeerId(9));
    EXPECT_FALSE(change(add));
    add.peer = kThree;
    EXPECT_TRUE(change(add));
    EXPECT_EQ(set().find(kThree)->state, ReplicaState::kCatchingUp);
    apply(RemovePeer{kThree});
    EXPECT_FALSE(change(make_change(ChangeKind::kAdmit, kThree)));
}

TEST_F(ReplicasTest, RemovingPrimaryPeerPromotesAnotherReplica) {
    start(kTwo, 22);
    create({kOne, kTwo, kThree});
    apply(RemovePeer{kOne});
    EXPECT_EQ(set().primary, kTwo);
    EXPECT_EQ(set().primary_start, ProcessStart(22));
    EXPECT_EQ(set().epoch, Epoch(2));
    EXPECT_EQ(set().forced_promotions, 0U);
    EXPECT_EQ(set().find(kOne)->state, ReplicaState::kDropped);
    EXPECT_EQ(set().find(kOne)->lease_ms, kLongestLeaseMs);
    EXPECT_FALSE(state_.has_replicas(kOne));
    // Removing a follower does not change the epoch.
    apply(RemovePeer{kThree});
    EXPECT_EQ(set().epoch, Epoch(2));
    EXPECT_EQ(state_.collection("c")->shards.front().peers(), std::vector{kTwo});
}

TEST_F(ReplicasTest, LosingLastInSyncReplicaLeavesNoPrimaryAndIsCounted) {
    create({kOne, kTwo, kThree});
    // Replicas 2 and 3 each lag by an unknown amount, and replica 2 has not caught up again yet.
    EXPECT_TRUE(change(make_change(ChangeKind::kRemove, kTwo)));
    EXPECT_TRUE(change(make_change(ChangeKind::kRemove, kThree)));
    EXPECT_TRUE(change(make_change(ChangeKind::kSetState, kTwo)));
    apply(RemovePeer{kOne});
    EXPECT_EQ(set().primary, replication::kNoPeer);
    EXPECT_EQ(set().in_sync_count(), 0U);
    EXPECT_EQ(set().forced_promotions, 1U);
    EXPECT_EQ(set().find(kTwo)->state, ReplicaState::kDead);
    EXPECT_EQ(set().find(kThree)->state, ReplicaState::kDead);
    // An operator may promote either of them.
    const auto lost = state_;
    auto force = make_change(ChangeKind::kForcePromote, kThree);
    EXPECT_TRUE(change(force));
    EXPECT_EQ(set().primary, kThree);
    state_ = lost;
    apply(RemovePeer{kTwo});
    apply(RemovePeer{kThree});
    EXPECT_EQ(set().forced_promotions, 1U) << "the loss is counted only once";
    EXPECT_TRUE(state_.collection("c")->shards.front().peers().empty());
}

TEST_F(ReplicasTest, IncompleteReplicaIsNotPromoted) {
    create({kOne});
    Transfer transfer;
    transfer.key = {ShardId(0), std::nullopt, kOne, kTwo};
    EXPECT_TRUE(*apply(StartTransfer{"c", 77, transfer}).result);
    apply(RemovePeer{kOne});
    EXPECT_EQ(set().in_sync_count(), 0U);
    EXPECT_EQ(set().primary, replication::kNoPeer);
    EXPECT_EQ(set().find(kTwo)->state, ReplicaState::kDead);
    EXPECT_TRUE(state_.collection("c")->transfers.empty());
}

TEST_F(ReplicasTest, PurgesReplicasOfUnknownPeer) {
    create({kOne, kTwo});
    state_.become_only_peer(kOne, "http://one/");
    EXPECT_TRUE(state_.has_replicas(kTwo));
    EXPECT_TRUE(*apply(RemovePeer{kTwo}).result);
    EXPECT_FALSE(state_.has_replicas(kTwo));
    EXPECT_FALSE(*apply(RemovePeer{kTwo}).result);
}

TEST_F(ReplicasTest, ReinitializedClusterHasNoActivePrimary) {
    start(kOne, 11);
    create({kOne, kTwo});
    const auto version = set().version;
    auto founded = state_;
    founded.found_cluster(kThree, "http://three/");
    const auto placement = founded.collection("c")->shards.front();
    EXPECT_TRUE(placement.is_only_on(kThree));
    EXPECT_EQ(placement.set.primary, kThree);
    EXPECT_EQ(placement.set.primary_start, ProcessStart(0));
    EXPECT_GT(placement.set.epoch, Epoch(1));
    state_.become_only_peer(kOne, "http://one/");
    EXPECT_EQ(set().primary, kOne);
    EXPECT_EQ(set().primary_start, ProcessStart(0));
    EXPECT_GT(set().version, version);
    EXPECT_EQ(state_.started(kOne), ProcessStart(0));
}

TEST_F(ReplicasTest, ReinitializedClusterUsesUnissuedEpochs) {
    create({kOne, kTwo});
    auto remainder = state_;  // Continues for a long time without the survivor.
    auto second = state_;     // Belongs to another survivor.
    const auto epoch_in = [](const State& state, std::size_t shard) {
        return state.collection("c")->shards.at(shard).set.epoch;
    };
    const auto promote_repeatedly = [](State& state, int count) {
        for (int i = 0; i < count; ++i) {
            const auto& current = state.collection("c")->shards.front().set;
            SetChange change;
            change.kind = ChangeKind::kPromote;
            change.epoch = current.epoch;
            change.version = current.version;
            change.peer = kTwo;
            const ReplicaChange item{"c", state.collection("c")->incarnation, ShardId(0), change};
            ASSERT_TRUE(*state.apply({{}, ChangeReplicas{{item}}}).result);
        }
    };
    promote_repeatedly(remainder, 1000);
    state_.become_only_peer(kOne, "http://one/");
    second.become_only_peer(kTwo, "http://two/");
    EXPECT_GT(epoch_in(state_, 0), epoch_in(remainder, 0));
    const auto apart = std::max(epoch_in(state_, 0), epoch_in(second, 0)).value -
                       std::min(epoch_in(state_, 0), epoch_in(second, 0)).value;
    EXPECT_GT(apart, std::uint64_t{1} << 31U);
    // The first epoch is persistent and also applies to later collections, whose uids the former
    // peers may have assigned too.
    const auto before = state_.first_epoch();
    const auto decoded = State::decode(state_.encode());
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->first_epoch(), before);
    apply(CreateCollection{"d", config_with_factor(1), {{ShardId(0), {kOne}}}, 5});
    EXPECT_EQ(state_.collection("d")->shards.front().set.epoch, before);
    // A second re-initialization raises it again.
    state_.become_only_peer(kOne, "http://one/");
    EXPECT_GT(state_.first_epoch(), before);
}

TEST_F(ReplicasTest, SetsAndStartsSurviveSnapshotsAndRows) {
    start(kTwo, 22);
    create({kOne, kTwo, kThree}, 2);
    change(make_change(ChangeKind::kRemove, kTwo));
    const auto decoded = State::decode(state_.encode());
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    EXPECT_EQ(*decoded, state_);
    EXPECT_EQ(decoded->hash(), state_.hash());
    State loaded;
    for (const auto& row : state_.rows_since({}))
        ASSERT_TRUE(loaded.load_row(row.key, *row.value).ok());
    EXPECT_EQ(loaded, state_);
    // The process starts are part of the hash.
    auto other = state_;
    other.apply({{}, PeerStarted{kTwo, ProcessStart(23)}});
    EXPECT_NE(other.hash(), state_.hash());
}

TEST(MetaFormats, RejectsUnknownEnumValues) {
    std::string bytes;
    ByteWriter out(bytes);
    SetChange change;
    change.kind = static_cast<ChangeKind>(9);
    write_set_change(out, change);
    ByteReader in(bytes);
    EXPECT_EQ(read_set_change(in).error().code, ErrorCode::kFormat);
    bytes.clear();
    ReplicaSet set = ShardPlacement(ShardId(0), {kOne}).set;
    set.replicas.front().state = static_cast<ReplicaState>(7);
    write_replica_set(out, set);
    ByteReader set_reader(bytes);
    EXPECT_EQ(read_replica_set(set_reader).error().code, ErrorCode::kFormat);
}

/// Returns a record in the oldest format, with placements as lists of peers.
std::string legacy_record() {
    std::string bytes;
    ByteWriter out(bytes);
    out.varint(5);  // uid
    out.u64(77);    // incarnation
    out.varint(3);  // config version
    out.str(model::encode_collection_config(config_with_factor(3)));
    out.varint(0);  // payload indexes
    out.varint(2);
    out.varint(0);
    out.varint(2);
    out.u64(8);
    out.u64(7);
    out.varint(1);
    out.varint(0);
    return bytes;
}

void expect_legacy(const CollectionRecord& record) {
    EXPECT_EQ(record.uid, 5U);
    EXPECT_EQ(record.config_version, 3U);
    EXPECT_EQ(record.next_shard, 2U);
    ASSERT_EQ(record.shards.size(), 2U);
    const auto& first = record.shards.front();
    EXPECT_EQ(first.peers(), (std::vector{PeerId(8), PeerId(7)}));
    EXPECT_EQ(first.set.in_sync_count(), 2U);
    EXPECT_EQ(first.set.write_consistency_factor, 3U);
    EXPECT_EQ(first.set.epoch, Epoch(1));
    EXPECT_EQ(first.set.primary_start, ProcessStart(0));
    EXPECT_TRUE(record.shards.back().peers().empty());
}

TEST(MetaFormats, OldRowsAndSnapshotsAreReadable) {
    State state;
    ASSERT_TRUE(state.load_row("cold", legacy_record()).ok());
    expect_legacy(*state.collection("old"));

    std::string bytes;
    ByteWriter out(bytes);
    out.u8(1);      // version
    out.varint(0);  // peers
    out.varint(0);  // removed peers
    out.varint(0);  // admissions
    out.varint(6);  // next uid
    out.varint(1);
    out.str("old");
    bytes += legacy_record();
    out.varint(0);  // aliases
    out.varint(0);  // cluster keys
    out.varint(0);  // proposal results
    out.u64(checksum64(bytes));
    const auto decoded = State::decode(bytes);
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    expect_legacy(*decoded->collection("old"));
    EXPECT_EQ(decoded->next_uid(), 6U);
}

TEST(MetaFormats, OldCommandsAreReadable) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(1);  // version
    out.u64(3);
    out.u64(4);
    out.u8(3);  // create collection
    out.str("c");
    out.str(model::encode_collection_config(config_with_factor(3)));
    out.varint(1);
    out.varint(0);
    out.varint(2);
    out.u64(8);
    out.u64(7);
    out.u64(77);
    const auto decoded = decode_command(bytes);
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    const auto& change = std::get<CreateCollection>(decoded->change);
    EXPECT_EQ(change.incarnation, 77U);
    EXPECT_EQ(change.shards.front().peers(), (std::vector{PeerId(8), PeerId(7)}));
    EXPECT_EQ(change.shards.front().set.write_consistency_factor, 3U);
}

}  // namespace
}  // namespace qdrantd::meta
