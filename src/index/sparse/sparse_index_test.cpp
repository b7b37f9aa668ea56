// SPDX-License-Identifier: Apache-2.0
// Products by lists, by pairs and worked out one by one agree, to the bit.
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

struct Numbers {
    explicit Numbers(const Vector& vector) {
        for (const auto& [dimension, weight] : vector) {
            dimensions.push_back(dimension);
            weights.push_back(weight);
        }
    }
    [[nodiscard]] SparseVectorView row() const { return {dimensions, weights}; }
    std::vector<std::uint32_t> dimensions;
    std::vector<float> weights;
};

Vector some_vector(Random& random, std::size_t most) {
    Vector vector;
    for (auto left = random.below(most + 1); left > 0; --left) {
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
    std::vector<Numbers> rows;
    for (int i = 0; i < 300; ++i) {
        vectors.push_back(some_vector(random, i % 10 == 0 ? 50 : 8));
        rows.emplace_back(vectors.back());
    }
    const auto end = kBegin + static_cast<Slot>(rows.size());
    const SparsePostings lists(kBegin, end, [&](Slot slot) { return rows[slot - kBegin].row(); });
    SparsePostings::Scores scores;
    for (int round = 0; round < 50; ++round) {
        const auto query = some_vector(random, round % 5 == 0 ? 2 : 30);
        const Numbers numbers(query);
        const SparseQuery pairs(numbers.row());
        std::map<Slot, float> hits;
        lists.each_hit(lists.query_lists(numbers.row()), scores,
                       [&](Slot slot, float product) { hits.emplace(slot, product); });
        std::map<Slot, float> wanted;
        for (std::size_t i = 0; i < rows.size(); ++i) {
            const auto product = product_of(query, vectors[i]);
            float found = -1;
            ASSERT_EQ(pairs.dot(rows[i].row(), found), product.has_value());
            if (!product) continue;
            ASSERT_EQ(found, *product);
            wanted.emplace(kBegin + static_cast<Slot>(i), *product);
        }
        ASSERT_EQ(hits, wanted);
    }
}

TEST(SparseIndex, ProductsFromABarOnAreThoseOfAPlainMerge) {
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(fmt::format("replay: QDRANTD_SEED={}", seed));
    Random random(seed);
    SparsePostings::Scores scores;
    for (const auto datatype :
         {model::Datatype::kFloat32, model::Datatype::kFloat16, model::Datatype::kUint8}) {
        std::vector<Numbers> rows;
        for (auto left = 1 + random.below(3000); left > 0; --left)
            rows.emplace_back(some_vector(random, random.chance(0.1) ? 50 : 8));
        const auto end = static_cast<Slot>(rows.size());
        const SparsePostings lists(
            0, end, [&](Slot slot) { return rows[slot].row(); }, datatype);
        for (int round = 0; round < 30; ++round) {
            const Numbers query(some_vector(random, 30));
            std::map<Slot, float> wanted;
            std::size_t others = 0;
            const float bar = random.chance(0.5) ? 1e-40F : 3.0F;
            lists.each_hit(lists.query_lists(query.row()), scores, [&](Slot slot, float product) {
                others += product != 0 ? 1U : 0U;
                if (product >= bar) wanted.emplace(slot, product);
                if (datatype != model::Datatype::kFloat32) return;
                float alone = 0;
                ASSERT_TRUE(SparseQuery(query.row()).dot(rows[slot].row(), alone));
                ASSERT_EQ(product, alone);
            });
            std::map<Slot, float> found;
            ASSERT_EQ(lists.each_hit_above(bar, lists.query_lists(query.row()), scores,
                                      [&](Slot slot, float product) {
                                          found.emplace(slot, product);
                                          return bar;
                                      }),
                      others);
            ASSERT_EQ(found, wanted);
            // Each bar holds for all that follow.
            float most = bar;
            lists.each_hit_above(bar, lists.query_lists(query.row()), scores,
                            [&](Slot /*slot*/, float product) {
                                EXPECT_GE(product, most);
                                return most = product;
                            });
            for (const auto& [slot, product] : wanted)
                ASSERT_LE(product, most);
        }
    }
}

/// Frequent and rare dimensions, with weights of both signs around `size`.
Vector spread_vector(Random& random, float size) {
    Vector vector;
    for (int i = 0; i < 12; ++i) {
        const auto dimension = static_cast<std::uint32_t>(random.below(i % 2 == 0 ? 20 : 400));
        const auto weight = static_cast<float>(std::exp(6 * random.unit() - 3)) * size;
        vector[dimension] = random.chance(0.1) ? -weight : random.chance(0.05) ? 0 : weight;
    }
    return vector;
}

TEST(SparseIndex, BoundsLeaveOutNoProductThatReachesTheBar) {
    if (!SparseBounds::is_accelerated()) GTEST_SKIP() << "lists have no columns on this processor";
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(fmt::format("replay: QDRANTD_SEED={}", seed));
    Random random(seed);
    constexpr Slot kBegin = 70;
    SparsePostings::Scores scores;
    SparseBounds bounds;
    for (const float size : {1.0F, 1e36F, 1e-36F}) {
        std::vector<Numbers> rows;
        for (auto left = 8192 + random.below(300); left > 0; --left)
            rows.emplace_back(spread_vector(random, size));
        const SparsePostings lists(kBegin, kBegin + static_cast<Slot>(rows.size()),
                                [&](Slot slot) { return rows[slot - kBegin].row(); });
        for (int round = 0; round < 30; ++round) {
            const Numbers query(spread_vector(random, 1 / size));
            const auto query_lists = lists.query_lists(query.row());
            if (query_lists.in_columns == 0) continue;
            const auto bar = static_cast<float>(std::exp(9 * random.unit() - 3));
            ASSERT_TRUE(lists.bound(query_lists, round % 2 == 0 ? bar : 0, bounds));
            std::set<Slot> taken;
            for (std::vector<Slot> some; bounds.take(bar, some);) {
                for (const Slot slot : some)
                    ASSERT_TRUE(taken.insert(slot).second) << "taken twice";
            }
            lists.each_hit(query_lists, scores, [&](Slot slot, float product) {
                EXPECT_TRUE(product < bar || taken.contains(slot)) << product << " for " << bar;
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
    // The numbers are those that the original engine gives for the same three weights.
    EXPECT_EQ(scores_of(3, model::Datatype::kFloat16, 3),
              (Floats{0.0999755859375F, 0.330078125F, 1}));
    const auto bytes = scores_of(3, model::Datatype::kUint8, 3);
    EXPECT_FLOAT_EQ(bytes[0], 0.1F);
    EXPECT_FLOAT_EQ(bytes[1], 0.32941177F);
    EXPECT_FLOAT_EQ(bytes[2], 1);
    // Equal weights are exact; too large ones stay finite.
    EXPECT_EQ(scores_of(3, model::Datatype::kUint8, 9), Floats(3, -2));
    EXPECT_EQ(scores_of(4, model::Datatype::kFloat16, 3)[3], 65504);

    const auto memory = [&](model::Datatype datatype) {
        const auto row = [&](Slot slot) { return SparseVectorView{dimensions, weights[slot % 3]}; };
        return SparsePostings(0, 10000, row, datatype).bytes();
    };
    EXPECT_LT(memory(model::Datatype::kFloat16) * 10, memory(model::Datatype::kFloat32) * 7);
    EXPECT_LT(memory(model::Datatype::kUint8) * 10, memory(model::Datatype::kFloat32) * 6);
}

TEST(SparseIndex, CountsRowsOfADimension) {
    Random random(8);
    std::vector<Vector> vectors;
    std::vector<Numbers> rows;
    for (int i = 0; i < 200; ++i) {
        vectors.push_back(some_vector(random, 12));
        rows.emplace_back(vectors.back());
    }
    DimensionCounts counts;
    for (const auto& row : rows)
        counts.add(row.row());
    const SparsePostings lists(0, 200, [&](Slot slot) { return rows[slot].row(); });
    const auto expect = [&](std::size_t from) {
        for (std::uint32_t dimension = 0; dimension < 70; ++dimension) {
            std::size_t wanted = 0;
            for (auto i = from; i < vectors.size(); ++i)
                wanted += vectors[i].contains(dimension) ? 1U : 0U;
            ASSERT_EQ(counts.of(dimension), wanted);
            if (from == 0) {
                ASSERT_EQ(lists.count(dimension), wanted);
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
