// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cstdlib>

#include <qdrantd/base/random.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {
namespace {

model::CollectionConfig config(std::uint32_t size) {
    model::CollectionConfig result;
    result.params.vectors.single = true;
    result.params.vectors.by_name[""] = {.size = size, .distance = model::Distance::kDot};
    return result;
}

Outcome apply(State& state, Change change) { return state.apply({{}, std::move(change)}); }

replication::SetChange sample_set_change() {
    replication::SetChange change;
    change.kind = replication::ChangeKind::kPromote;
    change.epoch = Epoch(3);
    change.version = replication::SetVersion(300);
    change.peer = PeerId(7);
    change.incarnation = replication::Incarnation(2);
    change.start = replication::ProcessStart(70);
    change.removed = PeerId(8);
    change.lease_ms = 900;
    change.state = replication::ReplicaState::kDead;
    return change;
}

ShardPlacement keyed_shard(std::uint32_t shard, model::ShardKey key) {
    ShardPlacement placement(ShardId(shard), {PeerId(8), PeerId(7)});
    placement.key = std::move(key);
    placement.set.replicas.back().state = replication::ReplicaState::kCatchingUp;
    placement.set.replicas.back().in_sync = false;
    return placement;
}

TransferKey sample_transfer_key() { return {ShardId(3), ShardId(4), PeerId(7), PeerId(8)}; }

std::vector<Command> one_of_each() {
    const auto path = *model::JsonPath::parse("a[].b");
    return {
        {{1, 1}, NoOp{}},
        {{1, 2}, PutPeer{PeerId(7), "http://a:6335/"}},
        {{1, 3}, RemovePeer{PeerId(7)}},
        {{1, 4},
         CreateCollection{
             "c", config(4), {{ShardId(0), {PeerId(7), PeerId(8)}}, {ShardId(1), {}}}, 77}},
        {{1, 5}, SetCollectionConfig{"c", 3, config(5), 77}},
        {{1, 6}, RemoveCollection{"c", 78}},
        {{1, 7}, SetFieldIndex{"c", path, model::FieldSchema{.type = model::FieldType::kBool}, 77}},
        {{1, 8}, SetFieldIndex{"c", path, std::nullopt}},
        {{1, 9}, ChangeAliases{{PutAlias{"a", "c"}, RemoveAlias{"b"}, RenameAlias{"a", "d"}}}},
        {{1, 10}, SetClusterKey{"k", "{\"x\":1}"}},
        {{1, 11}, SetClusterKey{"k", std::nullopt}},
        {{1, 12}, AdmitPeer{PeerId(7), "http://b:6335/"}},
        {{1, 13}, PeerStarted{PeerId(7), replication::ProcessStart(70)}},
        {{1, 14}, ChangeReplicas{{{"c", 77, ShardId(1), sample_set_change()}}, 9}},
        {{1, 16}, CreateShardKey{"c", 77, "a", {keyed_shard(0, "a")}}},
        {{1, 17}, RemoveShardKey{"c", 77, 5U}},
        {{1, 18},
         StartTransfer{"c", 77, {sample_transfer_key(), false, TransferMethod::kWalDelta, "{}"}}},
        {{1, 19}, AbortTransfer{"c", 77, sample_transfer_key()}},
        {{1, 20}, RestartTransfer{"c", 77, sample_transfer_key(), TransferMethod::kStreamRecords}},
        {{1, 21}, DropReplica{"c", 77, ShardId(300), PeerId(8)}},
        {{1, 22},
         SetShardStage{"c", 77, sample_transfer_key(), ShardStage::kPartial, ShardStage::kClosing,
                       300}},
        {{1, 23}, MarkTransferFilled{"c", 77, sample_transfer_key()}},
        {{1, 70}, FinishRestore{9, true, true, 2, {{"a", "c"}}, {{"k", "1"}}}},
        {{1, 15}, CreateCollection{"d", config(4), {keyed_shard(3, "a"), keyed_shard(4, 5U)}, 78}},
    };
}

TEST(MetaCommand, RoundTrips) {
    for (const auto& command : one_of_each()) {
        const auto decoded = decode_command(encode(command));
        ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
        EXPECT_EQ(*decoded, command);
    }
}

TEST(MetaCommand, RejectsUnknownKindOrVersionAndWrongLength) {
    auto bytes = encode({{1, 1}, NoOp{}});
    bytes.back() = 99;
    EXPECT_EQ(decode_command(bytes).error().message, "metadata entry of unknown kind 99");
    bytes.front() = 9;
    EXPECT_EQ(decode_command(bytes).error().message,
              "metadata entry of version 9, this build reads 1 to 3");
    for (const auto& command : one_of_each()) {
        const auto encoded = encode(command);
        for (std::size_t size = 0; size < encoded.size(); ++size) {
            EXPECT_FALSE(decode_command(std::string_view(encoded).substr(0, size)).ok());
        }
        EXPECT_FALSE(decode_command(encoded + "x").ok());
    }
}

TEST(MetaState, CollectionsAndAliasesShareOneNameSpace) {
    State state;
    EXPECT_TRUE(*apply(state, CreateCollection{"c", config(4), {}}).result);
    EXPECT_EQ(apply(state, CreateCollection{"c", config(4), {}}).result.error().code,
              ErrorCode::kAlreadyExists);
    EXPECT_TRUE(apply(state, ChangeAliases{{PutAlias{"a", "c"}}}).result.ok());
    EXPECT_EQ(apply(state, CreateCollection{"a", config(4), {}}).result.error().code,
              ErrorCode::kBadInput);
    EXPECT_EQ(apply(state, ChangeAliases{{PutAlias{"c", "c"}}}).result.error().code,
              ErrorCode::kAlreadyExists);
    EXPECT_EQ(apply(state, ChangeAliases{{PutAlias{"x", "a"}}}).result.error().code,
              ErrorCode::kNotFound);
    const auto removed = apply(state, RemoveCollection{"c"});
    EXPECT_TRUE(*removed.result);
    ASSERT_EQ(removed.deltas.size(), 2U);
    EXPECT_EQ(std::get<CollectionRemoved>(removed.deltas.front()).uid, 1U);
    EXPECT_TRUE(state.aliases().empty());
    EXPECT_FALSE(*apply(state, RemoveCollection{"c"}).result);
    EXPECT_TRUE(apply(state, CreateCollection{"c", config(4), {}}).result.ok());
    EXPECT_EQ(state.collections().at("c")->uid, 2U);
}

TEST(MetaState, AliasActionsBeforeAFailingOneStay) {
    State state;
    ASSERT_TRUE(apply(state, CreateCollection{"c", config(4), {}}).result.ok());
    const auto outcome = apply(
        state, ChangeAliases{{PutAlias{"a", "c"}, RenameAlias{"nobody", "x"}, PutAlias{"b", "c"}}});
    EXPECT_EQ(outcome.result.error().message, "Alias nobody does not exists!");
    EXPECT_EQ(state.aliases(), (std::map<std::string, std::string>{{"a", "c"}}));
}

TEST(MetaState, ConfigChangeRequiresExpectedVersion) {
    State state;
    ASSERT_TRUE(apply(state, CreateCollection{"c", config(4), {}}).result.ok());
    EXPECT_TRUE(*apply(state, SetCollectionConfig{"c", 1, config(5)}).result);
    EXPECT_FALSE(*apply(state, SetCollectionConfig{"c", 1, config(6)}).result);
    EXPECT_EQ(state.collections().at("c")->config, config(5));
    EXPECT_FALSE(apply(state, SetCollectionConfig{"d", 1, config(6)}).result.ok());
}

TEST(MetaState, ChangeForOneIncarnationDoesNotAffectAnother) {
    State state;
    const auto path = *model::JsonPath::parse("a");
    ASSERT_TRUE(apply(state, CreateCollection{"c", config(4), {}, 10}).result.ok());
    ASSERT_TRUE(*apply(state, RemoveCollection{"c"}).result);
    ASSERT_TRUE(apply(state, CreateCollection{"c", config(4), {}, 11}).result.ok());
    EXPECT_EQ(state.collection("c")->incarnation, 11U);
    const auto before = state;
    EXPECT_FALSE(*apply(state, SetCollectionConfig{"c", 1, config(5), 10}).result);
    EXPECT_FALSE(*apply(state, SetFieldIndex{"c", path, model::FieldSchema{}, 10}).result);
    EXPECT_FALSE(*apply(state, RemoveCollection{"c", 10}).result);
    EXPECT_EQ(state, before);
    EXPECT_TRUE(*apply(state, SetCollectionConfig{"c", 1, config(5), 11}).result);
    EXPECT_TRUE(*apply(state, SetFieldIndex{"c", path, model::FieldSchema{}, 11}).result);
    EXPECT_TRUE(*apply(state, SetFieldIndex{"c", path, std::nullopt}).result);
    EXPECT_TRUE(*apply(state, RemoveCollection{"c", 11}).result);
}

TEST(MetaState, AdmissionSeparatesOlderCollectionsFromNewer) {
    State state;
    EXPECT_EQ(state.admitted_at(PeerId(1)), 0U);
    apply(state, AdmitPeer{PeerId(1), "http://a/"});
    apply(state, CreateCollection{"c", config(4), {}});
    EXPECT_EQ(state.admitted_at(PeerId(1)), 1U);
    apply(state, AdmitPeer{PeerId(1), "http://a/"});
    apply(state, AdmitPeer{PeerId(2), "http://b/"});
    EXPECT_EQ(state.admitted_at(PeerId(1)), 2U);
    EXPECT_EQ(State::decode(state.encode()).value().admitted_at(PeerId(1)), 2U);
    apply(state, RemovePeer{PeerId(2)});
    EXPECT_EQ(state.admitted_at(PeerId(2)), 0U);
    state.found_cluster(PeerId(1), "http://a/");
    EXPECT_EQ(state.admitted_at(PeerId(1)), 0U);
}

TEST(MetaState, ARemovedPeerComesBackOnlyWhenAdmitted) {
    State state;
    EXPECT_TRUE(apply(state, PutPeer{PeerId(1), "http://a/"}).result.ok());
    EXPECT_TRUE(apply(state, PutPeer{PeerId(1), "http://b/"}).result.ok());
    EXPECT_EQ(state.peers().at(PeerId(1)), "http://b/");
    EXPECT_TRUE(*apply(state, RemovePeer{PeerId(1)}).result);
    EXPECT_FALSE(*apply(state, RemovePeer{PeerId(1)}).result);
    EXPECT_FALSE(apply(state, PutPeer{PeerId(1), "http://a/"}).result.ok());
    EXPECT_TRUE(apply(state, AdmitPeer{PeerId(1), "http://c/"}).result.ok());
    EXPECT_TRUE(state.removed_peers().empty());
    EXPECT_EQ(state.peers().at(PeerId(1)), "http://c/");
}

TEST(MetaState, RemovingPeerDropsItsReplicas) {
    State state;
    apply(state, PutPeer{PeerId(1), "http://a/"});
    apply(state, PutPeer{PeerId(2), "http://b/"});
    apply(state, CreateCollection{"c", config(4), {{ShardId(0), {PeerId(1), PeerId(2)}}}});
    apply(state, CreateCollection{"d", config(4), {{ShardId(0), {PeerId(2)}}}});
    const auto before = state;
    EXPECT_TRUE(state.has_replicas(PeerId(1)));
    const auto outcome = apply(state, RemovePeer{PeerId(1)});
    EXPECT_EQ(outcome.deltas, (std::vector<Delta>{PeersChanged{}, PlacementChanged{"c"}}));
    EXPECT_FALSE(state.has_replicas(PeerId(1)));
    EXPECT_EQ(state.collection("c")->shards.front().peers(), std::vector{PeerId(2)});
    // A copy of the state taken earlier is unaffected.
    EXPECT_TRUE(before.has_replicas(PeerId(1)));
    EXPECT_EQ(before.collection("d"), state.collection("d"));
}

TEST(MetaState, BootstrapPlacesAllShardsOnFirstPeer) {
    State state;
    apply(state, CreateCollection{"c", config(4), {{ShardId(0), {}}, {ShardId(1), {PeerId(9)}}}});
    state.found_cluster(PeerId(1), "http://a/");
    for (const auto& placement : state.collection("c")->shards)
        EXPECT_EQ(placement.peers(), std::vector{PeerId(1)});
    apply(state, PutPeer{PeerId(2), "http://b/"});
    apply(state, RemovePeer{PeerId(2)});
    state.become_only_peer(PeerId(1), "http://c/");
    EXPECT_EQ(state.peers(), (std::map<PeerId, std::string>{{PeerId(1), "http://c/"}}));
    EXPECT_TRUE(state.removed_peers().empty());
}

TEST(MetaState, RetriedProposalIsAppliedOnceWithSameResult) {
    State state;
    const Command create{{5, 1}, CreateCollection{"c", config(4), {}}};
    EXPECT_TRUE(state.apply(create).result.ok());
    const auto before = state;
    const auto retried = state.apply(create);
    EXPECT_TRUE(retried.result.ok());
    EXPECT_TRUE(retried.deltas.empty());
    EXPECT_EQ(state, before);
    const Command rejected{{5, 2}, CreateCollection{"c", config(4), {}}};
    const auto first = state.apply(rejected);
    EXPECT_EQ(state.apply(rejected).result.error(), first.result.error());
}

Command random_command(Random& random, std::uint64_t counter) {
    const auto name = [&] { return std::string(1, static_cast<char>('a' + random.below(5))); };
    Command command{{1, counter}, NoOp{}};
    const auto peer = [&] { return PeerId(1 + random.below(4)); };
    switch (random.below(11)) {
        case 9:
            command.change = PeerStarted{peer(), replication::ProcessStart(1 + random.below(1000))};
            break;
        case 10: {
            replication::SetChange change;
            change.kind = static_cast<replication::ChangeKind>(random.below(5));
            change.epoch = Epoch(1 + random.below(2));
            change.version = replication::SetVersion(1 + random.below(3));
            change.peer = peer();
            change.incarnation = replication::Incarnation(1);
            change.state = replication::ReplicaState::kCatchingUp;
            change.lease_ms = 5;
            command.change = ChangeReplicas{{{name(), 0, ShardId(0), change}}, random.below(2)};
            break;
        }
        case 0:
            command.change = PutPeer{PeerId(1 + random.below(4)), "http://" + name()};
            break;
        case 7:
            command.change = AdmitPeer{PeerId(1 + random.below(4)), "http://" + name()};
            break;
        case 1:
            command.change = RemovePeer{PeerId(1 + random.below(4))};
            break;
        case 2:
            command.change =
                CreateCollection{name(), config(4), {{ShardId(0), {peer(), PeerId(9)}}}};
            break;
        case 3:
            command.change = SetCollectionConfig{name(), 1 + random.below(3), config(8)};
            break;
        case 4:
            command.change = RemoveCollection{name()};
            break;
        case 5:
            command.change = SetFieldIndex{
                name(), *model::JsonPath::parse(name()),
                random.chance(0.5) ? std::optional(model::FieldSchema{}) : std::nullopt};
            break;
        case 6:
            command.change = ChangeAliases{{PutAlias{name(), name()}, RenameAlias{name(), name()}}};
            break;
        default:
            command.change = SetClusterKey{
                name(), random.chance(0.5) ? std::optional<std::string>("1") : std::nullopt};
    }
    return command;
}

TEST(MetaState, EqualHistoriesGiveEqualHashesAlsoThroughSnapshots) {
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE("QDRANTD_SEED=" + std::to_string(seed));
    Random random(seed);
    State direct;
    State restored;
    for (std::uint64_t i = 1; i <= 10000; ++i) {
        const auto command = random_command(random, i);
        const auto a = direct.apply(command);
        const auto b = restored.apply(*decode_command(encode(command)));
        ASSERT_EQ(a.result.ok(), b.result.ok());
        ASSERT_EQ(a.deltas, b.deltas);
        if (!random.chance(0.01)) continue;
        auto snapshot = State::decode(restored.encode());
        ASSERT_TRUE(snapshot.ok()) << describe(snapshot.error());
        restored = std::move(*snapshot);
        ASSERT_EQ(direct.hash(), restored.hash());
        for (const auto& [alias, target] : direct.aliases()) {
            ASSERT_TRUE(direct.collections().contains(target));
            ASSERT_FALSE(direct.collections().contains(alias));
        }
    }
}

TEST(MetaState, ChangedRowsRebuildState) {
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE("QDRANTD_SEED=" + std::to_string(seed));
    Random random(seed);
    State state;
    std::map<std::string, std::string> rows;
    for (std::uint64_t i = 1; i <= 6000; ++i) {
        const auto before = state;
        const auto untouched = random.chance(0.01) ? before.encode() : "";
        const auto outcome = state.apply(random_command(random, i));
        const auto changed = state.rows_since(before);
        ASSERT_LE(changed.size(), 12U);  // Only changed rows are returned.
        for (const auto& row : changed) {
            if (row.value) {
                rows[row.key] = *row.value;
            } else {
                ASSERT_EQ(rows.erase(row.key), 1U);
            }
        }
        if (!untouched.empty()) {
            ASSERT_EQ(before.encode(), untouched);
        }
        if (!random.chance(0.01)) continue;
        State loaded;
        for (const auto& [key, value] : rows) {
            const auto read = loaded.load_row(key, value);
            ASSERT_TRUE(read.ok()) << describe(read.error());
        }
        ASSERT_EQ(loaded, state);
        ASSERT_EQ(loaded.hash(), state.hash());
        ASSERT_TRUE(loaded.rows_since(state).empty());
        state = loaded;
    }
    EXPECT_FALSE(State().load_row("?", "").ok());
    EXPECT_FALSE(State().load_row("cx", "corrupt").ok());
}

TEST(MetaState, RejectsCorruptSnapshots) {
    State state;
    for (const auto& command : one_of_each())
        state.apply(command);
    const auto bytes = state.encode();
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        auto corrupt = bytes;
        corrupt[i] = static_cast<char>(corrupt[i] ^ 1);
        EXPECT_FALSE(State::decode(corrupt).ok());
        EXPECT_FALSE(State::decode(std::string_view(bytes).substr(0, i)).ok());
    }
}

}  // namespace
}  // namespace qdrantd::meta
