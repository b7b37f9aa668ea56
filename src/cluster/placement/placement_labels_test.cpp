// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_labels.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

constexpr PeerId kOne(1);
constexpr PeerId kTwo(2);

class PlacementLabelsTest : public testing::Test {
  protected:
    PlacementLabelsTest() {
        apply(meta::PutPeer{kOne, "http://one/"});
        apply(meta::PutPeer{kTwo, "http://two/"});
        apply(meta::SetClusterKey{"theirs", "1"});
    }
    void apply(meta::Change change) {
        EXPECT_TRUE(state_.apply({{}, std::move(change)}).result.ok());
    }
    meta::State state_;
};

TEST_F(PlacementLabelsTest, ReflectsLabelsUntilTheyAreRemoved) {
    apply(set_zone(kOne, "rack-1"));
    apply(set_drain(kTwo, DrainLabel{1'700'000'000'123, 12}));
    apply(set_witness(kOne, true));
    apply(set_paused(true));
    auto labels = PlacementLabels::of(state_);
    EXPECT_EQ(labels.zones, (std::map<PeerId, std::string>{{kOne, "rack-1"}}));
    EXPECT_EQ(labels.drains.at(kTwo), (DrainLabel{1'700'000'000'123, 12}));
    EXPECT_TRUE(labels.paused);
    EXPECT_EQ(labels.witnesses, std::set{kOne});
    EXPECT_FALSE(labels.may_host_replicas(kOne) || labels.may_host_replicas(kTwo));
    for (const auto& [key, value] : state_.cluster_keys())
        EXPECT_EQ(is_reserved_key(key), key != "theirs") << key;
    apply(set_zone(kOne, ""));
    apply(set_drain(kTwo, std::nullopt));
    apply(set_witness(kOne, false));
    apply(set_paused(false));
    EXPECT_EQ(state_.cluster_keys().size(), 1U);
    labels = PlacementLabels::of(state_);
    EXPECT_TRUE(labels.zones.empty() && labels.drains.empty() && !labels.paused);
    EXPECT_TRUE(labels.may_host_replicas(kOne) && labels.may_host_replicas(kTwo));
}

TEST_F(PlacementLabelsTest, PeersShareZoneOnlyIfBothNameIt) {
    apply(set_zone(kOne, "a"));
    EXPECT_FALSE(PlacementLabels::of(state_).share_zone(kOne, kTwo));
    apply(set_zone(kTwo, "a"));
    EXPECT_TRUE(PlacementLabels::of(state_).share_zone(kOne, kTwo));
    EXPECT_FALSE(PlacementLabels().share_zone(kOne, kTwo));
}

TEST_F(PlacementLabelsTest, RemovesLabelsOfFormerMembers) {
    apply(set_zone(kTwo, "a"));
    apply(set_drain(kTwo, DrainLabel{1, 0}));
    apply(set_witness(kTwo, true));
    EXPECT_FALSE(next_stale_label(state_).has_value());
    apply(meta::RemovePeer{kTwo});
    for (int left = 3; left > 0; --left) {
        const auto stale = next_stale_label(state_);
        ASSERT_TRUE(stale.has_value());
        apply(*stale);
    }
    EXPECT_FALSE(next_stale_label(state_).has_value());
    EXPECT_EQ(state_.cluster_keys().size(), 1U);
}

TEST_F(PlacementLabelsTest, IgnoresMalformedValues) {
    for (const auto* value : {"[]", "[1]", "[1,2", "[1,2]x", "{}", "1"})
        apply(meta::SetClusterKey{set_drain(kOne, std::nullopt).key, value});
    EXPECT_TRUE(PlacementLabels::of(state_).drains.empty());
}

TEST(Zones, AcceptsOnlyShortPlainNames) {
    for (const auto* good : {"a", "eu-west-1b", "rack_7.top"})
        EXPECT_TRUE(is_valid_zone(good)) << good;
    for (const std::string& bad : {std::string(), std::string("a b"), std::string("\""),
                                   std::string("\xc3\xa9"), std::string(65, 'a')})
        EXPECT_FALSE(is_valid_zone(bad)) << bad;
}

}  // namespace
}  // namespace qdrantd::cluster
