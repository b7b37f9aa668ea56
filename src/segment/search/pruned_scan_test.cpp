// SPDX-License-Identifier: Apache-2.0
// An exact search that prunes by quantized vectors must return the same results as one that does
// not.
#include "segment/search/pruned_scan.hpp"

#include <gtest/gtest.h>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

using model::Distance;
using model::PointId;

constexpr std::uint64_t kCount = 3000;

struct ScanCase {
    Distance distance;
    std::uint32_t size;  // from 256 dimensions on, there are also coarse codes
    bool quantized;      // to 4 bits
};

/// Returns clustered vectors, including duplicates, zero vectors, very long and very short ones,
/// and a few that are too large to quantize.
model::DenseVector varied(Random& random, std::uint32_t dimension) {
    Random centre(random.below(30));
    model::DenseVector vector(dimension);
    const bool is_centre = random.chance(0.1);
    const double size = random.chance(0.05) ? 100 : random.chance(0.05) ? 0.01 : 1;
    for (auto& value : vector) {
        const double away = is_centre ? 0 : 0.4 * (random.unit() - 0.5);
        value = static_cast<float>(size * (0.3 + centre.unit() - 0.5 + away));
    }
    if (random.chance(0.02)) std::fill(vector.begin(), vector.end(), 0.0F);
    if (random.chance(0.002)) vector[3] = 1e31F;
    return vector;
}

class PrunedScanTest : public ::testing::TestWithParam<ScanCase> {};

TEST_P(PrunedScanTest, ResultsAreBitIdenticalToAFullScan) {
    const auto seed = run_seed();
    SCOPED_TRACE(replay_command(seed));
    Random random(seed);
    const auto [distance, size, quantized] = GetParam();
    auto config = config_of(size, distance);
    if (quantized) {
        config.quantization = {
            model::ProductQuantization{model::ProductQuantization::Compression::kX8}, {}, {}};
    }
    config.optimizers.indexing_threshold = 1;
    SegmentFixture segment(config);
    PutPoints put;
    for (std::uint64_t n = 0; n < kCount; ++n) {
        const auto json = R"({"n":)" + std::to_string(n % 100) + "}";
        put.points.push_back({PointId(n), {{"", varied(random, size)}}, payload_of_json(json)});
    }
    segment.apply(put);
    ASSERT_TRUE(segment->create_field_index(path_of("n"), {model::FieldType::kInteger}).ok());

    std::vector<model::QueryRequest> requests;
    for (const std::uint64_t limit : {1U, 10U, 300U, 5000U}) {
        for (const double below : {0.0, 20.0, 90.0}) {
            auto request = nearest(varied(random, size), limit);
            request.params.exact = true;
            if (below > 0) request.filter = below_filter("n", below);
            requests.push_back(std::move(request));
        }
    }
    const auto run_requests = [&] {
        std::vector<std::vector<std::pair<std::uint64_t, float>>> all;
        for (const auto& request : requests) {
            auto& result = all.emplace_back();
            const auto found = segment->query(request, Deadline::never()).value();
            for (const auto& point : found)
                result.emplace_back(point.id.number(), point.score);
        }
        return all;
    };
    const auto unpruned = run_requests();
    segment.index_all();
    EXPECT_EQ(run_requests(), unpruned);
}

INSTANTIATE_TEST_SUITE_P(
    Cases, PrunedScanTest,
    ::testing::Values(ScanCase{Distance::kCosine, 100, false}, ScanCase{Distance::kDot, 100, false},
                      ScanCase{Distance::kEuclid, 100, false},
                      ScanCase{Distance::kManhattan, 100, false},
                      ScanCase{Distance::kCosine, 300, false}, ScanCase{Distance::kDot, 300, false},
                      ScanCase{Distance::kEuclid, 300, false}, ScanCase{Distance::kDot, 300, true},
                      ScanCase{Distance::kEuclid, 300, true}));

}  // namespace
}  // namespace qdrantd::segment
