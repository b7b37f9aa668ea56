// SPDX-License-Identifier: Apache-2.0
#include "segment/points/point_table.hpp"

#include <gtest/gtest.h>

namespace qdrantd::segment {
namespace {

class PointTableTest : public ::testing::Test {
  protected:
    void SetUp() override { ASSERT_TRUE(vectors_.open({}).ok()); }

    /// Stages the next slot for the point, as the writer would.
    void stage(std::uint64_t seq) {
        const auto previous = table_.ids().latest(id_);
        const auto slot = staged_.next_slot++;
        table_.reserve(slot);
        table_.fill_slot(slot, id_, seq, previous);
        staged_.places[id_] = {slot, false};
        staged_.live = 1;
        if (previous != kNoSlot) staged_.tombstoned.push_back({previous, seq});
    }
    void publish(std::uint64_t seq) {
        table_.publish(staged_, OpSeq(seq));
        staged_.restart(staged_.next_slot, staged_.live);
    }
    [[nodiscard]] Slot visible_slot() const {
        return table_.ids().slot_at(id_, table_.views().take());
    }

    const model::PointId id_{7};
    VectorColumns vectors_{"", model::CollectionConfig()};
    PointTable table_{vectors_};
    Staging staged_;
};

TEST_F(PointTableTest, HidesASlotUntilItIsPublished) {
    stage(1);
    EXPECT_EQ(visible_slot(), kNoSlot);
    publish(1);
    EXPECT_EQ(visible_slot(), 0U);
}

TEST_F(PointTableTest, KeepsAReplacedSlotForOlderViewsUntilItIsPurged) {
    stage(1);
    publish(1);
    {
        const auto older = table_.views().take();
        stage(2);
        publish(2);
        EXPECT_EQ(visible_slot(), 1U);
        EXPECT_EQ(table_.ids().slot_at(id_, older), 0U);
        EXPECT_TRUE(table_.columns().is_reachable(0, table_.views().oldest()));
    }
    EXPECT_FALSE(table_.columns().is_reachable(0, table_.views().oldest()));
    EXPECT_EQ(table_.columns().live_slots(2), std::vector<Slot>{1});
    EXPECT_TRUE(table_.tombstoned().contains(0));
    staged_.purged.push_back({0, "{}"});
    publish(3);
    EXPECT_TRUE(table_.tombstoned().isEmpty());
    EXPECT_EQ(visible_slot(), 1U);
}

}  // namespace
}  // namespace qdrantd::segment
