// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/process_limits.hpp>

#include <sched.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd {
namespace {

constexpr std::uint64_t kGib = std::uint64_t{1} << 30U;

/// Groups as the system shows them, in files of ours.
class GroupLimitsTest : public ::testing::Test {
  protected:
    void SetUp() override { std::filesystem::remove_all(directory_); }
    void TearDown() override { std::filesystem::remove_all(directory_); }
    void say(const std::string& file, const std::string& text) const {
        const std::filesystem::path path(directory_ + file);
        std::filesystem::create_directories(path.parent_path());
        std::ofstream(path) << text;
    }
    [[nodiscard]] CgroupLimits read(const std::string& groups) const {
        return read_cgroup_limits(groups, directory_);
    }

    const std::string directory_ = ::testing::TempDir() + "/process_share_test";
};

TEST_F(GroupLimitsTest, TheLeastOfAllGroupsUpToTheRootCounts) {
    say("/system.slice/qdrantd.service/cpu.max", "max 100000\n");
    say("/system.slice/qdrantd.service/memory.max", "4294967296\n");
    say("/system.slice/qdrantd.service/memory.current", "3221225472\n");
    say("/system.slice/qdrantd.service/memory.stat",
        "anon 5\nactive_file 536870912\ninactive_file 536870912\n");
    say("/system.slice/cpu.max", "250000 100000\n");
    say("/system.slice/memory.max", "max\n");
    const auto limits = read("0::/system.slice/qdrantd.service\n");
    EXPECT_EQ(limits.cpus, 3U);
    EXPECT_EQ(limits.memory, 4 * kGib);
    EXPECT_EQ(limits.memory_available, 2 * kGib);
}

TEST_F(GroupLimitsTest, AContainerFindsItsOwnGroupAsTheRoot) {
    say("/cpu.max", "50000 100000\n");
    say("/memory.max", "1073741824\n");
    for (const auto* groups : {"0::/\n", "0::/docker/0123\n", "0::/../0123\n"}) {
        const auto limits = read(groups);
        EXPECT_EQ(limits.cpus, 1U) << groups;
        EXPECT_EQ(limits.memory, kGib) << groups;
    }
}

TEST_F(GroupLimitsTest, TheOlderKindOfGroupsIsReadToo) {
    say("/cpu/docker/0123/cpu.cfs_quota_us", "400000\n");
    say("/cpu/docker/0123/cpu.cfs_period_us", "100000\n");
    say("/cpu/cpu.cfs_quota_us", "-1\n");
    say("/cpu/cpu.cfs_period_us", "100000\n");
    say("/memory/docker/0123/memory.limit_in_bytes", "2147483648\n");
    say("/memory/docker/0123/memory.usage_in_bytes", "1073741824\n");
    say("/memory/memory.limit_in_bytes", "9223372036854771712\n");
    const auto limits =
        read("5:memory:/docker/0123\n4:cpu,cpuacct:/docker/0123\n3:cpuset:/other\n0::/\n");
    EXPECT_EQ(limits.cpus, 4U);
    EXPECT_EQ(limits.memory, 2 * kGib);
    EXPECT_EQ(limits.memory_available, kGib);
}

TEST_F(GroupLimitsTest, WithoutGroupsThereIsNoLimit) {
    for (const auto* groups : {"", "nonsense\n", "0::/a/b\n"}) {
        const auto limits = read(groups);
        EXPECT_FALSE(limits.cpus || limits.memory || limits.memory_available) << groups;
    }
}

TEST(ProcessShareTest, ProcessorsAreThoseItMayRunOnUnlessToldOtherwise) {
    cpu_set_t before;
    ASSERT_EQ(::sched_getaffinity(0, sizeof before, &before), 0);
    cpu_set_t one;
    CPU_ZERO(&one);
    for (std::size_t i = 0; i < CPU_SETSIZE && CPU_COUNT(&one) == 0; ++i)
        if (CPU_ISSET(i, &before)) CPU_SET(i, &one);
    ::unsetenv("QDRANT_NUM_CPUS");
    ASSERT_EQ(::sched_setaffinity(0, sizeof one, &one), 0);
    EXPECT_EQ(available_cpus(), 1U);
    ::setenv("QDRANT_NUM_CPUS", "7", 1);
    EXPECT_EQ(available_cpus(), 7U);
    ::unsetenv("QDRANT_NUM_CPUS");
    ASSERT_EQ(::sched_setaffinity(0, sizeof before, &before), 0);
    EXPECT_LE(available_memory(), memory_limit());
}

}  // namespace
}  // namespace qdrantd
