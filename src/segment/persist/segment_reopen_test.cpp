// SPDX-License-Identifier: Apache-2.0
// A reopened segment must equal the one that was closed, or else fail to open.
#include <atomic>
#include <filesystem>
#include <fstream>
#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>

#include "segment/persist/store_keys.hpp"
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::Distance;
using model::PointId;

/// Returns everything that a reader can see, as text.
std::string content(Segment& segment) {
    model::ScrollRequest request;
    request.limit = 1'000'000;
    request.with_vector = model::VectorSelector::all();
    std::string out;
    const auto page = segment.scroll(request, Deadline::never()).value();
    for (const auto& point : page.points) {
        out += point.id.to_string() + " " + *point.payload_json;
        for (const auto& vector : *point.vectors) {
            for (const auto value : std::get<model::DenseVector>(vector.value)) {
                out += " " + std::to_string(value);
            }
        }
        out += "\n";
    }
    return out;
}

std::string search_results_of(Segment& segment, std::uint32_t dimension, bool exact) {
    Random random(5);
    std::string out;
    for (int i = 0; i < 20; ++i) {
        model::DenseVector vector(dimension);
        for (auto& value : vector)
            value = static_cast<float>(random.unit() - 0.5);
        auto request = nearest(std::move(vector), 10);
        request.params.exact = exact;
        const auto found = segment.query(request, Deadline::never()).value();
        for (const auto& point : found) {
            out += point.id.to_string() + "@" + std::to_string(point.version) + "=" +
                   std::to_string(point.score) + " ";
        }
    }
    return out;
}

/// Forces the next open() to read the points from the store.
void remove_points_files(const SegmentFixture& s) {
    for (const auto& file : std::filesystem::directory_iterator(s.directory())) {
        if (file.path().filename().string().starts_with("points-"))
            std::filesystem::remove(file.path());
    }
}

model::CollectionConfig small_graph(std::uint32_t size, bool on_disk) {
    auto config = config_of(size, Distance::kEuclid);
    config.params.vectors.by_name[""].on_disk = on_disk;
    config.optimizers.indexing_threshold = 1;
    config.hnsw.full_scan_threshold = 10;
    return config;
}

class ReopenTest : public ::testing::TestWithParam<bool> {
  protected:
    /// Puts, replaces, changes and removes points at random.
    static void churn(SegmentFixture& s, Random& random, int steps, std::uint32_t dimension) {
        for (int step = 0; step < steps; ++step) {
            const PointId id(random.below(400));
            const auto kind = random.below(10);
            if (kind < 6) {
                PutPoints put;
                model::DenseVector vector(dimension);
                for (auto& value : vector)
                    value = static_cast<float>(random.unit() - 0.5);
                model::NamedVectors vectors;
                if (random.chance(0.95)) vectors.push_back({"", std::move(vector)});
                put.points.push_back(
                    {id, std::move(vectors),
                     payload_of_json(R"({"n":)" + std::to_string(random.below(50)) + "}")});
                s.apply(put);
            } else if (kind < 7) {
                s.apply(RemovePoints{{id}});
            } else if (kind < 8 && s->exists(id)) {
                PutVectors put;
                put.points.push_back({id, {{"", model::DenseVector(dimension, 0.5F)}}});
                s.apply(put);
            } else if (s->exists(id)) {
                PatchPayload patch;
                patch.ids = {id};
                patch.payload = payload_of_json(R"({"p":)" + std::to_string(step) + "}");
                s.apply(patch);
            } else {
                s.apply(NoOp{});
            }
        }
    }
};

