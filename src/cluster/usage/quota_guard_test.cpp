// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/quota_guard.hpp"

#include <gtest/gtest.h>

#include "cluster/testing/cluster_fixture.hpp"
#include "cluster/usage/quota_controller.hpp"

namespace qdrantd::cluster {
namespace {

constexpr PeerId kQuotaPeer(1);

class QuotaGuardTest : public ::testing::Test {
  protected:
    void set(const model::QuotaConfig& config) {
        EXPECT_TRUE(*await_reply<bool>([&](auto reply) {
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

TEST_F(QuotaGuardTest, RefusesFromTheLimitUntilThereIsTheMargin) {
    EXPECT_TRUE(admits_at(100));
    EXPECT_FALSE(guard_->reached());
    set({true, std::nullopt, 90, std::nullopt});
    EXPECT_FALSE(admits_at(91));
    EXPECT_EQ(guard_->admit().error().code, ErrorCode::kInsufficientStorage);
    EXPECT_TRUE(guard_->reached());
    EXPECT_FALSE(admits_at(86));
    EXPECT_TRUE(admits_at(84));
    // With room a reading lasts five seconds.
    EXPECT_TRUE(admits_at(95));
    clock_.advance(std::chrono::seconds(5));
    EXPECT_FALSE(admits_at(95));
    // What was found under other quotas is forgotten.
    set({true, std::nullopt, 96, std::nullopt});
    EXPECT_TRUE(admits_at(95));
    set({false, std::nullopt, 1, std::nullopt});
    EXPECT_TRUE(admits_at(95));
}

TEST_F(QuotaGuardTest, TakesWhatOthersLetInForSomeTime) {
    set({true, std::nullopt, 90, std::nullopt});
    EXPECT_FALSE(admits_at(94));
    EXPECT_TRUE(guard_->admits_replicated());
    usage_.disk_usage_percent = 95;
    clock_.advance(std::chrono::seconds(1));
    EXPECT_FALSE(guard_->admits_replicated());
}

TEST_F(QuotaGuardTest, SettingsCountWhereNoQuotasWereEverSet) {
    const model::QuotaConfig seed{true, 80, std::nullopt, std::nullopt};
    const auto keeper = [&](const model::QuotaConfig& from) {
        const auto made = QuotaController::make({kQuotaPeer, &log_, nullptr, nullptr, guard_, from});
        made->begin();
        return made;
    };
    keeper({});
    EXPECT_FALSE(quotas_in(log_.published()->state));
    const auto first = keeper(seed);
    EXPECT_EQ(quotas_in(log_.published()->state), seed);
    EXPECT_TRUE(*await_reply<bool>(
        [&](auto reply) { first->set({}, true, Deadline::never(), std::move(reply)); }));
    keeper(seed);
    EXPECT_EQ(quotas_in(log_.published()->state), model::QuotaConfig());
    EXPECT_EQ(first->here().config, model::QuotaConfig());
}

TEST(PeerQuota, IsReadAsItWasWritten) {
    for (const auto& quota : {PeerQuota{}, PeerQuota{{0, 100}, {true, false}},
                              PeerQuota{{std::nullopt, 7}, {false, true}}}) {
        const auto read = decode_peer_quota(encode(quota));
        ASSERT_TRUE(read.ok());
        EXPECT_EQ(*read, quota);
    }
    EXPECT_FALSE(decode_peer_quota("ab").ok());
}

}  // namespace
}  // namespace qdrantd::cluster
