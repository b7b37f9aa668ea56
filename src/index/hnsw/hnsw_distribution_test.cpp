// SPDX-License-Identifier: Apache-2.0
// Recall on difficult distributions: data that drifts, and Dot over vectors of unequal length.
#include <qdrantd/index/hnsw_index.hpp>

#include <numeric>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index {
namespace {

using model::Distance;
using test::TestVectors;
using Floats = std::vector<float>;

constexpr std::uint32_t kSourceDimensions = 64;
constexpr std::size_t kAddedBeam = 225;

Floats gaussian(TestVectors& data, float deviation) {
    Floats vector(kSourceDimensions);
    for (float& value : vector)
        value = deviation * data.normal();
    return vector;
}

Floats around(TestVectors& data, const Floats& centre, float deviation) {
    Floats vector = gaussian(data, deviation);
    for (std::size_t i = 0; i < vector.size(); ++i)
        vector[i] += centre[i];
    return vector;
}

Floats scaled(Floats vector, float factor) {
    for (float& value : vector)
        value *= factor;
    return vector;
}

void append_vector(TestVectors& data, const Floats& vector) {
    data.append([&](float* row) { std::copy(vector.begin(), vector.end(), row); });
}

/// Indexes all vectors, using one bulk build for the slots from `batch_from` on.
void build_index(HnswIndex& index, Slot size, Slot batch_from = kNoSlot) {
    for (Slot slot = 0; slot < std::min(size, batch_from); ++slot) {
        index.insert(slot);
        while (index.quantize_some(1000) > 0) {
        }
    }
    if (batch_from >= size) return;
    std::vector<Slot> slots(size - batch_from);
    std::iota(slots.begin(), slots.end(), batch_from);
    const auto batch = index.begin_bulk_build(std::move(slots));
    ASSERT_NE(batch, nullptr);
    while (batch->work()) {
    }
    ASSERT_TRUE(index.commit_bulk_build(*batch));
}

double recall_of(const TestVectors& data, const HnswIndex& index,
                 const std::vector<Floats>& queries, std::size_t k = 10) {
    std::size_t correct = 0;
    for (const Floats& query : queries) {
        vec::VectorStorage aligned(kSourceDimensions, vec::make_anonymous_chunks());
        EXPECT_TRUE(aligned.reserve(0).ok());
        aligned.write(0, query.data());
        auto hits = index.search(query.data(), k, k + kAddedBeam, {});
        for (auto& hit : hits)
            hit.raw = data.similarity(aligned.row(0), hit.slot);
        correct += test::count_correct(hits, data.exact(aligned.row(0), k));
    }
    return static_cast<double>(correct) / static_cast<double>(k * queries.size());
}

struct DriftCase {
    std::string name;
    Distance distance;
    model::QuantizationConfig quantization;
    bool in_batch = false;
};

class DriftingData : public testing::TestWithParam<DriftCase> {};

TEST_P(DriftingData, RecallDoesNotDependOnTheOrderOfArrival) {
    SCOPED_TRACE(test::replay(test::test_seed()));
    constexpr Slot kEarly = 1200;
    constexpr Slot kTotal = 4000;
    std::vector<double> recalls;
    for (const bool is_mixed : {true, false}) {
        TestVectors data(kSourceDimensions, GetParam().distance, test::test_seed());
        const Floats early = gaussian(data, 3);
        const Floats late = gaussian(data, 3);
        std::vector<Floats> vectors;
        for (Slot slot = 0; slot < kTotal; ++slot)
            vectors.push_back(around(data, slot < kEarly ? early : late, 1));
        std::vector<Floats> queries;
        for (int i = 0; i < 50; ++i)
            queries.push_back(around(data, late, 1));
        if (is_mixed) std::shuffle(vectors.begin(), vectors.end(), data.random());
        for (const Floats& vector : vectors)
            append_vector(data, vector);
        HnswOptions options;
        options.distance = GetParam().distance;
        options.codes = QuantizationOptions::of(GetParam().quantization);
        HnswIndex index(options, data.rows());
        build_index(index, kTotal, GetParam().in_batch ? kEarly : kNoSlot);
        recalls.push_back(recall_of(data, index, queries));
    }
    EXPECT_GT(recalls[0], 0.2);
    EXPECT_GE(recalls[1], recalls[0] - 0.08);
}

const model::QuantizationConfig kScalarQuantizer{model::ScalarQuantization{}, {}, {}};

INSTANTIATE_TEST_SUITE_P(
    Quantizers, DriftingData,
    testing::Values(
        DriftCase{"Scalar", Distance::kCosine, kScalarQuantizer},
        DriftCase{"ScalarInBatch", Distance::kCosine, kScalarQuantizer, true},
        DriftCase{"ScalarManhattan", Distance::kManhattan, kScalarQuantizer},
        DriftCase{"Binary", Distance::kCosine, {model::BinaryQuantization{}, {}, {}}},
        DriftCase{
            "ProductEuclid",
            Distance::kEuclid,
            {model::ProductQuantization{model::ProductQuantization::Compression::kX8}, {}, {}}},
        DriftCase{"TurboDot", Distance::kDot, {model::TurboQuantization{}, {}, {}}}),
    [](const auto& test_case) { return test_case.param.name; });

struct LengthCase {
    std::string name;
    float common;        // The standard deviation of the component that all vectors share.
    float spread;        // The standard deviation within a cluster.
    float log_length;    // The standard deviation of the logarithm of the lengths.
    Slot outlier_every;  // One in this many vectors is 100 times as long.
};

class UnequalLengths : public testing::TestWithParam<LengthCase> {};

TEST_P(UnequalLengths, DotSearchFindsTheLargestProducts) {
    SCOPED_TRACE(test::replay(test::test_seed()));
    constexpr Slot kTotal = 6000;
    const LengthCase& shape = GetParam();
    TestVectors data(kSourceDimensions, Distance::kDot, test::test_seed());
    const Floats common = gaussian(data, shape.common);
    std::vector<Floats> centres;
    for (int i = 0; i < 50; ++i)
        centres.push_back(around(data, common, 1));
    const auto draw = [&] {
        const Floats& centre = centres[data.random().below(centres.size())];
        return scaled(around(data, centre, shape.spread),
                      std::exp(shape.log_length * data.normal()));
    };
    for (Slot slot = 1; slot <= kTotal; ++slot)
        append_vector(data, scaled(draw(), slot % shape.outlier_every == 0 ? 100.0F : 1.0F));
    std::vector<Floats> similar, opposite, unrelated;
    for (int i = 0; i < 20; ++i) {
        similar.push_back(draw());
        opposite.push_back(scaled(draw(), -1));
        unrelated.push_back(gaussian(data, 1));
    }
    for (const Slot batch_from : {kNoSlot, Slot{1024}}) {
        HnswOptions options;
        options.distance = Distance::kDot;
        HnswIndex index(options, data.rows());
        build_index(index, kTotal, batch_from);
        for (const auto* queries : {&similar, &opposite, &unrelated}) {
            for (const std::size_t k : {10U, 500U}) {
                EXPECT_GE(recall_of(data, index, *queries, k), 0.95)
                    << "top " << k << ", batch from " << batch_from;
            }
        }
    }
}

INSTANTIATE_TEST_SUITE_P(Shapes, UnequalLengths,
                         testing::Values(LengthCase{"LogNormal", 1, 0.7F, 1, kNoSlot},
                                         LengthCase{"FewOutliers", 0.3F, 1, 0.02F, 1000},
                                         LengthCase{"FarFromOrigin", 3, 1, 0.05F, kNoSlot}),
                         [](const auto& test_case) { return test_case.param.name; });

TEST(DotGraphFile, IsOutdatedOnlyIfUnequalVectorsWereIndexedByInnerProduct) {
    const std::string path = testing::TempDir() + "/dot_graph_" + std::to_string(Random::entropy());
    HnswOptions options;
    options.distance = Distance::kDot;
    // Both data sets have the same directions, with equal and with unequal lengths.
    TestVectors equal(kSourceDimensions, Distance::kCosine, 1);
    TestVectors unequal(kSourceDimensions, Distance::kDot, 1);
    equal.append_random(300);
    unequal.append_random(300);
    const auto is_outdated = [&](const TestVectors& built_from, const TestVectors& loaded_with) {
        HnswIndex built(options, built_from.rows());
        build_index(built, built_from.size());
        EXPECT_TRUE(built.save(path).ok());
        auto loaded = HnswIndex::load(options, loaded_with.rows(), path).value();
        EXPECT_EQ(loaded->may_scan(), &loaded_with == &unequal);
        // Saving an outdated graph must not make it look current.
        EXPECT_TRUE(loaded->save(path).ok());
        return HnswIndex::load(options, loaded_with.rows(), path).value()->has_outdated_edges();
    };
    EXPECT_FALSE(is_outdated(equal, equal));
    EXPECT_FALSE(is_outdated(unequal, unequal));
    EXPECT_TRUE(is_outdated(equal, unequal));
    EXPECT_EQ(std::remove(path.c_str()), 0);
}

}  // namespace
}  // namespace qdrantd::index