TEST_P(ReopenTest, IsTheSameAfterACrashAtAnyTime) {
    const auto seed = run_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    constexpr std::uint32_t kDimension = 20;
    SegmentFixture s(small_graph(kDimension, GetParam()));
    s.schema()[path_of("n")] = {model::FieldType::kInteger};
    ASSERT_TRUE(s.reopen().ok());
    for (int round = 0; round < 8; ++round) {
        churn(s, random, static_cast<int>(random.below(300)), kDimension);
        if (random.chance(0.6)) s.index_all();
        if (random.chance(0.6))
            s.checkpoint(random.chance(0.3), random.chance(0.5) ? UINT64_MAX : 0);
        churn(s, random, static_cast<int>(random.below(60)), kDimension);
        const auto before = content(s.segment());
        const auto exact = search_results_of(s.segment(), kDimension, true);
        const auto info = s->info();
        model::CountRequest count{below_filter("n", 20), true};
        const auto matching = s->count(count, Deadline::never()).value();
        if (random.chance(0.4)) remove_points_files(s);
        const auto reopened = s.reopen();
        ASSERT_TRUE(reopened.ok()) << describe(reopened.error());
        EXPECT_EQ(content(s.segment()), before);
        EXPECT_EQ(search_results_of(s.segment(), kDimension, true), exact);
        EXPECT_EQ(s->info().points, info.points);
        EXPECT_EQ(s->info().slots, info.slots);
        EXPECT_EQ(s->count(count, Deadline::never()).value(), matching);
    }
}

TEST_P(ReopenTest, KeepsTheGraphOfACheckpoint) {
    constexpr std::uint32_t kDimension = 16;
    SegmentFixture s(small_graph(kDimension, GetParam()));
    Random random(3);
    churn(s, random, 1500, kDimension);
    s.index_all();
    s.checkpoint();
    const auto indexed = s->info().indexed_vectors;
    EXPECT_GT(indexed, 200U);
    churn(s, random, 30, kDimension);
    const auto before = search_results_of(s.segment(), kDimension, false);
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(s->info().indexed_vectors, indexed);
    EXPECT_GT(s->info().pending_vectors, 0U);
    EXPECT_EQ(search_results_of(s.segment(), kDimension, false), before);
    // A small growth is saved only when stopping.
    const auto saved = s.manifest().vectors.at(0);
    s.index_all();
    s.checkpoint();
    EXPECT_EQ(s.manifest().vectors.at(0), saved);
    s.checkpoint(true);
    EXPECT_GT(s.manifest().vectors.at(0).graph_covers, saved.graph_covers);
    EXPECT_FALSE(storage::file_exists(s.directory() + "/" + saved.graph_file));
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(s->info().pending_vectors, 0U);
}

TEST_P(ReopenTest, SavesVectorsWhenTheGraphHitsAFullDisk) {
    constexpr std::uint32_t kDimension = 16;
    SegmentFixture s(small_graph(kDimension, GetParam()));
    Random random(4);
    churn(s, random, 800, kDimension);
    s.index_all();
    s.checkpoint();
    const auto saved = s.manifest();
    churn(s, random, 800, kDimension);
    s.index_all();
    install_fault_handler([](std::string_view name) { return name == "engine.graph.save"; });
    s.checkpoint(true);
    install_fault_handler({});
    EXPECT_EQ(s.manifest().covered, s.applied());
    EXPECT_GT(s.manifest().slots, saved.slots);
    EXPECT_EQ(s.manifest().vectors, saved.vectors);
    const auto before = content(s.segment());
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(content(s.segment()), before);
    EXPECT_GT(s->info().indexed_vectors, 0U);
    EXPECT_GT(s->info().pending_vectors, 0U);
}

void flip_byte(const std::string& path, std::streamoff at, int mask = 1) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(at);
    const auto byte = static_cast<char>(file.get() ^ mask);
    file.seekp(at);
    file.put(byte);
}

void corrupt_file(const std::string& path, Random& random) {
    const auto size = std::filesystem::file_size(path);
    switch (random.below(3)) {
        case 0:
            std::filesystem::remove(path);
            break;
        case 1:
            std::filesystem::resize_file(path, random.below(size));
            break;
        default: {
            const auto at = static_cast<std::streamoff>(random.below(size));
            flip_byte(path, at, 1 << random.below(8));
        }
    }
}

TEST_P(ReopenTest, DetectsCorruptVectorFile) {
    const auto seed = run_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    for (int round = 0; round < 12; ++round) {
        SegmentFixture s(small_graph(16, GetParam()));
        churn(s, random, 150, 16);
        s.checkpoint();
        // Truncate to the covered part, because an on-disk file is as long as its whole chunk.
        const auto path = s.directory() + "/vec-0-0";
        const auto covered = s.manifest().find_file("vec-0-0")->bytes;
        std::filesystem::resize_file(path, covered);
        corrupt_file(path, random);
        const auto opened = s.reopen();
        ASSERT_FALSE(opened.ok());
        EXPECT_EQ(opened.error().code, ErrorCode::kChecksum) << describe(opened.error());
    }
}

