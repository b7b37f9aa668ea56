// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/degraded/cluster_clock_file.hpp>

#include <unistd.h>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {
namespace {

/// The cluster clock is 1,000 s behind the wall clock when the process ends.
class ClusterClockFileTest : public ::testing::Test {
  protected:
    static constexpr std::int64_t kMicros = 1'000'000;

    ClusterClockFileTest() {
        EXPECT_TRUE(storage::create_directories_durably(directory_).ok());
        ClusterClock time;
        ClusterClockFile file(directory_, "first boot", time, writer_);
        time.observe(replication::WriteTime(9000 * kMicros), clocks(50, 0).monotonic);
        file.tick(clocks(50, 9000));
        EXPECT_EQ(writer_.run_all(), 1U);
        file.tick(clocks(51, 9001));
        EXPECT_EQ(writer_.run_all(), 0U) << "unchanged offsets are not saved again";
        file.tick(clocks(52, 10'002));
        EXPECT_EQ(writer_.run_all(), 1U) << "the wall clock was corrected";
    }
    ~ClusterClockFileTest() override { EXPECT_TRUE(storage::remove_tree(directory_).ok()); }

    static ClusterClockFile::Clocks clocks(int monotonic_sec, std::int64_t wall_sec) {
        return {TimePoint(std::chrono::seconds(monotonic_sec)), wall_sec * kMicros};
    }
    std::int64_t seconds_after_restart(const std::string& boot_id, ClusterClockFile::Clocks now) {
        ClusterClockFile(directory_, boot_id, restarted_, writer_).load(now);
        return static_cast<std::int64_t>(restarted_.now(now.monotonic, now.wall).value) / kMicros;
    }

    const std::string directory_ = fmt::format("{}common_time_{}", ::testing::TempDir(), getpid());
    ManualExecutor writer_;
    ClusterClock restarted_;
};

TEST_F(ClusterClockFileTest, IgnoresWallClockAfterProcessRestart) {
    EXPECT_EQ(seconds_after_restart("first boot", clocks(60, 77)), 9010);
}

TEST_F(ClusterClockFileTest, AppliesOffsetToWallClockAfterReboot) {
    EXPECT_EQ(seconds_after_restart("second boot", clocks(3, 10'100)), 9100);
}

TEST_F(ClusterClockFileTest, FirstObservedTimeOverridesRestoredTime) {
    const auto now = clocks(60, 0);
    seconds_after_restart("first boot", now);
    EXPECT_EQ(restarted_.advertised(now.monotonic), replication::WriteTime());
    restarted_.observe(replication::WriteTime(5), now.monotonic);
    EXPECT_EQ(restarted_.now(now.monotonic, now.wall), replication::WriteTime(5));
}

TEST_F(ClusterClockFileTest, FallsBackToWallClockIfFileIsCorrupt) {
    const auto path = directory_ + "/common-time";
    auto bytes = storage::read_file(path).value();
    bytes[bytes.size() - 10] ^= 1;
    ASSERT_TRUE(storage::write_file_durably(path, bytes).ok());
    EXPECT_EQ(seconds_after_restart("first boot", clocks(60, 77)), 77);
}

}  // namespace
}  // namespace qdrantd::cluster
