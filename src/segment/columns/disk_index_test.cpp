// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/disk_index.hpp"

#include <filesystem>
#include <fstream>

#include <qdrantd/model/config/effective_config.hpp>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

class DiskIndexTest : public ::testing::Test {
  protected:
    using Strategy = model::ReadStrategy;
    static constexpr std::uint32_t kComponents = 24;
    static constexpr std::uint64_t kPoints = 2000;

    static model::CollectionConfig cold_config() {
        auto config = config_of(kComponents, model::Distance::kEuclid);
        config.params.vectors.by_name[""].memory = model::Memory::kCold;
        config.hnsw = {.m = 4, .ef_construct = 8, .full_scan_threshold = 10};
        config.hnsw.memory = model::Memory::kCold;
        config.optimizers.indexing_threshold = 1;
        return config;
    }
    /// Varies in four directions only, so that few lists hold a query's neighbours.
    model::DenseVector draw() {
        model::DenseVector vector(kComponents);
        for (std::uint32_t i = 0; i < kComponents; ++i)
            vector[i] = i < 4 ? static_cast<float>(random_.unit()) : vector[i - 4];
        return vector;
    }
    void put(SegmentFixture& segment, std::uint64_t end) {
        PutPoints put;
        for (std::uint64_t id = 0; id < end; ++id) {
            const auto json = R"({"n":)" + std::to_string(id % 100) + "}";
            put.points.push_back({model::PointId(id), {{"", draw()}}, payload_of_json(json)});
        }
        segment.apply(put);
    }
    void fill() {
        put(s_, kPoints);
        s_.index_all();
    }
    void set_memory(model::Memory memory) {
        s_.config().hnsw.memory = memory;
        ASSERT_TRUE(s_->set_config(s_.config()).ok());
    }
    /// Compares several searches with exact ones, and returns the first one's strategy.
    Strategy search(const std::optional<model::Filter>& filter = std::nullopt) {
        std::ptrdiff_t correct = 0;
        model::ReadReport first;
        for (int i = 0; i < 10; ++i) {
            auto request = nearest(draw(), 10);
            request.filter = filter;
            const auto found = numeric_ids(
                s_->query(request, Deadline::never(), nullptr, i == 0 ? &first : nullptr).value());
            request.params.exact = true;
            for (const auto id : numeric_ids(s_->query(request, Deadline::never()).value()))
                correct += std::ranges::count(found, id);
        }
        EXPECT_GE(correct, 93) << replay_command(run_seed());
        return first.strategy;
    }
    std::vector<std::filesystem::path> files(std::string_view prefix) const {
        std::vector<std::filesystem::path> paths;
        for (const auto& entry : std::filesystem::directory_iterator(s_.directory())) {
            if (entry.path().filename().string().starts_with(prefix)) paths.push_back(entry.path());
        }
        return paths;
    }
    void corrupt_largest_file(bool at_end) const {
        const auto path = std::ranges::max(
            files("ivf-"), {}, [](const auto& one) { return std::filesystem::file_size(one); });
        const auto size = std::filesystem::file_size(path);
        std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
        file.seekp(static_cast<std::streamoff>(at_end ? size - 8 : 0));
        file << std::string(at_end ? 8 : size / 2, 'x');
    }
    static bool has_disk_index(const Segment& segment) {
        return segment.memory().vectors.at("").has_disk_index;
    }

    SegmentFixture s_{cold_config()};

  private:
    Random random_{run_seed()};
};

TEST_F(DiskIndexTest, IsSelectedOnlyByBothColdSettings) {
    const auto selects = [](void (*change)(model::HnswConfig&, model::VectorParams&)) {
        auto config = cold_config();
        change(config.hnsw, config.params.vectors.by_name[""]);
        const bool selected = model::selects_disk_index(config, "");
        EXPECT_EQ(model::ignored_settings(config).empty(), selected);
        return selected;
    };
    EXPECT_TRUE(selects([](auto&, auto&) {}));
    EXPECT_TRUE(selects([](auto& hnsw, auto& vector) {
        vector.hnsw_config = model::HnswConfigDiff{.memory = std::exchange(hnsw.memory, {})};
    }));
    EXPECT_FALSE(selects([](auto& hnsw, auto&) { hnsw = {.on_disk = true}; }));
    EXPECT_FALSE(selects([](auto& hnsw, auto&) { hnsw.m = 0; }));
    EXPECT_FALSE(selects([](auto&, auto& vector) { vector.memory = model::Memory::kCached; }));
    EXPECT_FALSE(selects([](auto&, auto& vector) { vector.multivector = true; }));
    EXPECT_FALSE(
        selects([](auto&, auto& vector) { vector.distance = model::Distance::kManhattan; }));
}

