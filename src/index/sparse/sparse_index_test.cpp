// SPDX-License-Identifier: Apache-2.0
// Tests that the posting lists, SparseQuery and a naive merge give bit-identical products.
#include <cmath>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/index/sparse_index.hpp>

namespace qdrantd::index {
namespace {

using Vector = std::map<std::uint32_t, float>;

struct OwnedSparseVector {
    explicit OwnedSparseVector(const Vector& vector) {
        for (const auto& [dimension, weight] : vector) {
            dimensions.push_back(dimension);
            weights.push_back(weight);
        }
    }
    [[nodiscard]] SparseVectorView row() const { return {dimensions, weights}; }
    std::vector<std::uint32_t> dimensions;
    std::vector<float> weights;
};

Vector random_sparse_vector(Random& random, std::size_t size_max) {
    Vector vector;
    for (auto left = random.below(size_max + 1); left > 0; --left) {
        const auto dimension = static_cast<std::uint32_t>(
            random.chance(0.9) ? random.below(60) : UINT32_MAX - random.below(3));
        vector[dimension] = static_cast<float>(random.below(2001)) / 500.0F - 2.0F;
    }
    return vector;
}

std::optional<float> product_of(const Vector& a, const Vector& b) {
    std::optional<float> sum;
    for (const auto& [dimension, weight] : a) {
        const auto found = b.find(dimension);
        if (found != b.end()) sum = sum.value_or(0.0F) + found->second * weight;
    }
    return sum;
}

TEST(SparseIndex, ListsAndPairsAgreeWithTheDefinition) {
    Random random(7);
    constexpr Slot kBegin = 1000;
    std::vector<Vector> vectors;
    std::vector<OwnedSparseVector> rows;
    for (int i = 0; i < 300; ++i) {
        vectors.push_back(random_sparse_vector(random, i % 10 == 0 ? 50 : 8));
        rows.emplace_back(vectors.back());
    }
    const auto end = kBegin + static_cast<Slot>(rows.size());
    const SparsePostings lists(kBegin, end, [&](Slot slot) { return rows[slot - kBegin].row(); });
    SparsePostings::Scores scores;
    for (int round = 0; round < 50; ++round) {
        const auto query = random_sparse_vector(random, round % 5 == 0 ? 2 : 30);
        const OwnedSparseVector owned(query);
        const SparseQuery pairs(owned.row());
        std::map<Slot, float> hits;
        lists.each_hit(lists.query_lists(owned.row()), scores,
                       [&](Slot slot, float product) { hits.emplace(slot, product); });
        std::map<Slot, float> expected;
        for (std::size_t i = 0; i < rows.size(); ++i) {
            const auto product = product_of(query, vectors[i]);
            float found = -1;
            ASSERT_EQ(pairs.dot(rows[i].row(), found), product.has_value());
            if (!product) continue;
            ASSERT_EQ(found, *product);
            expected.emplace(kBegin + static_cast<Slot>(i), *product);
        }
        ASSERT_EQ(hits, expected);
    }
}

TEST(SparseIndex, ThresholdedProductsMatchAPlainMerge) {
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(fmt::format("replay: QDRANTD_SEED={}", seed));
    Random random(seed);
    SparsePostings::Scores scores;
    for (const auto datatype :
         {model::Datatype::kFloat32, model::Datatype::kFloat16, model::Datatype::kUint8}) {
        std::vector<OwnedSparseVector> rows;
        for (auto left = 1 + random.below(3000); left > 0; --left)
            rows.emplace_back(random_sparse_vector(random, random.chance(0.1) ? 50 : 8));
        const auto end = static_cast<Slot>(rows.size());
        const SparsePostings lists(
            0, end, [&](Slot slot) { return rows[slot].row(); }, datatype);
        for (int round = 0; round < 30; ++round) {
            const OwnedSparseVector query(random_sparse_vector(random, 30));
            std::map<Slot, float> expected;
            std::size_t nonzero = 0;
            const float threshold = random.chance(0.5) ? 1e-40F : 3.0F;
            lists.each_hit(lists.query_lists(query.row()), scores, [&](Slot slot, float product) {
                nonzero += product != 0 ? 1U : 0U;
                if (product >= threshold) expected.emplace(slot, product);
                if (datatype != model::Datatype::kFloat32) return;
                float pairwise = 0;
                ASSERT_TRUE(SparseQuery(query.row()).dot(rows[slot].row(), pairwise));
                ASSERT_EQ(product, pairwise);
            });
            std::map<Slot, float> found;
            ASSERT_EQ(lists.each_hit_above(threshold, lists.query_lists(query.row()), scores,
                                           [&](Slot slot, float product) {
                                               found.emplace(slot, product);
                                               return threshold;
                                           }),
                      nonzero);
            ASSERT_EQ(found, expected);
            // Each returned threshold applies to all later hits.
            float highest = threshold;
            lists.each_hit_above(threshold, lists.query_lists(query.row()), scores,
                                 [&](Slot /*slot*/, float product) {
                                     EXPECT_GE(product, highest);
                                     return highest = product;
                                 });
            for (const auto& [slot, product] : expected)
                ASSERT_LE(product, highest);
        }
    }
}

/// Returns frequent and rare dimensions, with weights of both signs and a magnitude near `size`.
Vector spread_vector(Random& random, float size) {
    Vector vector;
    for (int i = 0; i < 12; ++i) {
        const auto dimension = static_cast<std::uint32_t>(random.below(i % 2 == 0 ? 20 : 400));
        const auto weight = static_cast<float>(std::exp(6 * random.unit() - 3)) * size;
        vector[dimension] = random.chance(0.1) ? -weight : random.chance(0.05) ? 0 : weight;
    }
    return vector;
}

TEST(SparseIndex, BoundsPruneNoProductThatReachesTheThreshold) {
    if (!SparseBounds::is_accelerated()) GTEST_SKIP() << "lists have no columns on this CPU";
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(fmt::format("replay: QDRANTD_SEED={}", seed));
    Random random(seed);
    constexpr Slot kBegin = 70;
    SparsePostings::Scores scores;
    SparseBounds bounds;
    for (const float size : {1.0F, 1e36F, 1e-36F}) {
        std::vector<OwnedSparseVector> rows;
        for (auto left = 8192 + random.below(300); left > 0; --left)
            rows.emplace_back(spread_vector(random, size));
        const SparsePostings lists(kBegin, kBegin + static_cast<Slot>(rows.size()),
                                   [&](Slot slot) { return rows[slot - kBegin].row(); });
        for (int round = 0; round < 30; ++round) {
            const OwnedSparseVector query(spread_vector(random, 1 / size));
            const auto query_lists = lists.query_lists(query.row());
            if (query_lists.in_columns == 0) continue;
            const auto threshold = static_cast<float>(std::exp(9 * random.unit() - 3));
            ASSERT_TRUE(lists.bound(query_lists, round % 2 == 0 ? threshold : 0, bounds));
            std::set<Slot> taken;
            for (std::vector<Slot> batch; bounds.take(threshold, batch);) {
                for (const Slot slot : batch)
                    ASSERT_TRUE(taken.insert(slot).second) << "taken twice";
            }
            lists.each_hit(query_lists, scores, [&](Slot slot, float product) {
                EXPECT_TRUE(product < threshold || taken.contains(slot))
                    << product << " for " << threshold;
                EXPECT_EQ(bounds.was_taken(slot), taken.erase(slot) == 1);
            });
            EXPECT_EQ(taken.size(), 0U) << "these share no dimension";
            EXPECT_FALSE(lists.bound(query_lists, 1e38F, bounds));
        }
    }
}

TEST(SparseIndex, WeightsOfFewerBitsAreRoundedAndTakeLessMemory) {
    const std::vector<std::uint32_t> dimensions{3, 9};
    const std::vector<std::vector<float>> weights{{0.1F, -2}, {0.33F, -2}, {1, -2}, {1e9F, -2}};
    const auto scores_of = [&](Slot count, model::Datatype datatype, std::uint32_t dimension) {
        const SparsePostings lists(
            0, count,
            [&](Slot slot) {
                return SparseVectorView{dimensions, weights[slot]};
            },
            datatype);
        SparsePostings::Scores scores;
        std::vector<float> found;
        const float one = 1;
        lists.each_hit(lists.query_lists({std::span(&dimension, 1), std::span(&one, 1)}), scores,
                       [&](Slot /*slot*/, float product) { found.push_back(product); });
        return found;
    };
    using Floats = std::vector<float>;
    // The expected values are those that Qdrant gives for the same three weights.
    EXPECT_EQ(scores_of(3, model::Datatype::kFloat16, 3),
              (Floats{0.0999755859375F, 0.330078125F, 1}));
    const auto bytes = scores_of(3, model::Datatype::kUint8, 3);
    EXPECT_FLOAT_EQ(bytes[0], 0.1F);
    EXPECT_FLOAT_EQ(bytes[1], 0.32941177F);
    EXPECT_FLOAT_EQ(bytes[2], 1);
    // Equal weights are stored exactly, and weights that are too large stay finite.
    EXPECT_EQ(scores_of(3, model::Datatype::kUint8, 9), Floats(3, -2));
    EXPECT_EQ(scores_of(4, model::Datatype::kFloat16, 3)[3], 65504);

    const auto memory = [&](model::Datatype datatype) {
        const auto row = [&](Slot slot) { return SparseVectorView{dimensions, weights[slot % 3]}; };
        return SparsePostings(0, 10000, row, datatype).bytes();
    };
    EXPECT_LT(memory(model::Datatype::kFloat16) * 10, memory(model::Datatype::kFloat32) * 7);
    EXPECT_LT(memory(model::Datatype::kUint8) * 10, memory(model::Datatype::kFloat32) * 6);
}

TEST(SparseIndex, CountsVectorsPerDimension) {
    Random random(8);
    std::vector<Vector> vectors;
    std::vector<OwnedSparseVector> rows;
    for (int i = 0; i < 200; ++i) {
        vectors.push_back(random_sparse_vector(random, 12));
        rows.emplace_back(vectors.back());
    }
    DimensionCounts counts;
    for (const auto& row : rows)
        counts.add(row.row());
    const SparsePostings lists(0, 200, [&](Slot slot) { return rows[slot].row(); });
    const auto expect = [&](std::size_t from) {
        for (std::uint32_t dimension = 0; dimension < 70; ++dimension) {
            std::size_t expected = 0;
            for (auto i = from; i < vectors.size(); ++i)
                expected += vectors[i].contains(dimension) ? 1U : 0U;
            ASSERT_EQ(counts.of(dimension), expected);
            if (from == 0) {
                ASSERT_EQ(lists.count(dimension), expected);
            }
        }
    };
    expect(0);
    for (std::size_t i = 0; i < 150; ++i)
        counts.remove(rows[i].row());
    expect(150);
    for (std::uint32_t dimension = 1000; dimension < 5000; ++dimension)
        counts.add({std::span(&dimension, 1), {}});
    expect(150);
}

}  // namespace
}  // namespace qdrantd::index
