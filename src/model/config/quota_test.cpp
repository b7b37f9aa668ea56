// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/model/config/quota.hpp>

namespace qdrantd::model {
namespace {

QuotaConfig disk_at(std::uint32_t limit, std::optional<std::uint32_t> margin = std::nullopt) {
    return {true, std::nullopt, limit, margin};
}
QuotaUsage disk_used(std::uint32_t percent) { return {std::nullopt, percent}; }

TEST(Quota, TripsAtItsLimitAndIsReleasedBelowTheMargin) {
    const auto config = disk_at(90);
    QuotaState state;
    const auto at = [&](std::uint32_t percent) {
        state = evaluate_quotas(config, disk_used(percent), state);
        return state.any();
    };
    EXPECT_FALSE(at(89));
    EXPECT_TRUE(at(90));
    EXPECT_TRUE(at(89));
    EXPECT_TRUE(at(85));
    EXPECT_FALSE(at(84));
    EXPECT_FALSE(at(89));
    EXPECT_TRUE(evaluate_quotas(disk_at(90, 0), disk_used(90), {}).disk);
    EXPECT_FALSE(evaluate_quotas(disk_at(90, 0), disk_used(89), {false, true}).disk);
    // If the margin exceeds the limit, usage must fall below one percent.
    EXPECT_TRUE(evaluate_quotas(disk_at(3), disk_used(1), {false, true}).disk);
    EXPECT_FALSE(evaluate_quotas(disk_at(3), disk_used(0), {false, true}).disk);
}

TEST(Quota, LimitsOnlyWhatIsSetWhileItIsEnabled) {
    auto config = disk_at(50);
    config.enabled = false;
    EXPECT_FALSE(evaluate_quotas(config, disk_used(99), {}).any());
    EXPECT_FALSE(is_far_over_quota(config, disk_used(99)));
    config.enabled = true;
    EXPECT_FALSE(evaluate_quotas(config, {99, std::nullopt}, {}).any());
    config.max_resident_memory_percent = 80;
    EXPECT_EQ(evaluate_quotas(config, {99, 10}, {}), (QuotaState{true, false}));
}

TEST(Quota, IsFarOverFromHalfwayToFull) {
    EXPECT_FALSE(is_far_over_quota(disk_at(90), disk_used(94)));
    EXPECT_TRUE(is_far_over_quota(disk_at(90), disk_used(95)));
    EXPECT_TRUE(is_far_over_quota(disk_at(100), disk_used(100)));
}

TEST(Quota, ErrorNamesTheResourceAndTheRemedy) {
    EXPECT_EQ(quota_exceeded_error(disk_at(90), disk_used(91), {false, true}),
              (Error{ErrorCode::kInsufficientStorage,
                     "Disk usage is at 91% of total capacity, exceeding the configured limit of "
                     "90%. Help: Delete points or collections, free disk space, or raise "
                     "`max_disk_usage_percent` in the global quota config."}));
    EXPECT_NE(quota_exceeded_error(disk_at(90), disk_used(87), {false, true})
                  .message.find("reached the configured limit of 90%, and must fall below 85%."),
              std::string::npos);
    EXPECT_TRUE(quota_exceeded_error({true, 60, {}, {}}, {61, {}}, {true, false})
                    .message.starts_with("Resident memory usage is at 61% of total memory, "
                                         "exceeding the configured limit of 60%. Help: "));
}

TEST(Quota, SurvivesEncodingAndDecoding) {
    for (const auto& config :
         {QuotaConfig{}, disk_at(90), QuotaConfig{true, 80, 90, 0}, QuotaConfig{false, {}, 1, 7}}) {
        const auto read = decode_quotas(encode_quotas(config));
        ASSERT_TRUE(read.ok()) << encode_quotas(config);
        EXPECT_EQ(*read, config);
    }
    EXPECT_EQ(encode_quotas(disk_at(90)), R"({"enabled":true,"max_disk_usage_percent":90})");
    for (const auto* text :
         {"", "7", "{}", R"({"enabled":1})", R"({"enabled":true,"max_disk_usage_percent":101})"})
        EXPECT_FALSE(decode_quotas(text).ok()) << text;
}

}  // namespace
}  // namespace qdrantd::model