TEST_P(ReopenTest, RebuildsCorruptGraph) {
    const auto seed = run_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    for (int round = 0; round < 6; ++round) {
        SegmentFixture s(small_graph(16, GetParam()));
        churn(s, random, 400, 16);
        s.index_all();
        s.checkpoint();
        const auto graph = s.manifest().vectors.at(0).graph_file;
        ASSERT_FALSE(graph.empty());
        const auto exact = search_results_of(s.segment(), 16, true);
        corrupt_file(s.directory() + "/" + graph, random);
        ASSERT_TRUE(s.reopen().ok());
        EXPECT_EQ(s->info().indexed_vectors, 0U);
        EXPECT_EQ(search_results_of(s.segment(), 16, true), exact);
        s.index_all();
        EXPECT_EQ(s->info().pending_vectors, 0U);
        s.checkpoint();
        ASSERT_TRUE(s.reopen().ok());
        EXPECT_GT(s->info().indexed_vectors, 0U);
    }
}

TEST_P(ReopenTest, ToleratesCorruptPointsFile) {
    const auto seed = run_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    for (int round = 0; round < 6; ++round) {
        SegmentFixture s(small_graph(16, GetParam()));
        churn(s, random, 300, 16);
        s.checkpoint();
        churn(s, random, 30, 16);
        const auto before = content(s.segment());
        ASSERT_TRUE(storage::file_exists(s.directory() + "/points-1"));
        corrupt_file(s.directory() + "/points-1", random);
        ASSERT_TRUE(s.reopen().ok());
        EXPECT_EQ(content(s.segment()), before);
        s.checkpoint();
        EXPECT_NE(s.manifest().find_file("points-1") == nullptr,
                  s.manifest().find_file("points-2") == nullptr);
        ASSERT_TRUE(s.reopen().ok());
        EXPECT_EQ(content(s.segment()), before);
    }
}

TEST_P(ReopenTest, UsesPointsFileOnlyIfTheLogReachesIt) {
    SegmentFixture s(small_graph(16, GetParam()));
    Random random(6);
    churn(s, random, 200, 16);
    s.checkpoint();
    const auto saved = s->points_file_seq();
    churn(s, random, 100, 16);
    s.checkpoint(false, 0);
    EXPECT_EQ(s->points_file_seq(), saved);
    churn(s, random, 20, 16);
    const auto before = content(s.segment());
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(s->points_file_seq(), saved);
    EXPECT_EQ(content(s.segment()), before);
    s.trim_log_before(OpSeq(saved->value + 2));
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(s->points_file_seq(), std::nullopt);
    EXPECT_EQ(content(s.segment()), before);
}

INSTANTIATE_TEST_SUITE_P(Memory, ReopenTest, ::testing::Values(false, true),
                         [](const auto& tested) { return tested.param ? "OnDisk" : "Resident"; });

TEST(SegmentOpen, RejectsInconsistentStore) {
    SegmentFixture s(config_of(2, Distance::kDot));
    s.put(PointId(1), {1, 2});
    s.checkpoint();
    s.put(PointId(2), {3, 4});
    const auto expect_rejected = [&](const char* scenario) {
        const auto opened = s.reopen();
        ASSERT_FALSE(opened.ok()) << scenario;
        EXPECT_EQ(opened.error().code, ErrorCode::kChecksum) << describe(opened.error());
    };
    remove_points_files(s);
    ASSERT_TRUE(s.reopen().ok());
    const auto change = [&](storage::ColumnFamily family, const std::string& key,
                            const std::string& value) {
        storage::WriteBatch batch;
        if (value.empty()) {
            batch.erase(family, key);
        } else {
            batch.put(family, key, value);
        }
        ASSERT_TRUE(s.store().write(batch, storage::Sync::kNoSync).ok());
    };
    const auto key = point_key(1, PointId(2));
    change(kPointsFamily, key, encode_point_value({7, 2, {""}}));
    expect_rejected("a slot that was never written");
    change(kPointsFamily, key, encode_point_value({0, 2, {""}}));
    expect_rejected("two points in one slot");
    change(kPointsFamily, key, encode_point_value({1, 2, {}}));
    expect_rejected("other vectors than the log");
    change(kPointsFamily, key, encode_point_value({1, 2, {""}}));
    EXPECT_TRUE(s.reopen().ok());
}

