// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/quota_guard.hpp"

#include <gtest/gtest.h>
#include <qdrantd/base/concurrency/sync_wait.hpp>

#include "cluster/testing/cluster_fixture.hpp"
#include "cluster/usage/quota_controller.hpp"

namespace qdrantd::cluster {
namespace {

constexpr PeerId kQuotaPeer(1);

class QuotaGuardTest : public ::testing::Test {
  protected:
    void set(const model::QuotaConfig& config) {
        EXPECT_TRUE(*sync_wait<bool>([&](auto reply) {
            log_.propose(set_quotas(config), Deadline::never(), std::move(reply));
        }));
    }
    bool admits_at(std::uint32_t disk_percent) {
        usage_.disk_usage_percent = disk_percent;
        return guard_->admit().ok();
    }

    FakeLog log_{std::make_shared<CommittedEntries>()};
    ManualClock clock_;
    model::QuotaUsage usage_;
    int readings_ = 0;
    const std::shared_ptr<QuotaGuard> guard_ =
        std::make_shared<QuotaGuard>(QuotaGuard::Dependencies{[this] { return log_.published(); },
                                                              [this] {
                                                                  ++readings_;
                                                                  return usage_;
                                                              },
                                                              clock_});
};

TEST_F(QuotaGuardTest, RejectsFromLimitUntilUsageFallsBelowMargin) {
    EXPECT_TRUE(admits_at(100));
    EXPECT_FALSE(guard_->reached());
    set({true, std::nullopt, 90, std::nullopt});
    EXPECT_FALSE(admits_at(91));
    EXPECT_EQ(guard_->admit().error().code, ErrorCode::kInsufficientStorage);
    EXPECT_TRUE(guard_->reached());
    EXPECT_FALSE(admits_at(86));
    EXPECT_TRUE(admits_at(84));
    // Below the limit, a reading is cached for five seconds.
    EXPECT_TRUE(admits_at(95));
    clock_.advance(std::chrono::seconds(5));
    EXPECT_FALSE(admits_at(95));
    // A change of the quotas discards the cached verdict.
    set({true, std::nullopt, 96, std::nullopt});
    EXPECT_TRUE(admits_at(95));
    set({false, std::nullopt, 1, std::nullopt});
    EXPECT_TRUE(admits_at(95));
}

TEST_F(QuotaGuardTest, AdmitsReplicatedWritesSlightlyOverLimit) {
    set({true, std::nullopt, 90, std::nullopt});
    EXPECT_FALSE(admits_at(94));
    EXPECT_TRUE(guard_->admits_replicated());
    usage_.disk_usage_percent = 95;
    clock_.advance(std::chrono::seconds(1));
    EXPECT_FALSE(guard_->admits_replicated());
}

TEST_F(QuotaGuardTest, SeedsFromSettingsOnlyIfNeverSet) {
    const model::QuotaConfig seed{true, 80, std::nullopt, std::nullopt};
    const auto start_controller = [&](const model::QuotaConfig& from) {
        auto controller =
            std::make_unique<QuotaController>(ClusterContext{kQuotaPeer, &log_}, *guard_, from);
        controller->start();
        return controller;
    };
    start_controller({});
    EXPECT_FALSE(quotas_in(log_.published()->state));
    const auto first = start_controller(seed);
    EXPECT_EQ(quotas_in(log_.published()->state), seed);
    EXPECT_TRUE(*sync_wait<bool>(
        [&](auto reply) { first->set({}, true, Deadline::never(), std::move(reply)); }));
    start_controller(seed);
    EXPECT_EQ(quotas_in(log_.published()->state), model::QuotaConfig());
    EXPECT_EQ(first->here().config, model::QuotaConfig());
}

TEST(PeerQuota, RoundTrips) {
    for (const auto& quota : {PeerQuota{}, PeerQuota{{0, 100}, {true, false}},
                              PeerQuota{{std::nullopt, 7}, {false, true}}}) {
        const auto decoded = from_wire<PeerQuota>(to_wire(quota));
        ASSERT_TRUE(decoded.ok());
        EXPECT_EQ(*decoded, quota);
    }
    EXPECT_FALSE(from_wire<PeerQuota>("ab").ok());
    EXPECT_EQ(to_wire(PeerQuota{{std::nullopt, 7}, {false, true}}), std::string("\0\10\2", 3));
}

}  // namespace
}  // namespace qdrantd::cluster
