// SPDX-License-Identifier: Apache-2.0
// A process alone; how several peers ask each other is in tests/cluster/test_health.py.
#include <qdrantd/cluster/health/health_monitor.hpp>

#include <atomic>
#include <filesystem>

#include <gtest/gtest.h>

#include <qdrantd/cluster/calls/blocking_work.hpp>

namespace qdrantd::cluster {
namespace {

/// Metadata that nobody changes.
class StillLog final : public consensus::MetaLog {
  public:
    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        return now_;
    }
    void propose(meta::Change, Deadline, Reply<bool> reply) override { reply(false); }
    void barrier(Deadline, Reply<std::uint64_t> reply) override { reply(std::uint64_t{0}); }

  private:
    const std::shared_ptr<const consensus::MetaSnapshot> now_ =
        std::make_shared<const consensus::MetaSnapshot>();
};

class HealthWatchTest : public ::testing::Test {
  protected:
    std::shared_ptr<HealthMonitor> make() {
        HealthMonitor::Dependencies parts;
        parts.self = PeerId(1);
        parts.log = &log_;
        parts.own.self = PeerId(1);
        parts.own.storage_path = std::filesystem::temp_directory_path().string();
        parts.own.registry = &registry_;
        parts.own.published = [this] { return log_.published(); };
        parts.own.opened = [this] { return opened_.load(); };
        return HealthMonitor::make(std::move(parts));
    }
    static Result<ClusterHealthPtr> ask(HealthMonitor& watch) {
        return await_reply<ClusterHealthPtr>([&](auto reply) { watch.ask(std::move(reply)); });
    }
    static bool is_starting(const ClusterHealth& health) {
        return health.counts[static_cast<std::size_t>(FindingKind::kPeerStarting)] == 1;
    }

    StillLog log_;
    CollectionRegistry registry_;
    std::atomic<bool> opened_ = false;
};

TEST_F(HealthWatchTest, LooksWhenItIsAsked) {
    const auto watch = make();
    EXPECT_EQ(watch->last(), nullptr);
    auto health = ask(*watch);
    ASSERT_TRUE(health.ok());
    EXPECT_TRUE(is_starting(**health));
    EXPECT_EQ(watch->last(), *health);
    EXPECT_EQ((*health)->peers, 1U);
    opened_ = true;
    health = ask(*watch);
    ASSERT_TRUE(health.ok());
    EXPECT_FALSE(is_starting(**health));
}

TEST_F(HealthWatchTest, TellsOtherPeersOfThisOne) {
    const auto watch = make();
    CallTable table;
    watch->register_handlers(table);
    const auto call = [&] {
        return await_reply<std::string>([&](auto reply) {
            table.handle(PeerId(2), CallKind::kHealth, "", Deadline::never(), std::move(reply));
        });
    };
    EXPECT_FALSE(call().ok());
    ASSERT_TRUE(ask(*watch).ok());
    const auto told = call();
    ASSERT_TRUE(told.ok());
    const auto diagnostics = decode_peer_diagnostics(*told);
    ASSERT_TRUE(diagnostics.ok());
    EXPECT_FALSE(diagnostics->opened);
    EXPECT_GT(diagnostics->disk_bytes, 0U);
    EXPECT_GT(diagnostics->memory_free, 0U);
}

TEST_F(HealthWatchTest, AnswersAllWhenItStops) {
    const auto watch = make();
    watch->stop();
    const auto health = ask(*watch);
    ASSERT_FALSE(health.ok());
    EXPECT_EQ(health.error().code, ErrorCode::kUnavailable);
}

}  // namespace
}  // namespace qdrantd::cluster
