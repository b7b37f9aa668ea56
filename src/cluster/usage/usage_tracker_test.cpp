// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/usage_tracker.hpp"

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

using std::chrono::milliseconds;

model::JsonPath path(const char* text) { return *model::JsonPath::parse(text); }

collection::SlowOperation slow_operation(std::string body, milliseconds took,
                                         const char* missing = nullptr) {
    collection::SlowOperation slow{"query", std::move(body), took, {}};
    if (missing != nullptr) slow.missing.push_back({path(missing), {model::FieldSchema{}}});
    return slow;
}

class UsageTrackerTest : public ::testing::Test {
  protected:
    UsageTracker tracker_{milliseconds(1200)};
    std::shared_ptr<collection::UsageObserver> towns_ = tracker_.observer_for("towns");
};

TEST_F(UsageTrackerTest, SumsTheWorkOfEachCollection) {
    model::HardwareUsage usage;
    usage.cpu = 3;
    usage.vector_io_write = 4;
    towns_->add(usage);
    towns_->add(usage);
    const auto rivers = tracker_.observer_for("rivers");
    const auto sums = tracker_.usage();
    EXPECT_EQ(sums.at("towns").cpu, 6U);
    EXPECT_EQ(sums.at("towns").vector_io_write, 8U);
    EXPECT_EQ(sums.at("rivers"), model::HardwareUsage{});
}

TEST_F(UsageTrackerTest, KeepsTheSlowestRequestsAndMergesEqualOnes) {
    for (int i = 0; i < 100; ++i)
        towns_->slow(slow_operation(std::to_string(i), milliseconds(100 + i)));
    towns_->slow(slow_operation("99", milliseconds(60)));
    const auto requests = tracker_.slow_requests();
    ASSERT_EQ(requests.size(), UsageTracker::kSlowRequestsMax);
    EXPECT_EQ(requests.front().body, "99");
    EXPECT_EQ(requests.front().count, 2U);
    EXPECT_EQ(requests.front().took, milliseconds(199));
    EXPECT_EQ(requests.back().body, "68");
}

TEST_F(UsageTrackerTest, ReportsUnindexedFieldsOfSlowFilters) {
    towns_->slow(slow_operation("quick", milliseconds(900), "country"));
    EXPECT_TRUE(tracker_.unindexed_fields().empty());
    towns_->slow(slow_operation("slow", milliseconds(1300), "city"));
    const auto fields = tracker_.unindexed_fields();
    ASSERT_EQ(fields.size(), 1U);
    EXPECT_EQ(fields[0].collection, "towns");
    EXPECT_EQ(fields[0].field, path("city"));
    towns_->set_indexes({{path("city"), model::FieldSchema{}}});
    EXPECT_TRUE(tracker_.unindexed_fields().empty());
}

TEST_F(UsageTrackerTest, DropsClearedFieldsAndDeletedCollections) {
    towns_->slow(slow_operation("slow", milliseconds(1300), "city"));
    tracker_.clear_unindexed_fields();
    EXPECT_TRUE(tracker_.unindexed_fields().empty());
    towns_->slow(slow_operation("slow", milliseconds(1300), "city"));
    towns_.reset();
    EXPECT_TRUE(tracker_.unindexed_fields().empty());
    EXPECT_TRUE(tracker_.usage().empty());
}

}  // namespace
}  // namespace qdrantd::cluster
