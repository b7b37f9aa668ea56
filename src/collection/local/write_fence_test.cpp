// SPDX-License-Identifier: Apache-2.0
#include "collection/local/write_fence.hpp"

#include <gtest/gtest.h>

namespace qdrantd::collection {
namespace {

TEST(WriteFence, KeepsOutWhatWasRoutedTooEarly) {
    WriteFence fence;
    EXPECT_FALSE(fence.stale_writes_drained(5)) << "it has not heard of that version";
    ASSERT_TRUE(fence.enter(4).ok());
    ASSERT_TRUE(fence.enter(4).ok());
    ASSERT_TRUE(fence.enter(5).ok());
    fence.reject_older(5);
    const auto refused = fence.enter(4);
    ASSERT_FALSE(refused.ok());
    EXPECT_TRUE(is_stale_routing(refused.error()));
    EXPECT_TRUE(fence.enter(0).ok()) << "for this shard in any case";
    fence.leave(0);
    fence.leave(4);
    EXPECT_FALSE(fence.stale_writes_drained(5));
    fence.leave(4);
    EXPECT_TRUE(fence.stale_writes_drained(5)) << "newer ones do not count";
    EXPECT_FALSE(fence.stale_writes_drained(6));
    fence.reject_older(3);
    EXPECT_FALSE(fence.enter(4).ok()) << "it never opens again";
}

}  // namespace
}  // namespace qdrantd::collection
