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

/// Builds a fake cgroup hierarchy in a temporary directory.
class CgroupLimitsTest : public ::testing::Test {
  protected:
    void SetUp() override { std::filesystem::remove_all(directory_); }
    void TearDown() override { std::filesystem::remove_all(directory_); }
    void write_file(const std::string& file, const std::string& text) const {
        const std::filesystem::path path(directory_ + file);
        std::filesystem::create_directories(path.parent_path());
        std::ofstream(path) << text;
    }
    [[nodiscard]] CgroupLimits read(const std::string& groups) const {
        return read_cgroup_limits(groups, directory_);
    }

    const std::string directory_ = ::testing::TempDir() + "/process_share_test";
};

TEST_F(CgroupLimitsTest, LowestLimitUpToTheRootApplies) {
    write_file("/system.slice/qdrantd.service/cpu.max", "max 100000\n");
    write_file("/system.slice/qdrantd.service/memory.max", "4294967296\n");
    write_file("/system.slice/qdrantd.service/memory.current", "3221225472\n");
    write_file("/system.slice/qdrantd.service/memory.stat",
               "anon 5\nactive_file 536870912\ninactive_file 536870912\n");
    write_file("/system.slice/cpu.max", "250000 100000\n");
    write_file("/system.slice/memory.max", "max\n");
    const auto limits = read("0::/system.slice/qdrantd.service\n");
    EXPECT_EQ(limits.cpus, 3U);
    EXPECT_EQ(limits.memory, 4 * kGib);
    EXPECT_EQ(limits.memory_available, 2 * kGib);
}

TEST_F(CgroupLimitsTest, ContainerSeesItsCgroupAsTheRoot) {
    write_file("/cpu.max", "50000 100000\n");
    write_file("/memory.max", "1073741824\n");
    for (const auto* groups : {"0::/\n", "0::/docker/0123\n", "0::/../0123\n"}) {
        const auto limits = read(groups);
        EXPECT_EQ(limits.cpus, 1U) << groups;
        EXPECT_EQ(limits.memory, kGib) << groups;
    }
}

TEST_F(CgroupLimitsTest, ReadsCgroupV1) {
    write_file("/cpu/docker/0123/cpu.cfs_quota_us", "400000\n");
    write_file("/cpu/docker/0123/cpu.cfs_period_us", "100000\n");
    write_file("/cpu/cpu.cfs_quota_us", "-1\n");
    write_file("/cpu/cpu.cfs_period_us", "100000\n");
    write_file("/memory/docker/0123/memory.limit_in_bytes", "2147483648\n");
    write_file("/memory/docker/0123/memory.usage_in_bytes", "1073741824\n");
    write_file("/memory/memory.limit_in_bytes", "9223372036854771712\n");
    const auto limits =
        read("5:memory:/docker/0123\n4:cpu,cpuacct:/docker/0123\n3:cpuset:/other\n0::/\n");
    EXPECT_EQ(limits.cpus, 4U);
    EXPECT_EQ(limits.memory, 2 * kGib);
    EXPECT_EQ(limits.memory_available, kGib);
}

TEST_F(CgroupLimitsTest, ReportsNoLimitWithoutCgroups) {
    for (const auto* groups : {"", "nonsense\n", "0::/a/b\n"}) {
        const auto limits = read(groups);
        EXPECT_FALSE(limits.cpus || limits.memory || limits.memory_available) << groups;
    }
}

TEST(ProcessLimitsTest, CpuCountFollowsAffinityUnlessOverridden) {
    cpu_set_t before;
    ASSERT_EQ(::sched_getaffinity(0, sizeof before, &before), 0);
    cpu_set_t single_cpu;
    CPU_ZERO(&single_cpu);
    for (std::size_t i = 0; i < CPU_SETSIZE && CPU_COUNT(&single_cpu) == 0; ++i)
        if (CPU_ISSET(i, &before)) CPU_SET(i, &single_cpu);
    ::unsetenv("QDRANT_NUM_CPUS");
    ASSERT_EQ(::sched_setaffinity(0, sizeof single_cpu, &single_cpu), 0);
    EXPECT_EQ(available_cpus(), 1U);
    ::setenv("QDRANT_NUM_CPUS", "7", 1);
    EXPECT_EQ(available_cpus(), 7U);
    ::unsetenv("QDRANT_NUM_CPUS");
    ASSERT_EQ(::sched_setaffinity(0, sizeof before, &before), 0);
    EXPECT_LE(available_memory(), memory_limit());
}

}  // namespace
}  // namespace qdrantd
