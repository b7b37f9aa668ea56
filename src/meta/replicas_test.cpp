// SPDX-License-Identifier: Apache-2.0
// Replica sets in the metadata: starts of processes, changes of sets, removed peers, old forms.
#include <gtest/gtest.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/meta/replica_codec.hpp>
#include <qdrantd/meta/state.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

namespace qdrantd::meta {
namespace {

using replication::ChangeKind;
using replication::ReplicaState;
using replication::Incarnation;
using replication::ProcessStart;
using replication::ReplicaSet;
using replication::SetChange;
using replication::SetVersion;

constexpr PeerId kOne(1);
constexpr PeerId kTwo(2);
constexpr PeerId kThree(3);

model::CollectionConfig config(std::uint32_t factor = 1) {
    model::CollectionConfig made;
    made.params.vectors.single = true;
    made.params.vectors.by_name[""] = {.size = 4, .distance = model::Distance::kDot};
    made.params.write_consistency_factor = factor;
    return made;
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
        apply(CreateCollection{"c", config(factor), {{ShardId(0), members}}, 77});
    }
    [[nodiscard]] ReplicaSet set() const { return state_.collection("c")->shards.front().set; }
    [[nodiscard]] SetChange made(ChangeKind kind, PeerId peer) const {
        const auto now = set();
        SetChange change;
        change.kind = kind;
        change.epoch = now.epoch;
        change.version = now.version;
        change.peer = peer;
        if (const auto* copy = now.find(peer)) change.incarnation = copy->incarnation;
        return change;
    }
    bool change(const SetChange& one, std::uint64_t term = 4, std::uint64_t lease_term = 4) {
        return *apply(ChangeReplicas{{{"c", 77, ShardId(0), one}}, lease_term}, term).answer;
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
    EXPECT_EQ(apply(PeerStarted{PeerId(9), ProcessStart(1)}).answer.error().code,
              ErrorCode::kPreconditionFailed);
    apply(RemovePeer{kOne});
    EXPECT_EQ(state_.started(kOne), ProcessStart(0));
}

TEST_F(ReplicasTest, ACreationGivesTheReignToTheProcessThatRuns) {
    start(kTwo, 22);
    create({kTwo, kOne}, 2);
    EXPECT_EQ(set().primary, kTwo);
    EXPECT_EQ(set().primary_start, ProcessStart(22));
    EXPECT_EQ(set().write_consistency_factor, 2U);
    EXPECT_EQ(set().in_sync_count(), 2U);
    EXPECT_EQ(state_.collection("c")->shards.front().peers(), (std::vector{kTwo, kOne}));
}

TEST_F(ReplicasTest, AWriteConsistencyFactorReachesTheSets) {
    create({kOne, kTwo});
    const auto outcome = apply(SetCollectionConfig{"c", 1, config(2), 77});
    EXPECT_EQ(outcome.deltas,
              (std::vector<Delta>{CollectionConfigChanged{"c"}, PlacementChanged{"c"}}));
    EXPECT_EQ(set().write_consistency_factor, 2U);
    EXPECT_EQ(set().version, SetVersion(2));
    EXPECT_EQ(apply(SetCollectionConfig{"c", 2, config(2), 77}).deltas,
              (std::vector<Delta>{CollectionConfigChanged{"c"}}));
}

TEST_F(ReplicasTest, AChangeAppliesToTheSetItWasMadeForOnly) {
    create({kOne, kTwo});
    const auto remove = made(ChangeKind::kRemove, kTwo);
    EXPECT_FALSE(*apply(ChangeReplicas{{{"c", 78, ShardId(0), remove}}, 0}).answer);
    EXPECT_FALSE(*apply(ChangeReplicas{{{"d", 77, ShardId(0), remove}}, 0}).answer);
    EXPECT_FALSE(*apply(ChangeReplicas{{{"c", 77, ShardId(1), remove}}, 0}).answer);
    const auto before = state_;
    EXPECT_TRUE(change(remove));
    EXPECT_TRUE(before.collection("c")->shards.front().set.in_sync(kTwo));
    EXPECT_FALSE(set().in_sync(kTwo));
    const auto outcome = apply(ChangeReplicas{{{"c", 77, ShardId(0), remove}}, 0});
    EXPECT_FALSE(*outcome.answer);
    EXPECT_TRUE(outcome.deltas.empty());
}

TEST_F(ReplicasTest, ALeaseOfAnotherTermCountsInFull) {
    create({kOne, kTwo, kThree});
    auto remove = made(ChangeKind::kRemove, kTwo);
    remove.lease_ms = 300;
    EXPECT_TRUE(change(remove, 4, 4));
    EXPECT_EQ(set().find(kTwo)->lease_ms, 300U);
    remove = made(ChangeKind::kRemove, kThree);
    remove.lease_ms = 300;
    EXPECT_TRUE(change(remove, 5, 4));
    EXPECT_EQ(set().find(kThree)->lease_ms, kLongestLeaseMs);
}

TEST_F(ReplicasTest, SeveralShardsChangeInOneEntryAndVoidOnesDoNotHinder) {
    apply(CreateCollection{
        "c", config(), {{ShardId(0), {kOne, kTwo}}, {ShardId(1), {kTwo, kOne}}}, 77});
    const auto remove = made(ChangeKind::kRemove, kTwo);
    auto promote = made(ChangeKind::kPromote, kOne);
    promote.removed = kTwo;
    promote.start = ProcessStart(11);
    const auto outcome = apply(ChangeReplicas{{{"c", 77, ShardId(0), remove},
                                               {"c", 77, ShardId(0), remove},
                                               {"c", 77, ShardId(1), promote}},
                                              0});
    EXPECT_TRUE(*outcome.answer);
    EXPECT_EQ(outcome.deltas, (std::vector<Delta>{PlacementChanged{"c"}}));
    const auto& second = state_.collection("c")->shards.back().set;
    EXPECT_EQ(second.primary, kOne);
    EXPECT_EQ(second.primary_start, ProcessStart(11));
    EXPECT_EQ(second.in_sync_count(), 1U);
}

TEST_F(ReplicasTest, NobodyOutsideTheClusterGetsACopy) {
    create({kOne});
    auto add = made(ChangeKind::kSetState, PeerId(9));
    EXPECT_FALSE(change(add));
    add.peer = kThree;
    EXPECT_TRUE(change(add));
    EXPECT_EQ(set().find(kThree)->state, ReplicaState::kCatchingUp);
    apply(RemovePeer{kThree});
    EXPECT_FALSE(change(made(ChangeKind::kAdmit, kThree)));
}

TEST_F(ReplicasTest, TheReignOfARemovedPeerGoesToAnotherMember) {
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
    // One that does not reign just goes.
    apply(RemovePeer{kThree});
    EXPECT_EQ(set().epoch, Epoch(2));
    EXPECT_EQ(state_.collection("c")->shards.front().peers(), std::vector{kTwo});
}

TEST_F(ReplicasTest, NobodyReignsAfterTheLastMemberAndThatIsCounted) {
    create({kOne, kTwo, kThree});
    // Two and Three lag, each by another part that is not known here; Two was not filled again yet.
    EXPECT_TRUE(change(made(ChangeKind::kRemove, kTwo)));
    EXPECT_TRUE(change(made(ChangeKind::kRemove, kThree)));
    EXPECT_TRUE(change(made(ChangeKind::kSetState, kTwo)));
    apply(RemovePeer{kOne});
    EXPECT_EQ(set().primary, replication::kNoPeer);
    EXPECT_EQ(set().in_sync_count(), 0U);
    EXPECT_EQ(set().forced_promotions, 1U);
    EXPECT_EQ(set().find(kTwo)->state, ReplicaState::kDead);
    EXPECT_EQ(set().find(kThree)->state, ReplicaState::kDead);
    // One of them is the operator's choice.
    const auto lost = state_;
    auto force = made(ChangeKind::kForcePromote, kThree);
    EXPECT_TRUE(change(force));
    EXPECT_EQ(set().primary, kThree);
    state_ = lost;
    apply(RemovePeer{kTwo});
    apply(RemovePeer{kThree});
    EXPECT_EQ(set().forced_promotions, 1U) << "what was lost already is lost once";
    EXPECT_TRUE(state_.collection("c")->shards.front().peers().empty());
}

TEST_F(ReplicasTest, ACopyThatWasNeverFilledDoesNotReign) {
    create({kOne});
    Transfer transfer;
    transfer.key = {ShardId(0), std::nullopt, kOne, kTwo};
    EXPECT_TRUE(*apply(StartTransfer{"c", 77, transfer}).answer);
    apply(RemovePeer{kOne});
    EXPECT_EQ(set().in_sync_count(), 0U);
    EXPECT_EQ(set().primary, replication::kNoPeer);
    EXPECT_EQ(set().find(kTwo)->state, ReplicaState::kDead);
    EXPECT_TRUE(state_.collection("c")->transfers.empty());
}

TEST_F(ReplicasTest, CopiesOfAPeerThatIsNotKnownCanBePurged) {
    create({kOne, kTwo});
    state_.become_only_peer(kOne, "http://one/");
    EXPECT_TRUE(state_.has_replicas(kTwo));
    EXPECT_TRUE(*apply(RemovePeer{kTwo}).answer);
    EXPECT_FALSE(state_.has_replicas(kTwo));
    EXPECT_FALSE(*apply(RemovePeer{kTwo}).answer);
}

TEST_F(ReplicasTest, NobodyReignsInAClusterThatBeginsAnew) {
    start(kOne, 11);
    create({kOne, kTwo});
    const auto version = set().version;
    auto founded = state_;
    founded.found_cluster(kThree, "http://three/");
    const auto alone = founded.collection("c")->shards.front();
    EXPECT_TRUE(alone.is_only_on(kThree));
    EXPECT_EQ(alone.set.primary, kThree);
    EXPECT_EQ(alone.set.primary_start, ProcessStart(0));
    EXPECT_GT(alone.set.epoch, Epoch(1));
    state_.become_only_peer(kOne, "http://one/");
    EXPECT_EQ(set().primary, kOne);
    EXPECT_EQ(set().primary_start, ProcessStart(0));
    EXPECT_GT(set().version, version);
    EXPECT_EQ(state_.started(kOne), ProcessStart(0));
}

TEST_F(ReplicasTest, EpochsOfAClusterThatBeginsAnewWereNeverGivenBefore) {
    create({kOne, kTwo});
    auto left = state_;    // goes on without the survivor, for long
    auto second = state_;  // of another survivor
    const auto epoch_in = [](const State& state, std::size_t shard) {
        return state.collection("c")->shards.at(shard).set.epoch;
    };
    const auto primary_term = [](State& state, int count) {
        for (int i = 0; i < count; ++i) {
            const auto& now = state.collection("c")->shards.front().set;
            SetChange change;
            change.kind = ChangeKind::kPromote;
            change.epoch = now.epoch;
            change.version = now.version;
            change.peer = kTwo;
            const ReplicaChange one{"c", state.collection("c")->incarnation, ShardId(0), change};
            ASSERT_TRUE(*state.apply({{}, ChangeReplicas{{one}}}).answer);
        }
    };
    primary_term(left, 1000);
    state_.become_only_peer(kOne, "http://one/");
    second.become_only_peer(kTwo, "http://two/");
    EXPECT_GT(epoch_in(state_, 0), epoch_in(left, 0));
    const auto apart = std::max(epoch_in(state_, 0), epoch_in(second, 0)).value -
                       std::min(epoch_in(state_, 0), epoch_in(second, 0)).value;
    EXPECT_GT(apart, std::uint64_t{1} << 31U);
    // It is kept, and holds for what is made later, whose number the others may have given, too.
    const auto before = state_.first_epoch();
    const auto decoded = State::decode(state_.encode());
    ASSERT_TRUE(decoded.ok());
    EXPECT_EQ(decoded->first_epoch(), before);
    apply(CreateCollection{"d", config(1), {{ShardId(0), {kOne}}}, 5});
    EXPECT_EQ(state_.collection("d")->shards.front().set.epoch, before);
    // And again.
    state_.become_only_peer(kOne, "http://one/");
    EXPECT_GT(state_.first_epoch(), before);
}

TEST_F(ReplicasTest, SetsAndStartsSurviveSnapshotsAndRows) {
    start(kTwo, 22);
    create({kOne, kTwo, kThree}, 2);
    change(made(ChangeKind::kRemove, kTwo));
    const auto decoded = State::decode(state_.encode());
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    EXPECT_EQ(*decoded, state_);
    EXPECT_EQ(decoded->hash(), state_.hash());
    State loaded;
    for (const auto& row : state_.rows_since({}))
        ASSERT_TRUE(loaded.load_row(row.key, *row.value).ok());
    EXPECT_EQ(loaded, state_);
    // Both tables count in the hash.
    auto other = state_;
    other.apply({{}, PeerStarted{kTwo, ProcessStart(23)}});
    EXPECT_NE(other.hash(), state_.hash());
}

TEST(MetaFormats, UnknownWordsAreRefused) {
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
    ByteReader of_set(bytes);
    EXPECT_EQ(read_replica_set(of_set).error().code, ErrorCode::kFormat);
}

/// A record, its placements as lists of peers.
std::string listed_record() {
    std::string bytes;
    ByteWriter out(bytes);
    out.varint(5);  // uid
    out.u64(77);    // incarnation
    out.varint(3);  // version of the configuration
    out.str(model::encode_collection_config(config(3)));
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

void expect_listed(const CollectionRecord& record) {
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
    ASSERT_TRUE(state.load_row("cold", listed_record()).ok());
    expect_listed(*state.collection("old"));

    std::string bytes;
    ByteWriter out(bytes);
    out.u8(1);      // version
    out.varint(0);  // peers
    out.varint(0);  // removed peers
    out.varint(0);  // admissions
    out.varint(6);  // next uid
    out.varint(1);
    out.str("old");
    bytes += listed_record();
    out.varint(0);  // aliases
    out.varint(0);  // cluster keys
    out.varint(0);  // answers
    out.u64(checksum64(bytes));
    const auto decoded = State::decode(bytes);
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    expect_listed(*decoded->collection("old"));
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
    out.str(model::encode_collection_config(config(3)));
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
