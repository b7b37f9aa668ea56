// SPDX-License-Identifier: Apache-2.0
#include "collection/local/write_fence.hpp"

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

TEST(WriteFence, RejectsWritesWithStaleRouting) {
    WriteFence fence;
    EXPECT_FALSE(fence.stale_writes_drained(5)) << "the fence has not reached that version";
    ASSERT_TRUE(fence.enter(4).ok());
    ASSERT_TRUE(fence.enter(4).ok());
    ASSERT_TRUE(fence.enter(5).ok());
    fence.reject_older(5);
    const auto rejected = fence.enter(4);
    ASSERT_FALSE(rejected.ok());
    EXPECT_TRUE(is_stale_routing(rejected.error()));
    EXPECT_TRUE(fence.enter(0).ok()) << "version 0 is always admitted";
    fence.leave(0);
    fence.leave(4);
    EXPECT_FALSE(fence.stale_writes_drained(5));
    fence.leave(4);
    EXPECT_TRUE(fence.stale_writes_drained(5)) << "newer writes do not count";
    EXPECT_FALSE(fence.stale_writes_drained(6));
    fence.reject_older(3);
    EXPECT_FALSE(fence.enter(4).ok()) << "the fence never moves back";
}

}  // namespace
}  // namespace qdrantd::collection
