// SPDX-License-Identifier: Apache-2.0
#include "server/start_plan.hpp"

#include <gtest/gtest.h>

#include "server/config/peer_uri.hpp"

namespace qdrantd {
namespace {

using Kind = StartPlan::Kind;

const std::string kOwnUri = "http://me:6335/";
const std::vector<std::string> kMemberUris = {"http://a:6335/", "http://b:6335/"};

ClusterSettings settings(std::string uri, std::vector<std::string> bootstrap, bool reinit = false) {
    ClusterSettings result;
    result.enabled = true;
    if (!uri.empty()) result.uri = std::move(uri);
    result.bootstrap = std::move(bootstrap);
    result.reinit = reinit;
    return result;
}

StartPlan planned(const ClusterSettings& config, const StoredPeerState& stored) {
    const auto plan = plan_start(config, stored);
    EXPECT_TRUE(plan.ok()) << plan.error().message;
    return plan.ok() ? *plan : StartPlan{};
}

const StoredPeerState kEmpty;
const StoredPeerState kMember{true, kOwnUri, 0};
const StoredPeerState kStandalone{false, "", 3};

TEST(StartPlanTest, FirstPeerNeedsItsUri) {
    EXPECT_EQ(planned(settings(kOwnUri, {}), kEmpty),
              (StartPlan{Kind::kBootstrap, kOwnUri, false, {}}));
    const auto rejected = plan_start(settings("", {}), kEmpty);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().message, "First peer should specify its uri.");
}

TEST(StartPlanTest, StandaloneDataBootstrapsAClusterButCannotJoinOne) {
    EXPECT_EQ(planned(settings(kOwnUri, {}), kStandalone).kind, Kind::kBootstrap);
    const auto rejected = plan_start(settings(kOwnUri, kMemberUris), kStandalone);
    ASSERT_FALSE(rejected.ok());
    EXPECT_NE(rejected.error().message.find("holds 3 collections of a standalone server"),
              std::string::npos);
}

TEST(StartPlanTest, JoinsWithAndWithoutItsUri) {
    EXPECT_EQ(planned(settings(kOwnUri, kMemberUris), kEmpty),
              (StartPlan{Kind::kJoin, kOwnUri, false, kMemberUris}));
    EXPECT_EQ(planned(settings("", kMemberUris), kEmpty),
              (StartPlan{Kind::kJoin, "", false, kMemberUris}));
    // Without Raft state, --reinit has no effect.
    EXPECT_EQ(planned(settings("", kMemberUris, true), kEmpty).kind, Kind::kJoin);
}

TEST(StartPlanTest, RestartIgnoresBootstrapAndAnnouncesAChangedUri) {
    EXPECT_EQ(planned(settings(kOwnUri, kMemberUris), kMember),
              (StartPlan{Kind::kRestart, kOwnUri, false, {}}));
    EXPECT_EQ(planned(settings("", {}), kMember), (StartPlan{Kind::kRestart, "", false, {}}));
    EXPECT_EQ(planned(settings("http://new:6335/", {}), kMember),
              (StartPlan{Kind::kRestart, "http://new:6335/", true, {}}));
}

TEST(StartPlanTest, ReinitRejoinsOrFormsASinglePeerCluster) {
    EXPECT_EQ(planned(settings(kOwnUri, {}, true), kMember),
              (StartPlan{Kind::kReinit, kOwnUri, false, {}}));
    EXPECT_EQ(planned(settings(kOwnUri, kMemberUris, true), kMember),
              (StartPlan{Kind::kJoin, kOwnUri, false, kMemberUris}));
    EXPECT_FALSE(plan_start(settings("", {}, true), kMember).ok());
}

TEST(PeerUriTest, NormalizesValidUrisAndRejectsOthers) {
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

TEST(PeerUriTest, DefaultsToHttpsWithTls) {
    EXPECT_EQ(*parse_peer_uri("a", true), "https://a:6335/");
    EXPECT_EQ(*parse_peer_uri("HTTPS://a:1", true), "https://a:1/");
    // An explicit http URI stays valid, because it may predate the cluster's switch to TLS.
    EXPECT_EQ(*parse_peer_uri("http://a", true), "http://a:6335/");
}

TEST(PeerUriTest, ListsAreSplitAtCommas) {
    EXPECT_EQ(split_list("a, b,,c ,"), (std::vector<std::string>{"a", "b", "c"}));
    EXPECT_TRUE(split_list("").empty());
    EXPECT_TRUE(split_list(" , ").empty());
}

}  // namespace
}  // namespace qdrantd
