// SPDX-License-Identifier: Apache-2.0
#include "server/start_plan.hpp"

#include <gtest/gtest.h>

#include "server/config/peer_uri.hpp"

namespace qdrantd {
namespace {

using Kind = StartPlan::Kind;

const std::string kMine = "http://me:6335/";
const std::vector<std::string> kOthers = {"http://a:6335/", "http://b:6335/"};

ClusterSettings settings(std::string uri, std::vector<std::string> bootstrap, bool reinit = false) {
    ClusterSettings made;
    made.enabled = true;
    if (!uri.empty()) made.uri = std::move(uri);
    made.bootstrap = std::move(bootstrap);
    made.reinit = reinit;
    return made;
}

StartPlan planned(const ClusterSettings& wanted, const StoredPeerState& stored) {
    const auto plan = plan_start(wanted, stored);
    EXPECT_TRUE(plan.ok()) << plan.error().message;
    return plan.ok() ? *plan : StartPlan{};
}

const StoredPeerState kEmpty;
const StoredPeerState kMember{true, kMine, 0};
const StoredPeerState kAlone{false, "", 3};

TEST(StartPlanTest, FirstPeerNeedsItsUri) {
    EXPECT_EQ(planned(settings(kMine, {}), kEmpty), (StartPlan{Kind::kBootstrap, kMine, false, {}}));
    const auto refused = plan_start(settings("", {}), kEmpty);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().message, "First peer should specify its uri.");
}

TEST(StartPlanTest, StandaloneDataFoundsAClusterAndDoesNotJoinOne) {
    EXPECT_EQ(planned(settings(kMine, {}), kAlone).kind, Kind::kBootstrap);
    const auto refused = plan_start(settings(kMine, kOthers), kAlone);
    ASSERT_FALSE(refused.ok());
    EXPECT_NE(refused.error().message.find("holds 3 collections of a standalone server"),
              std::string::npos);
}

TEST(StartPlanTest, JoinsWithAndWithoutItsUri) {
    EXPECT_EQ(planned(settings(kMine, kOthers), kEmpty),
              (StartPlan{Kind::kJoin, kMine, false, kOthers}));
    EXPECT_EQ(planned(settings("", kOthers), kEmpty), (StartPlan{Kind::kJoin, "", false, kOthers}));
    // There is nothing to rebuild.
    EXPECT_EQ(planned(settings("", kOthers, true), kEmpty).kind, Kind::kJoin);
}

TEST(StartPlanTest, RestartIgnoresBootstrapAndTellsAChangedUri) {
    EXPECT_EQ(planned(settings(kMine, kOthers), kMember),
              (StartPlan{Kind::kRestart, kMine, false, {}}));
    EXPECT_EQ(planned(settings("", {}), kMember), (StartPlan{Kind::kRestart, "", false, {}}));
    EXPECT_EQ(planned(settings("http://new:6335/", {}), kMember),
              (StartPlan{Kind::kRestart, "http://new:6335/", true, {}}));
}

TEST(StartPlanTest, ReinitHasTwoForms) {
    EXPECT_EQ(planned(settings(kMine, {}, true), kMember),
              (StartPlan{Kind::kReinit, kMine, false, {}}));
    EXPECT_EQ(planned(settings(kMine, kOthers, true), kMember),
              (StartPlan{Kind::kJoin, kMine, false, kOthers}));
    EXPECT_FALSE(plan_start(settings("", {}, true), kMember).ok());
}

TEST(PeerUriTest, HasOneForm) {
    for (const auto* text : {"http://a:6335", "http://a:6335/", "http://a", "a:6335"}) {
        const auto parsed = parse_peer_uri(text, false);
        ASSERT_TRUE(parsed.ok()) << text;
        EXPECT_EQ(*parsed, "http://a:6335/");
    }
    EXPECT_TRUE(parse_peer_uri("http://[fd00::1]:6335", false).ok());
    EXPECT_TRUE(parse_peer_uri("http://qdrant-0.qdrant_headless.ns:1", false).ok());
    for (const auto* text : {"", "http://", "http://:6335", "http://a:", "http://a:0",
                             "http://a:65536", "http://a:6335/x", "http://a b:6335",
                             "http://u@a:6335", "ftp://a:1", "http://a:6335?x", "https://a:6335"}) {
        EXPECT_FALSE(parse_peer_uri(text, false).ok()) << text;
    }
}

TEST(PeerUriTest, TlsGivesItsSchemeWhereNoneIsNamed) {
    EXPECT_EQ(*parse_peer_uri("a", true), "https://a:6335/");
    EXPECT_EQ(*parse_peer_uri("HTTPS://a:1", true), "https://a:1/");
    // The address of a cluster that had none before.
    EXPECT_EQ(*parse_peer_uri("http://a", true), "http://a:6335/");
}

TEST(PeerUriTest, ListsAreSplitAtCommas) {
    EXPECT_EQ(split_list("a, b,,c ,"), (std::vector<std::string>{"a", "b", "c"}));
    EXPECT_TRUE(split_list("").empty());
    EXPECT_TRUE(split_list(" , ").empty());
}

}  // namespace
}  // namespace qdrantd
