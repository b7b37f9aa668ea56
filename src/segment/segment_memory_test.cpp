// SPDX-License-Identifier: Apache-2.0
#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint64_t kMeasuredPoints = 3000;
constexpr std::uint32_t kMeasuredDimension = 16;  // 64 bytes per vector

/// One dense vector that is indexed from the first point on, and one sparse vector.
model::CollectionConfig measured_config() {
    auto config = config_of(kMeasuredDimension, model::Distance::kDot);
    config.optimizers.indexing_threshold = 1;
    config.params.sparse_vectors.emplace("words", model::SparseVectorParams());
    return config;
}

void fill_measured(SegmentFixture& segment) {
    PutPoints put;
    for (std::uint64_t i = 0; i < kMeasuredPoints; ++i) {
        model::DenseVector dense(kMeasuredDimension);
        for (std::uint32_t k = 0; k < kMeasuredDimension; ++k)
            dense[k] = static_cast<float>((i * 31 + k * 7) % 101);
        put.points.push_back({model::PointId(i),
                              {{"", dense}, {"words", model::SparseVector{{1, 2}, {1, 2}}}},
                              payload_of_json(R"({"word":"some text"})")});
    }
    segment.apply(std::move(put));
}

TEST(SegmentMemory, ReportsEachComponent) {
    SegmentFixture segment(measured_config());
    fill_measured(segment);
    const auto empty = segment->memory().vectors.at("").index;
    segment.index_all();
    ASSERT_TRUE(segment->create_field_index(path_of("word"), {model::FieldType::kKeyword}).ok());
    const auto in_memory = segment->memory();
    const auto& dense = in_memory.vectors.at("");
    EXPECT_EQ(dense.storage.ram_bytes, kMeasuredPoints * kMeasuredDimension * sizeof(float));
    EXPECT_EQ(dense.storage.disk_bytes, 0U);
    EXPECT_GT(dense.index.ram_bytes, empty.ram_bytes + kMeasuredPoints * sizeof(Slot));
    EXPECT_EQ(dense.quantized, model::MemoryUsage());
    const auto& words = in_memory.sparse_vectors.at("words");
    EXPECT_GE(words.storage.ram_bytes,
              kMeasuredPoints * 2 * (sizeof(std::uint32_t) + sizeof(float)));
    EXPECT_GT(words.index.ram_bytes, 0U) << "inverted lists";
    EXPECT_GE(in_memory.payload.ram_bytes, kMeasuredPoints * std::string_view("some text").size());
    EXPECT_GT(in_memory.payload_index.at(path_of("word")).ram_bytes, 0U);
    EXPECT_GE(in_memory.id_tracker.ram_bytes, kMeasuredPoints * sizeof(model::PointId));

    segment.checkpoint(true);
    const auto saved = segment->memory();
    EXPECT_EQ(saved.vectors.at("").storage.disk_bytes,
              kMeasuredPoints * kMeasuredDimension * sizeof(float));
    EXPECT_GT(saved.vectors.at("").index.disk_bytes, 0U) << "the graph";
    EXPECT_GT(saved.sparse_vectors.at("words").storage.disk_bytes, 0U);
    EXPECT_LE(saved.total().cached_bytes, saved.total().disk_bytes);
    EXPECT_GT(saved.total().ram_bytes, dense.storage.ram_bytes + dense.index.ram_bytes);
}

TEST(SegmentMemory, OffloadsFullChunksWhenSearchesAreQuantized) {
    constexpr std::uint32_t kWideDimension = 1024;  // a chunk then holds 1024 vectors
    constexpr std::uint64_t kWidePoints = 1100;     // enough for automatic quantization
    auto config = config_of(kWideDimension, model::Distance::kEuclid);
    config.optimizers.indexing_threshold = 1;
    SegmentFixture segment(config);
    Random random(5);
    PutPoints put;
    for (std::uint64_t i = 0; i < kWidePoints; ++i) {
        model::DenseVector dense(kWideDimension);
        for (std::uint32_t k = 0; k < 64; ++k)
            dense[k] = static_cast<float>(random.below(1000)) / 1000.0F;
        put.points.push_back({model::PointId(i), {{"", dense}}, {}});
    }
    const auto query = std::get<model::DenseVector>(put.points[7].vectors[0].value);
    segment.apply(std::move(put));
    segment.index_all();
    const auto search_hits = [&] {
        model::QueryRequest request;
        request.nearest = model::NearestQuery{query};
        request.limit = 20;
        const auto hits = segment->query(request, Deadline::never());
        EXPECT_TRUE(hits.ok());
        std::vector<std::pair<model::PointId, float>> seen;
        for (const auto& hit : *hits)
            seen.emplace_back(hit.id, hit.score);
        return seen;
    };
    const auto before = search_hits();
    ASSERT_EQ(before.size(), 20U);
    const auto ram = [&] { return segment->memory().vectors.at("").storage.ram_bytes; };
    EXPECT_EQ(ram(), kWidePoints * kWideDimension * sizeof(float));
    segment.checkpoint(true);
    const auto rest = (kWidePoints - 1024) * kWideDimension * sizeof(float);
    EXPECT_EQ(ram(), rest);
    EXPECT_EQ(search_hits(), before);
    ASSERT_TRUE(segment.reopen().ok());
    EXPECT_FALSE(segment->load_some().value()) << "offloaded vectors must not be loaded";
    EXPECT_EQ(ram(), rest);
    EXPECT_EQ(search_hits(), before);
    segment.put(model::PointId(kWidePoints), query);
    segment.checkpoint();
    EXPECT_EQ(ram(), rest + kWideDimension * sizeof(float)) << "a chunk was counted twice";
}

TEST(SegmentMemory, OnDiskVectorsUseNoRam) {
    auto config = measured_config();
    config.params.vectors.by_name[""].on_disk = true;
    model::QuantizationConfig quantization;
    quantization.method = model::ScalarQuantization();
    quantization.always_ram = true;
    config.quantization = quantization;
    SegmentFixture segment(config);
    fill_measured(segment);
    segment.index_all();
    const auto usage = segment->memory().vectors.at("");
    EXPECT_EQ(usage.storage.ram_bytes, 0U);
    EXPECT_EQ(usage.storage.expected_cache_bytes, 0U);
    EXPECT_GE(usage.storage.disk_bytes, kMeasuredPoints * kMeasuredDimension * sizeof(float));
    EXPECT_GE(usage.quantized.ram_bytes, kMeasuredPoints * kMeasuredDimension)
        << "one byte per dimension";
}

}  // namespace
}  // namespace qdrantd::segment
