// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/consensus/meta_store.hpp>

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/memory_store.hpp>

#include "consensus/durable_meta.hpp"
#include "consensus/testing/memory_disk.hpp"
#include "consensus/testing/meta_commands.hpp"

namespace qdrantd::consensus {
namespace {

namespace fs = std::filesystem;

class MetaStoreTest : public ::testing::Test {
  protected:
    Result<std::unique_ptr<MetaStore>> open(PeerId requested_id = {}) {
        return MetaStore::open(directory_ / "meta", shared_, requested_id);
    }
    std::unique_ptr<DurableMeta> reopened(std::unique_ptr<DurableMeta> before = nullptr) {
        before.reset();
        auto opened = open();
        EXPECT_TRUE(opened.ok()) << (opened.ok() ? "" : describe(opened.error()));
        if (!opened.ok()) return nullptr;
        return std::unique_ptr<DurableMeta>(static_cast<DurableMeta*>(opened->release()));
    }

    TestDirectory directory_{"meta_store"};
    storage::SharedResources shared_{storage::SharedResources::Options{}};
};

TEST_F(MetaStoreTest, ChoosesPeerIdOnlyOnFirstOpen) {
    PeerId first_id;
    {
        auto store = open();
        ASSERT_TRUE(store.ok()) << describe(store.error());
        first_id = (*store)->identity().peer;
        EXPECT_GE(first_id.value, 1U);
        EXPECT_LT(first_id.value, 1ULL << 53);
        EXPECT_TRUE((*store)->is_new());
        EXPECT_FALSE((*store)->has_raft_state());
    }
    auto second = open(PeerId(5));
    ASSERT_TRUE(second.ok());
    EXPECT_EQ((*second)->identity().peer, first_id);
    EXPECT_FALSE((*second)->is_new());
    auto other = MetaStore::open(directory_ / "other", shared_, PeerId(5));
    ASSERT_TRUE(other.ok());
    EXPECT_EQ((*other)->identity().peer, PeerId(5));
    EXPECT_FALSE(MetaStore::open(directory_ / "third", shared_, PeerId(1ULL << 53)).ok());
}

std::vector<raft::Entry> entries(raft::Index from, raft::Index to, raft::Term term) {
    std::vector<raft::Entry> result;
    for (auto index = from; index <= to; ++index)
        result.push_back({index, term, raft::EntryKind::kData, "entry " + std::to_string(index)});
    return result;
}

void expect_same(const DurableMeta& a, const DurableMeta& b) {
    EXPECT_EQ(a.identity(), b.identity());
    EXPECT_EQ(a.has_raft_state(), b.has_raft_state());
    EXPECT_EQ(a.hard_state(), b.hard_state());
    EXPECT_EQ(a.membership(), b.membership());
    EXPECT_EQ(a.address_book(), b.address_book());
    EXPECT_EQ(a.applied(), b.applied());
    EXPECT_EQ(a.state().hash(), b.state().hash());
    ASSERT_EQ(a.first_index(), b.first_index());
    ASSERT_EQ(a.last_index(), b.last_index());
    for (auto index = a.first_index() - 1; index <= a.last_index(); ++index)
        EXPECT_EQ(a.term(index), b.term(index)) << index;
    if (a.last_index() < a.first_index()) return;
    const auto entries_a = a.entries(a.first_index(), a.last_index() + 1, SIZE_MAX);
    const auto entries_b = b.entries(b.first_index(), b.last_index() + 1, SIZE_MAX);
    ASSERT_TRUE(entries_a.ok()) << describe(entries_a.error());
    ASSERT_TRUE(entries_b.ok()) << describe(entries_b.error());
    EXPECT_EQ(*entries_a, *entries_b);
}

TEST(DurableMeta, RandomHistorySurvivesReopening) {
    const auto seed = test_seed();
    SCOPED_TRACE("QDRANTD_SEED=" + std::to_string(seed));
    Random random(seed);
    auto memory = std::make_shared<storage::MemoryStore>(kFamilies);
    auto meta = *DurableMeta::open(MemoryDisk::opener(memory), "", PeerId(3));
    auto state = meta->state();
    raft::HardState hard{1, PeerId(3), 1, false};
    MetaWrite begin;
    begin.base = LogBase{1, 1};
    begin.applied = 1;
    begin.state = &state;
    begin.membership = IndexedMembership{1, {{PeerId(3)}, {}}};
    begin.hard_state = hard;
    ASSERT_TRUE(meta->write(begin).ok());
    for (int step = 0; step < 2000 && !::testing::Test::HasFailure(); ++step) {
        MetaWrite change;
        change.sync = random.chance(0.5);
        std::vector<raft::Entry> new_entries;
        if (random.chance(0.6)) {
            // The new entries may overwrite uncommitted ones.
            const auto uncommitted = meta->last_index() - hard.commit;
            const auto from = hard.commit + 1 + random.below(uncommitted + 1);
            new_entries = entries(from, from + random.below(4), ++hard.term);
            change.entries = &new_entries;
        }
        const auto last = new_entries.empty() ? meta->last_index() : new_entries.back().index;
        hard.commit += random.below(last - hard.commit + 1);
        hard.vote = PeerId(random.below(4));
        change.hard_state = hard;
        if (random.chance(0.7)) {
            change.applied = hard.commit;
            for (auto i = meta->applied(); i < hard.commit; ++i)
                state.apply({{7, i}, random_change(random)});
            change.state = &state;
            if (random.chance(0.2)) {
                change.membership =
                    IndexedMembership{hard.commit, {{PeerId(3), PeerId(4 + random.below(3))}, {}}};
            }
        }
        if (random.chance(0.1)) {
            change.compact_to =
                meta->applied() - random.below(meta->applied() - meta->first_index() + 2);
        }
        if (random.chance(0.02)) {
            // Install a snapshot.
            change = {};
            new_entries.clear();
            hard.commit += 10;
            change.base = LogBase{hard.commit, hard.term};
            change.applied = hard.commit;
            state.apply({{8, hard.commit}, random_change(random)});
            auto decoded = meta::State::decode(state.encode());
            ASSERT_TRUE(decoded.ok());
            state = *decoded;
            change.state = &state;
            change.membership = IndexedMembership{hard.commit, {{PeerId(3)}, {PeerId(9)}}};
            change.hard_state = hard;
            change.address_book = AddressBook{};
        }
        if (random.chance(0.05)) change.address_book = AddressBook{{PeerId(1), "http://a/"}};
        if (random.chance(0.05)) change.identity = Identity{PeerId(3), 8, "http://b/"};
        ASSERT_TRUE(meta->write(change).ok());
        if (random.chance(0.05)) {
            const auto other = DurableMeta::open(MemoryDisk::opener(memory), "", {});
            ASSERT_TRUE(other.ok()) << describe(other.error());
            expect_same(*meta, **other);
            const auto snapshot = (*other)->snapshot();
            ASSERT_TRUE(snapshot.ok());
            EXPECT_EQ((*snapshot)->index, meta->applied());
            EXPECT_EQ(meta::State::decode((*snapshot)->data)->hash(), state.hash());
        }
        if (random.chance(0.02)) {
            memory->fail_writes(1, {ErrorCode::kIo, "simulated"});
            const auto before = meta->applied();
            auto lost = change;
            lost.applied = before;
            lost.base.reset();
            lost.entries = nullptr;
            lost.compact_to.reset();
            EXPECT_FALSE(meta->write(lost).ok());
            ASSERT_TRUE(meta->reopen().ok());
            EXPECT_EQ(meta->applied(), before);
            state = meta->state();
        }
    }
}

TEST(DurableMeta, DetectsCorruptionInEveryRow) {
    auto memory = std::make_shared<storage::MemoryStore>(kFamilies);
    {
        auto meta = *DurableMeta::open(MemoryDisk::opener(memory), "", PeerId(3));
        auto state = meta->state();
        state.apply({{1, 1}, meta::CreateCollection{"c", make_test_config(4), {}}});
        state.apply({{1, 2}, meta::SetClusterKey{"k", "1"}});
        MetaWrite begin;
        begin.base = LogBase{1, 1};
        begin.applied = 1;
        begin.state = &state;
        begin.membership = IndexedMembership{1, {{PeerId(3)}, {}}};
        begin.hard_state = raft::HardState{1, PeerId(3), 1, false};
        begin.address_book = AddressBook{{PeerId(1), "http://a/"}};
        const auto log = entries(2, 4, 1);
        begin.entries = &log;
        ASSERT_TRUE(meta->write(begin).ok());
    }
    std::size_t rows = 0;
    for (storage::ColumnFamily family = 0; family < kFamilies; ++family) {
        std::vector<std::pair<std::string, std::string>> found;
        const auto all = memory->iterate(family, "", "");
        for (all->seek(""); all->valid(); all->next())
            found.emplace_back(all->key(), all->value());
        for (const auto& [key, value] : found) {
            ++rows;
            for (std::size_t i = 0; i < value.size(); ++i) {
                auto bad = value;
                bad[i] = static_cast<char>(bad[i] ^ 4);
                storage::WriteBatch batch;
                batch.put(family, key, bad);
                ASSERT_TRUE(memory->write(batch, storage::Sync::kSync).ok());
                const auto opened = DurableMeta::open(MemoryDisk::opener(memory), "", {});
                ASSERT_FALSE(opened.ok()) << family << ":" << key << " byte " << i;
                EXPECT_EQ(opened.error().code, ErrorCode::kChecksum);
            }
            storage::WriteBatch batch;
            batch.put(family, key, value);
            ASSERT_TRUE(memory->write(batch, storage::Sync::kSync).ok());
        }
    }
    EXPECT_GE(rows, 12U);
    EXPECT_TRUE(DurableMeta::open(MemoryDisk::opener(memory), "", {}).ok());
}

TEST_F(MetaStoreTest, RejectsDeletedOrTruncatedStore) {
    {
        auto meta = reopened();
        ASSERT_NE(meta, nullptr);
        for (std::uint64_t term = 1; term < 5; ++term) {
            MetaWrite vote;
            vote.hard_state = raft::HardState{term, PeerId(7), 0, false};
            ASSERT_TRUE(meta->write(vote).ok());
        }
    }
    const auto meta = directory_ / "meta";
    const auto backup = directory_ / "copy";
    fs::copy(meta, backup, fs::copy_options::recursive);
    for (const auto& file : fs::directory_iterator(meta)) {
        if (file.path().extension() != ".log") continue;
        fs::resize_file(file.path(), fs::file_size(file.path()) - 8);
    }
    const auto shortened = open();
    ASSERT_FALSE(shortened.ok());
    EXPECT_EQ(shortened.error().code, ErrorCode::kChecksum) << describe(shortened.error());
    fs::remove_all(meta);
    const auto lost = open();
    ASSERT_FALSE(lost.ok());
    EXPECT_EQ(lost.error().code, ErrorCode::kChecksum) << describe(lost.error());
    {
        // A different store is rejected too.
        auto foreign = MetaStore::open(directory_ / "foreign", shared_, {});
        ASSERT_TRUE(foreign.ok());
    }
    fs::rename(directory_ / "foreign", meta);
    EXPECT_EQ(open().error().code, ErrorCode::kChecksum);
    fs::remove_all(meta);
    fs::rename(backup, meta);
    auto restored = reopened();
    ASSERT_NE(restored, nullptr);
    EXPECT_EQ(restored->hard_state().vote, PeerId(7));
    EXPECT_EQ(restored->hard_state().term, 4U);
}

TEST_F(MetaStoreTest, RejectsCorruptWatermarkAndRecreatesMissingOne) {
    { ASSERT_NE(reopened(), nullptr); }
    const auto watermark = directory_ / "meta.mark";
    const auto intact = *storage::read_file(watermark);
    fs::remove(watermark);
    { ASSERT_NE(reopened(), nullptr); }
    EXPECT_TRUE(fs::exists(watermark));
    // One of the file's two halves may be torn.
    auto torn = intact;
    torn[9] = static_cast<char>(torn[9] ^ 1);
    std::ofstream(watermark, std::ios::binary) << torn;
    { ASSERT_NE(reopened(), nullptr); }
    torn[4096 + 9] = static_cast<char>(torn[4096 + 9] ^ 1);
    std::ofstream(watermark, std::ios::binary) << torn;
    EXPECT_EQ(open().error().code, ErrorCode::kChecksum);
}

std::string hex_of(const std::string& name, std::string_view bytes) {
    auto out = name;
    for (const char c : bytes)
        out += fmt::format(" {:02x}", static_cast<unsigned char>(c));
    return out + "\n";
}

TEST(MetaStoreFormat, BytesMatchTheGoldenFile) {
    const auto sealed = [](storage::ColumnFamily family, std::string_view key,
                           const std::string& payload) { return seal(family, key, payload); };
    std::string text;
    text += hex_of(
        "identity",
        sealed(kIdentityFamily, "identity",
               encode_row(StoredIdentity{{PeerId(7), 9, "http://a:6335/"}, 0x1122334455667788})));
    text += hex_of("log_key", log_key(258));
    text +=
        hex_of("entry", sealed(kLogFamily, log_key(258),
                               encode_row(raft::Entry{258, 300, raft::EntryKind::kConfig, "xyz"})));
    text += hex_of("hard_state", sealed(kRaftFamily, "hard_state",
                                        encode_row(raft::HardState{4, PeerId(7), 258, true})));
    text +=
        hex_of("membership",
               sealed(kRaftFamily, "membership",
                      encode_row(IndexedMembership{200, {{PeerId(7), PeerId(8)}, {PeerId(9)}}})));
    text += hex_of("base", sealed(kRaftFamily, "base", encode_row(LogBase{128, 3})));
    text += hex_of("book", sealed(kRaftFamily, "book", encode_row(AddressBook{{PeerId(7), "u"}})));
    text += hex_of("applied", sealed(kRaftFamily, "applied", encode_row(std::uint64_t{250})));
    meta::State state;
    state.apply({{}, meta::AdmitPeer{PeerId(7), "u"}});
    state.apply({{}, meta::AdmitPeer{PeerId(8), "v"}});
    state.apply({{}, meta::PeerStarted{PeerId(7), replication::ProcessStart(70)}});
    state.apply({{}, meta::RemovePeer{PeerId(8)}});
    state.apply(
        {{}, meta::CreateCollection{"c", make_test_config(4), {{ShardId(0), {PeerId(7)}}}}});
    state.apply({{}, meta::ChangeAliases{{meta::PutAlias{"a", "c"}}}});
    state.apply({{5, 6}, meta::SetClusterKey{"k", "1"}});
    for (const auto& row : state.rows_since({}))
        text += hex_of("table " + row.key.substr(0, 1),
                       row.key + "|" + sealed(kTablesFamily, row.key, *row.value));
    const auto path = std::string(QD_GOLDEN_DIR) + "/meta_store.txt";
    if (std::getenv("QDRANTD_REWRITE") != nullptr) {
        ASSERT_TRUE(storage::write_file_durably(path, text).ok());
    }
    EXPECT_EQ(storage::read_file(path).value(), text);
}

}  // namespace
}  // namespace qdrantd::consensus