TEST(SegmentOpen, LeftoversOfACrashAreErased) {
    SegmentFixture s(config_of(1, Distance::kDot));
    const auto count = [&](storage::ColumnFamily family) {
        const auto rows = s.store().iterate(family, segment_begin(1), segment_end(1));
        std::size_t left = 0;
        for (rows->seek(""); rows->valid(); rows->next())
            ++left;
        return left;
    };
    // Older builds wrote a row for every slot.
    storage::WriteBatch old;
    old.put(kSlotsFamily, slot_key(1, 0), "a point");
    old.put(kSlotsFamily, slot_key(1, 29), "a point");
    for (int i = 0; i < 30; ++i)
        s.put(PointId(1), {1}, R"({"a":1})");
    s.put(PointId(2), {1}, R"({"a":1})");
    s.apply(RemovePoints{{PointId(2)}});
    ASSERT_TRUE(s.store().write(old, storage::Sync::kNoSync).ok());
    EXPECT_GT(count(kPayloadFamily), 1U);
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(count(kPayloadFamily), 1U);
    EXPECT_EQ(count(kSlotsFamily), 0U);
    EXPECT_EQ(s->payload_of(PointId(1)).value().json(), R"({"a":1})");
    // A new segment with the same number starts empty.
    auto again = Segment::create(s.options()).value();
    EXPECT_EQ(again->info().points, 0U);
    const auto rows = s.store().iterate(kPointsFamily, segment_begin(1), segment_end(1));
    rows->seek("");
    EXPECT_FALSE(rows->valid());
}

/// 64 vectors of 64 KiB fill one chunk.
TEST(SegmentOpen, FullChunksAreReadFromTheirFilesAndThenFromMemory) {
    constexpr std::uint32_t kDimension = 16384;
    SegmentFixture s(config_of(kDimension, Distance::kDot));
    for (std::uint64_t id = 0; id < 150; ++id) {
        model::DenseVector vector(kDimension);
        vector[id] = static_cast<float>(id);
        s.put(PointId(id), std::move(vector));
    }
    s.checkpoint();
    const auto before = search_results_of(s.segment(), kDimension, true);
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_EQ(search_results_of(s.segment(), kDimension, true), before);
    std::atomic<bool> loaded{false};
    std::thread reader([&] {
        do {
            EXPECT_EQ(search_results_of(s.segment(), kDimension, true), before);
        } while (!loaded);
    });
    EXPECT_TRUE(s->load_some().value());
    EXPECT_TRUE(s->load_some().value());
    EXPECT_FALSE(s->load_some().value());
    loaded = true;
    reader.join();
    EXPECT_EQ(search_results_of(s.segment(), kDimension, true), before);
    s.put(PointId(200), model::DenseVector(kDimension, 0.5F));
    s.checkpoint();
    ASSERT_TRUE(s.reopen().ok());

    std::filesystem::remove(s.directory() + "/vec-0-0");
    for (int i = 0; i < 2; ++i)
        EXPECT_EQ(s->load_some().error().code, ErrorCode::kChecksum);
    EXPECT_EQ(s.reopen().error().code, ErrorCode::kChecksum);
}

TEST(SegmentOpen, DetectsCorruptionInAFullChunk) {
    const auto seed = run_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    for (int round = 0; round < 4; ++round) {
        SegmentFixture s(config_of(16384, Distance::kDot));
        for (std::uint64_t id = 0; id < 70; ++id)
            s.put(PointId(id), model::DenseVector(16384, 1.0F));
        s.checkpoint();
        corrupt_file(s.directory() + "/vec-0-0", random);
        const auto opened = s.reopen();
        ASSERT_FALSE(opened.ok());
        EXPECT_EQ(opened.error().code, ErrorCode::kChecksum) << describe(opened.error());
    }
}

