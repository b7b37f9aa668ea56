// SPDX-License-Identifier: Apache-2.0
// Tests every quantization method, and large groups of equal vectors.
#include <qdrantd/index/hnsw_index.hpp>

#include <algorithm>
#include <numeric>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index {
namespace {

using model::Distance;
using test::TestVectors;

constexpr Slot kCodedRows = 3000;

/// Returns recall@10.
double recall_at_ten(TestVectors& data, const HnswIndex& index, const ScoringOptions& scoring) {
    constexpr int kQueries = 40;
    std::size_t correct = 0;
    for (int i = 0; i < kQueries; ++i) {
        const float* query = data.query();
        auto hits = index.search(query, 10, 100, {}, scoring);
        for (auto& hit : hits)
            hit.raw = data.similarity(query, hit.slot);
        correct += test::count_correct(hits, data.exact(query, 10));
    }
    return static_cast<double>(correct) / (10.0 * kQueries);
}

struct Method {
    std::string name;
    model::QuantizationConfig config;
    double by_codes;  // The minimum recall without rescoring.
};

class Quantized : public testing::TestWithParam<Method> {};

TEST_P(Quantized, FindsTheNearestWithAndWithoutRescoring) {
    for (const Distance distance : {Distance::kCosine, Distance::kDot, Distance::kEuclid}) {
        TestVectors data(96, distance, 5);
        data.append_random(kCodedRows);
        HnswOptions options;
        options.distance = distance;
        options.codes = QuantizationOptions::of(GetParam().config);
        HnswIndex index(options, data.rows());
        for (Slot slot = 0; slot < kCodedRows; ++slot)
            index.insert(slot);
        ScoringOptions rescored;
        rescored.rescored = true;
        ScoringOptions by_codes;
        by_codes.rescored = false;
        EXPECT_GE(recall_at_ten(data, index, by_codes), GetParam().by_codes);
        const auto found = recall_at_ten(data, index, rescored);
        EXPECT_GE(found, 0.85);
        rescored.oversampling = 1.5;
        EXPECT_GE(recall_at_ten(data, index, rescored), found) << "oversampling lowered the recall";
        ScoringOptions by_originals;
        by_originals.ignore_quantization = true;
        EXPECT_GE(recall_at_ten(data, index, by_originals), 0.85);
    }
}

template <typename Kind>
Method method(const std::string& name, Kind kind, double by_codes) {
    return {name, {kind, {}, {}}, by_codes};
}

using Binary = model::BinaryQuantization;
using Product = model::ProductQuantization;
using Turbo = model::TurboQuantization;

INSTANTIATE_TEST_SUITE_P(
    Methods, Quantized,
    testing::Values(method("Scalar", model::ScalarQuantization{0.99}, 0.8),
                    method("Turbo8", Turbo{Turbo::Bits::k8}, 0.8),
                    method("Turbo4", Turbo{Turbo::Bits::k4}, 0.7),
                    method("Turbo2", Turbo{Turbo::Bits::k2}, 0.45),
                    method("Turbo1", Turbo{Turbo::Bits::k1}, 0.25),
                    method("BinaryOneAndHalf", Binary{Binary::Encoding::kOneAndHalfBits, {}}, 0.3),
                    method("BinaryCoarseQuery", Binary{{}, Binary::QueryEncoding::kBinary}, 0.15),
                    method("ProductX64", Product{Product::Compression::kX64}, 0.15)),
    [](const auto& test_case) { return test_case.param.name; });

TEST(HnswQuantization, EstimatesManhattanDistance) {
    TestVectors data(96, Distance::kManhattan, 5);
    data.append_random(kCodedRows);
    HnswOptions options;
    options.distance = Distance::kManhattan;
    options.codes = QuantizationOptions::of({Binary{}, {}, {}});
    HnswIndex index(options, data.rows());
    for (Slot slot = 0; slot < kCodedRows; ++slot)
        index.insert(slot);
    ScoringOptions by_codes;
    by_codes.rescored = false;
    EXPECT_GE(recall_at_ten(data, index, by_codes), 0.8);
    EXPECT_GE(recall_at_ten(data, index, {}), 0.85);
    const float* query = data.query();
    const auto scorer = index.scorer(query);
    ASSERT_TRUE(scorer.has_value());
    for (Slot slot = 0; slot < kCodedRows; ++slot) {
        const float expected = data.similarity(query, slot);
        EXPECT_NEAR(scorer->raw(slot), expected, -expected * 0.02F);
    }
}

TEST(HnswQuantization, IgnoresTheQueryLengthForCosine) {
    TestVectors data(96, Distance::kCosine, 5);
    data.append_random(kCodedRows);
    HnswOptions options;
    options.codes = QuantizationOptions::of({model::ScalarQuantization{}, {}, {}});
    HnswIndex index(options, data.rows());
    for (Slot slot = 0; slot < kCodedRows; ++slot)
        index.insert(slot);
    std::vector<float> query(data.query(), data.query() + 96);
    const auto once = index.scorer(query.data());
    for (float& number : query)
        number *= 16;
    const auto longer = index.scorer(query.data());
    ScoringOptions by_codes;
    by_codes.rescored = false;
    const auto hits = index.search(query.data(), 10, 100, {}, by_codes);
    ASSERT_EQ(hits.size(), 10U);
    for (const auto& hit : hits) {
        EXPECT_NEAR(longer->raw(hit.slot), once->raw(hit.slot), 1e-3F);
        EXPECT_NEAR(hit.raw, once->raw(hit.slot), 1e-3F);
    }
}

/// Appends ordinary vectors, and some that are hard to quantize.
void append_varied(TestVectors& data, Slot count) {
    const std::uint32_t size = data.rows().dimension();
    data.append_random(count);
    for (const float length : {0.0F, 1e-20F, 1e-3F, 1e3F, 1e15F, 1e31F}) {
        data.append([&](float* row) { row[size / 2] = length; });
        data.append([&](float* row) {
            for (std::uint32_t i = 0; i < size; ++i)
                row[i] = length * static_cast<float>(data.random().unit() - 0.5);
        });
    }
    data.append_random(count);
}

/// Returns the slots that survive pruning against `floor`.
std::vector<Slot> surviving_slots(const QuantizedScorer& scorer, QuantizedScorer::Codes codes,
                                  float floor, Slot size) {
    std::vector<Slot> survivors;
    std::vector<Slot> slots(size);
    std::iota(slots.begin(), slots.end(), Slot{0});
    for (std::size_t at = 0; at < slots.size();) {
        const auto count = std::min(QuantizedScorer::kBatchMax, slots.size() - at);
        Slot* first = slots.data() + at;
        at += count;
        const auto kept = scorer.prune(codes, floor, first, count, slots.size() - at);
        survivors.insert(survivors.end(), first, first + kept);
    }
    return survivors;
}

TEST(HnswQuantization, PrunesNothingThatReachesTheFloor) {
    for (const Distance distance : {Distance::kCosine, Distance::kDot, Distance::kEuclid}) {
        for (const std::uint32_t size : {64U, 300U, 1536U}) {
            TestVectors data(size, distance, test::test_seed());
            append_varied(data, kCodedRows / 2);
            HnswOptions options;
            options.distance = distance;
            options.linked = false;
            HnswIndex index(options, data.rows());
            for (Slot slot = 0; slot < data.size(); ++slot)
                index.insert(slot);
            for (const auto codes :
                 {QuantizedScorer::Codes::kCoarse, QuantizedScorer::Codes::kFine}) {
                const float* query = data.query();
                const auto scorer = index.scorer(query);
                ASSERT_TRUE(scorer && scorer->has_error_bounds());
                const auto order = data.exact(query, data.size());
                for (const std::size_t rank : {1U, 10U, 100U, 1000U}) {
                    const float floor = order[rank - 1];
                    const auto survivors = surviving_slots(*scorer, codes, floor, data.size());
                    EXPECT_TRUE(std::is_sorted(survivors.begin(), survivors.end()));
                    EXPECT_LT(survivors.size(), rank <= 10 ? data.size() / 4 : data.size() + 1);
                    for (Slot slot = 0; slot < data.size(); ++slot) {
                        ASSERT_TRUE(data.similarity(query, slot) < floor ||
                                    std::binary_search(survivors.begin(), survivors.end(), slot))
                            << slot << " of " << size << " dimensions";
                    }
                }
            }
        }
    }
}

TEST(HnswQuantization, ChangesWhileTheIndexServesSearches) {
    TestVectors data(96, Distance::kCosine, 6);
    data.append_random(10000);
    HnswIndex index({}, data.rows());
    for (Slot slot = 0; slot < 9000; ++slot)
        index.insert(slot);
    const std::size_t before = index.bytes();
    index.set_quantization(QuantizationOptions::of({Turbo{Turbo::Bits::k1}, {}, {}}));
    EXPECT_GT(index.quantize_some(0), 0U);
    EXPECT_GT(index.quantize_some(1000), 0U) << "one call cannot quantize all vectors";
    EXPECT_GE(recall_at_ten(data, index, {}), 0.5) << "the old quantization stays in use meanwhile";
    for (Slot slot = 9000; slot < 10000; ++slot)
        index.insert(slot);
    while (index.quantize_some(1000) > 0) {
    }
    EXPECT_EQ(index.quantize_some(0), 0U);
    EXPECT_LT(index.bytes(), before) << "codes of one bit take an eighth";
    EXPECT_GE(recall_at_ten(data, index, {}), 0.85);
}

TEST(HnswQuantization, DuplicatesDoNotHideOtherVectors) {
    for (const bool is_zero : {false, true}) {
        TestVectors data(128, Distance::kCosine, 7);
        for (Slot slot = 0; slot < 5000; ++slot) {
            data.append([&](float* row) {
                // These are multiples of one vector, which differ only by rounding after
                // normalization.
                for (int i = 0; i < 128; ++i)
                    row[i] =
                        is_zero ? 0.0F
                                : static_cast<float>(i % 7 + 1) * static_cast<float>(slot % 50 + 1);
            });
        }
        for (Slot slot = 0; slot < 100; ++slot) {
            data.append([&](float* row) {
                for (int i = 0; i < 128; ++i)
                    row[i] = static_cast<float>(data.random().unit());
            });
        }
        HnswIndex index({}, data.rows());
        for (Slot slot = 0; slot < data.size(); ++slot)
            index.insert(slot);
        std::size_t found = 0;
        for (Slot slot = 5000; slot < 5100; ++slot) {
            const auto hits = index.search(data.rows().row(slot), 1, 100, {});
            found += hits.size() == 1 && hits[0].slot == slot ? 1U : 0U;
        }
        EXPECT_GE(found, 98U) << (is_zero ? "zero vectors" : "multiples of one vector");
    }
}

}  // namespace
}  // namespace qdrantd::index
