// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/mmr.hpp>

#include <gtest/gtest.h>

namespace qdrantd::query {
namespace {

using model::DenseVector;
using model::Distance;
using model::MultiVector;
using model::SparseVector;
using Picks = std::vector<std::size_t>;

PairwiseScorer scorer_of(Distance distance, const std::vector<model::VectorValue>& vectors) {
    PairwiseScorer scorer(distance);
    for (const auto& vector : vectors)
        EXPECT_TRUE(scorer.add(vector).ok());
    return scorer;
}

Status never_cancelled() { return {}; }

/// The query, followed by six candidates in descending order of relevance.
PairwiseScorer example() {
    return scorer_of(Distance::kDot, {DenseVector{1, 0}, DenseVector{1, 0}, DenseVector{.99F, .05F},
                                      DenseVector{.98F, 0}, DenseVector{.9F, .3F},
                                      DenseVector{.5F, .5F}, DenseVector{.1F, 1}});
}

TEST(Mmr, PicksAreCloseToTheQueryAndFarFromEachOther) {
    const auto picked = select_mmr(example(), 0.5F, 4, never_cancelled);
    ASSERT_TRUE(picked.ok());
    EXPECT_EQ(*picked, (Picks{0, 4, 3, 2}));
}

TEST(Mmr, ZeroDiversityRanksByRelevance) {
    const auto picked = select_mmr(example(), 0, UINT64_MAX, never_cancelled);
    ASSERT_TRUE(picked.ok());
    EXPECT_EQ(*picked, (Picks{0, 1, 2, 3, 4, 5}));
}

TEST(Mmr, ReturnsCancellationError) {
    const auto picked = select_mmr(example(), 0.5F, 4, [] {
        return Error{ErrorCode::kTimeout, "late"};
    });
    ASSERT_FALSE(picked.ok());
    EXPECT_EQ(picked.error().code, ErrorCode::kTimeout);
}

TEST(PairwiseScorer, UsesTheConfiguredMetric) {
    const std::vector<model::VectorValue> vectors{DenseVector{3, 4}, DenseVector{0, 2}};
    EXPECT_FLOAT_EQ(scorer_of(Distance::kDot, vectors).similarity(0, 1), 8);
    EXPECT_FLOAT_EQ(scorer_of(Distance::kCosine, vectors).similarity(0, 1), 0.8F);
    EXPECT_FLOAT_EQ(scorer_of(Distance::kEuclid, vectors).similarity(0, 1), -13);
    EXPECT_FLOAT_EQ(scorer_of(Distance::kManhattan, vectors).similarity(0, 1), -5);
}

TEST(PairwiseScorer, ScoresMultivectorsByMaxSim) {
    const auto multi = scorer_of(Distance::kDot, {MultiVector{2, {1, 0, 0, 1}}, DenseVector{2, 3},
                                                  MultiVector{2, {4, 0, 1, 1, 0, 5}}});
    EXPECT_FLOAT_EQ(multi.similarity(0, 1), 5);
    EXPECT_FLOAT_EQ(multi.similarity(0, 2), 9);
    EXPECT_FLOAT_EQ(multi.similarity(2, 0), 4 + 1 + 5);
}

TEST(PairwiseScorer, ScoresSparseVectorsByDotProduct) {
    const auto sparse = scorer_of(
        Distance::kDot, {SparseVector{{1, 4, 9}, {1, 2, 3}}, SparseVector{{4, 5, 9}, {5, 7, -1}}});
    EXPECT_FLOAT_EQ(sparse.similarity(0, 1), 7);
}

TEST(PairwiseScorer, RejectsIncompatibleVectors) {
    auto dense = scorer_of(Distance::kDot, {DenseVector{1, 2}});
    EXPECT_FALSE(dense.add(DenseVector{1}).ok());
    EXPECT_FALSE(dense.add(SparseVector{{1}, {1}}).ok());
    EXPECT_EQ(dense.size(), 1U);
}

}  // namespace
}  // namespace qdrantd::query