/// Uses more vector data than open() verifies.
TEST_P(ReopenTest, DetectsCorruptionInOldFilesAfterOpening) {
    constexpr std::uint32_t kDimension = 65536;
    auto config = config_of(kDimension, Distance::kDot);
    config.params.vectors.by_name.at("").on_disk = GetParam();
    SegmentFixture s(config);
    for (std::uint64_t id = 0; id < 330; ++id)
        s.put(PointId(id), model::DenseVector(kDimension, static_cast<float>(id + 1)));
    s.checkpoint();
    ASSERT_TRUE(s.reopen().ok());
    EXPECT_FALSE(s->is_verified());
    while (s->load_some().value()) {
    }
    EXPECT_TRUE(s->is_verified());

    flip_byte(s.directory() + "/vec-0-0", 5);
    ASSERT_TRUE(s.reopen().ok());
    for (int i = 0; i < 2; ++i)
        EXPECT_EQ(s->load_some().error().code, ErrorCode::kChecksum);
    EXPECT_FALSE(s->is_verified());
    EXPECT_EQ(Segment::verify(s.directory(), s.manifest(), [] { return Status(); }).error().code,
              ErrorCode::kChecksum);

    std::filesystem::resize_file(s.directory() + "/vec-0-0", 4096);
    EXPECT_EQ(s.reopen().error().code, ErrorCode::kChecksum);
    std::filesystem::remove(s.directory() + "/vec-0-0");
    EXPECT_EQ(s.reopen().error().code, ErrorCode::kChecksum);
    EXPECT_FALSE(storage::file_exists(s.directory() + "/vec-0-0"));
}

TEST(SegmentOpen, ReplaysMutationThatNamesAVectorTwice) {
    SegmentFixture s(config_of(1, Distance::kDot));
    PutPoints put;
    put.points.push_back(
        {PointId(1), {{"", model::DenseVector{1}}, {"", model::DenseVector{2}}}, {}});
    s.apply(put);
    const auto reopened = s.reopen();
    EXPECT_TRUE(reopened.ok()) << describe(reopened.error());
    EXPECT_EQ(s->info().points, 1U);
}

TEST(SegmentOpen, RejectsMismatchedManifest) {
    SegmentFixture s(config_of(4, Distance::kDot));
    s.put(PointId(1), {1, 2, 3, 4});
    s.checkpoint();
    s.config() = config_of(5, Distance::kDot);
    EXPECT_EQ(s.reopen().error().code, ErrorCode::kFormat);
    s.config() = config_of(4, Distance::kDot);
    s.manifest().number = 2;
    EXPECT_EQ(s.reopen().error().code, ErrorCode::kFormat);
}

class FailStep final : public storage::FileObserver {
  public:
    int before(storage::FileStep step, const std::string&) override {
        return step == failing ? ENOSPC : 0;
    }
    void after(storage::FileStep, const std::string&) override {}
    storage::FileStep failing = storage::FileStep::kWrite;
};

TEST(SegmentOpen, FailedCheckpointKeepsThePreviousOneValid) {
    for (const auto step : {storage::FileStep::kWrite, storage::FileStep::kSyncFile,
                            storage::FileStep::kSyncDirectory}) {
        SegmentFixture s(config_of(4, Distance::kDot));
        s.put(PointId(1), {1, 2, 3, 4});
        s.checkpoint();
        s.put(PointId(2), {5, 6, 7, 8});
        FailStep observer;
        observer.failing = step;
        storage::install_file_observer(&observer);
        const auto failed = s->checkpoint();
        storage::install_file_observer(nullptr);
        ASSERT_FALSE(failed.ok());
        EXPECT_EQ(failed.error().code, ErrorCode::kInsufficientStorage);
        const auto before = content(s.segment());
        ASSERT_TRUE(s.reopen().ok());
        EXPECT_EQ(content(s.segment()), before);
        s.checkpoint();
        ASSERT_TRUE(s.reopen().ok());
        EXPECT_EQ(content(s.segment()), before);
    }
}

}  // namespace
}  // namespace qdrantd::segment
