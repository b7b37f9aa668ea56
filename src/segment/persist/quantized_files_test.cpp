// SPDX-License-Identifier: Apache-2.0
// Quantized vectors that are loaded from files must equal the ones that were computed.
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::Distance;
using model::PointId;

class QuantizedFilesTest : public ::testing::Test {
  protected:
    /// With this dimension, 1,100 quantized vectors exceed one 32 MiB file.
    static constexpr std::uint32_t kDimension = 32768;

    static model::CollectionConfig quantized() {
        auto config = config_of(kDimension, Distance::kDot);
        config.quantization = model::QuantizationConfig{model::ScalarQuantization{}, {}, {}};
        config.hnsw.m = 4;
        config.hnsw.ef_construct = 4;
        config.hnsw.full_scan_threshold = 1;
        config.optimizers.indexing_threshold = 1;
        return config;
    }

    void put(Random& random, std::uint64_t first, std::uint64_t end) {
        for (auto id = first; id < end; ++id) {
            model::DenseVector vector(kDimension);
            for (auto& component : vector)
                component = static_cast<float>(random.unit() - 0.5);
            s_.put(PointId(id), std::move(vector));
        }
        s_.index_all();
        s_.checkpoint(true);
    }

    std::vector<std::string> quantized_files() {
        std::vector<std::string> names;
        for (const auto& file : s_.manifest().files) {
            if (file.name.starts_with("codes-")) names.push_back(file.name);
        }
        return names;
    }

    void reopen() {
        const auto opened = s_.reopen();
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        while (s_->load_some().value()) {
        }
        s_.index_all();
    }

    /// Searches without rescoring.
    std::string search_results() {
        Random random(7);
        std::string out;
        for (int i = 0; i < 5; ++i) {
            model::DenseVector vector(kDimension);
            for (auto& component : vector)
                component = static_cast<float>(random.unit() - 0.5);
            auto request = nearest(std::move(vector), 10);
            request.params.rescore = false;
            const auto found = s_->query(request, Deadline::never()).value();
            for (const auto& point : found)
                out += point.id.to_string() + "=" + std::to_string(point.score) + " ";
        }
        return out;
    }

    SegmentFixture s_{quantized()};
};

TEST_F(QuantizedFilesTest, AreReusedAfterRestartAndRebuiltWhenCorrupt) {
    Random random(run_seed());
    put(random, 0, 600);
    EXPECT_TRUE(quantized_files().empty()) << "less than one file is not saved";
    put(random, 600, 1100);
    const auto saved = quantized_files();
    ASSERT_EQ(saved.size(), 1U);
    const auto before = search_results();
    reopen();
    EXPECT_EQ(search_results(), before);
    s_.checkpoint(true);
    EXPECT_EQ(quantized_files(), saved) << "written once";

    const auto path = s_.directory() + "/" + saved.front();
    std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(5 << 20).put('x');
    reopen();
    EXPECT_EQ(search_results(), before);
    s_.checkpoint(true);
    const auto renewed = quantized_files();
    ASSERT_EQ(renewed.size(), 1U);
    EXPECT_NE(renewed, saved);
    EXPECT_FALSE(storage::file_exists(path));

    std::filesystem::remove(s_.directory() + "/" + renewed.front());
    reopen();
    // The file also held the quantizer's parameters, so the scores may differ.
    EXPECT_NE(search_results(), "");
    s_.checkpoint(true);
    EXPECT_EQ(quantized_files().size(), 1U);

    s_.config().quantization.reset();
    reopen();
    s_.checkpoint(true);
    EXPECT_TRUE(quantized_files().empty());
}

}  // namespace
}  // namespace qdrantd::segment
