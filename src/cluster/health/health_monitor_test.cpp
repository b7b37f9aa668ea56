// SPDX-License-Identifier: Apache-2.0
// Tests a standalone node. Checks across several peers are in tests/cluster/test_health.py.
#include <qdrantd/cluster/health/health_monitor.hpp>

#include <atomic>
#include <filesystem>

#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>

namespace qdrantd::cluster {
namespace {

/// Metadata that never changes.
class StaticMetaLog final : public consensus::MetaLog {
  public:
    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        return snapshot_;
    }
    void propose(meta::Change, Deadline, Reply<bool> reply) override { reply(false); }
    void barrier(Deadline, Reply<std::uint64_t> reply) override { reply(std::uint64_t{0}); }

  private:
    const std::shared_ptr<const consensus::MetaSnapshot> snapshot_ =
        std::make_shared<const consensus::MetaSnapshot>();
};

class HealthMonitorTest : public ::testing::Test {
  protected:
    std::shared_ptr<HealthMonitor> make() {
        HealthMonitor::Dependencies deps;
        deps.cluster = {PeerId(1), &log_};
        deps.storage_path = std::filesystem::temp_directory_path().string();
        deps.registry = &registry_;
        deps.opened = [this] { return opened_.load(); };
        return std::make_shared<HealthMonitor>(std::move(deps));
    }
    static Result<ClusterHealthPtr> check(HealthMonitor& monitor) {
        return sync_wait<ClusterHealthPtr>(
            [&](auto reply) { monitor.check_now(std::move(reply)); });
    }
    static bool is_starting(const ClusterHealth& health) {
        return health.counts[static_cast<std::size_t>(FindingKind::kPeerStarting)] == 1;
    }

    StaticMetaLog log_;
    CollectionRegistry registry_;
    std::atomic<bool> opened_ = false;
};

TEST_F(HealthMonitorTest, RunsCheckOnRequest) {
    const auto monitor = make();
    EXPECT_EQ(monitor->last(), nullptr);
    auto health = check(*monitor);
    ASSERT_TRUE(health.ok());
    EXPECT_TRUE(is_starting(**health));
    EXPECT_EQ(monitor->last(), *health);
    EXPECT_EQ((*health)->peers, 1U);
    opened_ = true;
    health = check(*monitor);
    ASSERT_TRUE(health.ok());
    EXPECT_FALSE(is_starting(**health));
}

TEST_F(HealthMonitorTest, ServesDiagnosticsToOtherPeers) {
    const auto monitor = make();
    CallTable table;
    monitor->register_handlers(table);
    const auto call = [&] {
        return sync_wait<std::string>([&](auto reply) {
            table.handle(PeerId(2), CallKind::kHealth, "", Deadline::never(), std::move(reply));
        });
    };
    EXPECT_FALSE(call().ok());
    ASSERT_TRUE(check(*monitor).ok());
    const auto response = call();
    ASSERT_TRUE(response.ok());
    const auto diagnostics = from_wire<PeerDiagnostics>(*response);
    ASSERT_TRUE(diagnostics.ok());
    EXPECT_FALSE(diagnostics->opened);
    EXPECT_GT(diagnostics->disk_bytes, 0U);
    EXPECT_GT(diagnostics->memory_free, 0U);
}

TEST_F(HealthMonitorTest, FailsRequestsAfterStop) {
    const auto monitor = make();
    monitor->stop();
    const auto health = check(*monitor);
    ASSERT_FALSE(health.ok());
    EXPECT_EQ(health.error().code, ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace qdrantd::cluster