TEST_F(DiskIndexTest, ServesFiltersUpdatesAndDeletes) {
    fill();
    EXPECT_EQ(s_->info().indexed_vectors, kPoints);
    EXPECT_FALSE(s_->is_cheap(nearest(draw(), 10)));
    EXPECT_EQ(search(), Strategy::kDiskIndex);
    EXPECT_EQ(search(below_filter("n", 50)), Strategy::kDiskIndex);
    ASSERT_TRUE(s_->create_field_index(path_of("n"), {.type = model::FieldType::kInteger}).ok());
    EXPECT_EQ(search(below_filter("n", 50)), Strategy::kDiskIndex);
    EXPECT_EQ(search(below_filter("n", 2)), Strategy::kFilteredScan);
    put(s_, 300);
    RemovePoints remove;
    for (std::uint64_t id = 1500; id < kPoints; ++id)
        remove.ids.emplace_back(id);
    s_.apply(remove);
    EXPECT_EQ(search(), Strategy::kDiskIndex);
    s_.index_all();
    EXPECT_EQ(search(), Strategy::kDiskIndex);
}

TEST_F(DiskIndexTest, SurvivesCheckpointsDuringTheBuildAndRestarts) {
    put(s_, kPoints);
    while (s_->index_some(512) > 0)
        s_.checkpoint();
    ASSERT_TRUE(s_.reopen().ok());
    s_.index_all();
    s_.checkpoint(true);
    for (const auto& path : files("ivf-"))
        EXPECT_NE(s_.manifest().find_file(path.filename()), nullptr) << path;
    EXPECT_TRUE(files("graph-0-").empty());
    ASSERT_TRUE(s_.reopen().ok());
    EXPECT_EQ(s_->info().indexed_vectors, kPoints);
    EXPECT_EQ(search(), Strategy::kDiskIndex);
    EXPECT_GT(s_->memory().vectors.at("").index.disk_bytes, 0U);
}

TEST_F(DiskIndexTest, ScansAndRebuildsAfterCorruption) {
    fill();
    for (const bool at_end : {true, false}) {
        s_.checkpoint(true);
        corrupt_largest_file(at_end);
        ASSERT_TRUE(s_.reopen().ok());
        search();
        EXPECT_EQ(search(), Strategy::kScan);
        s_.index_all();
        EXPECT_EQ(search(), Strategy::kDiskIndex);
    }
}

TEST_F(DiskIndexTest, TheOldIndexServesUntilTheOtherTypeHasCaughtUp) {
    fill();
    s_.checkpoint(true);
    set_memory(model::Memory::kPinned);
    EXPECT_EQ(search(), Strategy::kDiskIndex);
    s_.index_all();
    s_.checkpoint();
    EXPECT_FALSE(has_disk_index(*s_));
    EXPECT_TRUE(files("ivf-").empty());

    set_memory(model::Memory::kCold);
    s_->index_some(64);
    EXPECT_EQ(s_->info().indexed_vectors, kPoints);
    s_.index_all();
    s_.checkpoint();
    EXPECT_EQ(search(), Strategy::kDiskIndex);
    EXPECT_TRUE(files("graph-0-").empty());
}

TEST_F(DiskIndexTest, AGraphThatWasSavedUnderTheSameSettingsStaysUntilTheyChange) {
    set_memory(model::Memory::kPinned);
    fill();
    s_.checkpoint(true);
    s_.config() = cold_config();
    ASSERT_TRUE(s_.reopen().ok());
    set_memory(model::Memory::kCold);
    put(s_, 100);
    s_.index_all();
    EXPECT_FALSE(has_disk_index(*s_));

    SegmentFixture vacuumed(cold_config(), "_vacuumed");
    vacuumed->inherit_index_types(*s_);
    put(vacuumed, 100);
    vacuumed.index_all();
    EXPECT_EQ(vacuumed->info().indexed_vectors, 100U);
    EXPECT_FALSE(has_disk_index(*vacuumed));

    ++s_.config().hnsw.ef_construct;
    set_memory(model::Memory::kCold);
    s_.index_all();
    EXPECT_EQ(search(), Strategy::kDiskIndex);
}

}  // namespace
}  // namespace qdrantd::segment
