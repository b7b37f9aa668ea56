// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/query/average.hpp>

#include <gtest/gtest.h>

namespace qdrantd::query {
namespace {

using model::DenseVector;
using model::MultiVector;
using model::SparseVector;

TEST(Average, AveragesPositiveExamples) {
    const auto target = average_target({DenseVector{1, 2}, DenseVector{3, 6}}, {});
    ASSERT_TRUE(target.ok());
    EXPECT_EQ(std::get<DenseVector>(*target), (DenseVector{2, 4}));
}

TEST(Average, NegativeExamplesPushAway) {
    const auto target = average_target({DenseVector{1, 2}}, {DenseVector{1, 0}, DenseVector{3, 0}});
    ASSERT_TRUE(target.ok());
    EXPECT_EQ(std::get<DenseVector>(*target), (DenseVector{0, 4}));
}

TEST(Average, SparseExamplesShareOneListOfIndices) {
    const auto target = average_target({SparseVector{{1, 5}, {2, 4}}, SparseVector{{5}, {2}}},
                                       {SparseVector{{7}, {1}}});
    ASSERT_TRUE(target.ok());
    EXPECT_EQ(std::get<SparseVector>(*target), (SparseVector{{1, 5, 7}, {2, 6, -1}}));
}

TEST(Average, ConcatenatesMultivectors) {
    const auto target = average_target({MultiVector{2, {1, 2, 3, 4}}, DenseVector{5, 6}},
                                       {MultiVector{2, {7, -8}}});
    ASSERT_TRUE(target.ok());
    EXPECT_EQ(std::get<MultiVector>(*target), (MultiVector{2, {1, 2, 3, 4, 5, 6, -7, 8}}));
}

TEST(Average, RejectsMismatchedExamples) {
    const auto longer = average_target({DenseVector{1, 2}, DenseVector{1, 2, 3}}, {});
    ASSERT_FALSE(longer.ok());
    EXPECT_EQ(longer.error().code, ErrorCode::kBadInput);
    EXPECT_EQ(longer.error().message, "Vector dimension error: expected dim: 2, got 3");
    EXPECT_FALSE(average_target({DenseVector{1}}, {DenseVector{1, 2}}).ok());
    EXPECT_FALSE(average_target({DenseVector{1}}, {SparseVector{{1}, {1}}}).ok());
}

}  // namespace
}  // namespace qdrantd::query
