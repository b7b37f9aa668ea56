// SPDX-License-Identifier: Apache-2.0
#include "server/process/open_files.hpp"

#include <sys/resource.h>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

TEST(OpenFiles, TheSoftLimitIsRaisedToTheHardOne) {
    rlimit before{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
    rlimit low = before;
    low.rlim_cur = std::min<rlim_t>(before.rlim_max, 256);
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
    EXPECT_EQ(raise_open_files_limit(), before.rlim_max);
    rlimit after{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &after), 0);
    EXPECT_EQ(after.rlim_cur, before.rlim_max);
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST(OpenFiles, ConnectionsUseAtMostHalfOfTheDescriptors) {
    EXPECT_EQ(connection_limit(1024, 25'000), 512U);
    EXPECT_EQ(connection_limit(1'048'576, 25'000), 25'000U);
    EXPECT_EQ(connection_limit(1, 25'000), 1U);
}

TEST(OpenFiles, ShardsGetTheRemainingDescriptors) {
    constexpr std::uint64_t kMemory = 8UL << 30;
    const auto few = open_shard_limits(1024, 512, kMemory, false);
    EXPECT_EQ(few.files_max, 448U);
    EXPECT_EQ(few.files, 336U);
    EXPECT_EQ(few.shards, 2621U);
    // Replicas stay open, so they may use the descriptors of connections.
    EXPECT_EQ(open_shard_limits(1024, 512, kMemory, true).files_max, 960U);
    const auto none = open_shard_limits(64, 32, 0, false);
    EXPECT_GT(none.files, 0U);
    EXPECT_GT(none.shards, 0U);
}

}  // namespace
}  // namespace qdrantd
