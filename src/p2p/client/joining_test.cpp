// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/joining.hpp>

#include <future>
#include <thread>

#include "p2p/testing/peer_fixture.hpp"

namespace qdrantd::p2p {
namespace {

constexpr PeerId kNew{9};

JoinOptions quick() {
    JoinOptions options;
    options.timeout = kWaitTimeout;
    options.pause = std::chrono::milliseconds(5);
    return options;
}

/// A port on which nobody listens.
std::uint16_t free_port() {
    Inbox inbox;
    return start_server(inbox, PeerId(1))->port();
}

TEST(Join, ComposesTheAddressFromTheCaller) {
    Peer member(1);
    const auto result = join({member.uri()}, {kNew, "", 7000}, quick());
    ASSERT_TRUE(result.ok()) << describe(result.error());
    EXPECT_EQ(result->cluster_id, kCluster);
    EXPECT_EQ(result->founder, PeerId(1));
    EXPECT_EQ(result->uris.at(PeerId(1)), "http://founder:1/");
    EXPECT_EQ(result->uris.at(kNew), "http://127.0.0.1:7000/");
    EXPECT_EQ(member.inbox.joiners(), std::vector<std::string>{"http://127.0.0.1:7000/"});
}

TEST(Join, UsesTheGivenUri) {
    Peer member(1);
    const auto result = join({member.uri()}, {kNew, "https://Me.example:1", 7000}, quick());
    ASSERT_TRUE(result.ok()) << describe(result.error());
    EXPECT_EQ(result->uris.at(kNew), "https://Me.example:1/");
}

TEST(Join, FailsImmediatelyOnPermanentErrors) {
    Peer member(1);
    EXPECT_EQ(join({member.uri()}, {kNew, "", 0}, quick()).error(),
              (Error{ErrorCode::kBadInput, "URI or port should be supplied"}));
    EXPECT_EQ(join({member.uri()}, {PeerId(), "", 1}, quick()).error().code, ErrorCode::kBadInput);
    EXPECT_EQ(join({}, {kNew, "", 1}, quick()).error().code, ErrorCode::kBadInput);
    const Error used{ErrorCode::kPreconditionFailed, "the URI is used by peer 5"};
    member.inbox.reject_joiners(used);
    EXPECT_EQ(join({member.uri()}, {kNew, "", 1}, quick()).error(), used);
    EXPECT_EQ(member.inbox.joiners().size(), 1U);
}

TEST(Join, TriesEveryAddressUntilAdmitted) {
    Peer member(1);
    const auto dead = uri_of(free_port());
    member.inbox.reject_joiners(Error{ErrorCode::kTimeout, "no leader"});
    std::thread later([&] {
        const auto end = Deadline::after(kWaitTimeout);
        while (member.inbox.joiners().size() < 3 && !end.passed())
            std::this_thread::yield();
        member.inbox.reject_joiners(std::nullopt);
    });
    const auto result = join({dead, member.uri()}, {kNew, "", 7000}, quick());
    later.join();
    ASSERT_TRUE(result.ok()) << describe(result.error());
    EXPECT_GT(member.inbox.joiners().size(), 3U);
}

TEST(Join, EndsAtItsTimeoutWithTheLastReason) {
    auto options = quick();
    options.timeout = std::chrono::milliseconds(200);
    const auto dead = uri_of(free_port());
    const auto result = join({dead}, {kNew, "", 7000}, options);
    ASSERT_FALSE(result.ok());
    EXPECT_NE(result.error().message.find(dead), std::string::npos);
}

TEST(Join, IsNotBlockedByUnresponsiveAddress) {
    Peer member(1);
    const SilentPort silent;
    auto options = quick();
    options.dial.connection_timeout = std::chrono::milliseconds(100);
    const auto result = join({uri_of(silent.port()), member.uri()}, {kNew, "", 7000}, options);
    EXPECT_TRUE(result.ok()) << describe(result.error());
}

TEST(Join, EndsImmediatelyOnStopRequest) {
    const SilentPort silent;
    const auto dead = uri_of(free_port());
    for (const auto& uri : {uri_of(silent.port()), dead}) {  // during a call, and during a pause
        std::stop_source source;
        auto options = quick();
        options.timeout = options.pause = std::chrono::hours(1);
        options.timeout *= 2;
        options.dial.connection_timeout = std::chrono::hours(1);
        options.stop = source.get_token();
        auto result = std::async(std::launch::async, [&] {
            return join({uri}, {kNew, "", 7000}, options);
        });
        EXPECT_EQ(result.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
        source.request_stop();
        EXPECT_EQ(result.wait_for(kWaitTimeout), std::future_status::ready);
        EXPECT_EQ(result.get().error().code, ErrorCode::kCancelled);
    }
}

TEST(DuplicateDetection, FindsProcessWithTheSameId) {
    Peer member(1);
    const auto runs = [](PeerId peer, const std::string& uri) {
        return is_duplicate_running({peer, kCluster, uri}, {}, std::chrono::seconds(2), {});
    };
    EXPECT_TRUE(runs(PeerId(1), member.uri()));
    EXPECT_FALSE(runs(PeerId(2), member.uri()));
    EXPECT_FALSE(runs(PeerId(1), uri_of(free_port())));
}

TEST(Locate, FindsMembersAtCandidateAddressesAndAtEachOthers) {
    Peer stayed(1);
    Peer moved(2);
    Peer swapped(3);
    const auto dead = uri_of(free_port());
    const std::map<PeerId, std::string> known = {{PeerId(1), stayed.uri()},
                                                 {PeerId(2), swapped.uri()},
                                                 {PeerId(3), dead},
                                                 {PeerId(4), dead}};
    const auto found =
        locate(known, {moved.uri()}, {kNew, kCluster, "http://new:1"}, {}, kWaitTimeout, {});
    const std::map<PeerId, std::string> expected = {
        {PeerId(1), stayed.uri()}, {PeerId(2), moved.uri()}, {PeerId(3), swapped.uri()}};
    EXPECT_EQ(found, expected);
    EXPECT_TRUE(
        locate(known, {}, {kNew, kCluster + 1, "http://new:1"}, {}, kWaitTimeout, {}).empty());
}

TEST(Announce, EndsImmediatelyOnStopRequest) {
    const SilentPort silent;
    std::stop_source source;
    AnnounceOptions options;
    options.call_timeout = std::chrono::hours(1);
    options.dial.connection_timeout = std::chrono::hours(1);
    options.stop = source.get_token();
    const consensus::Identity self{kNew, kCluster, "http://new:7000"};
    auto announced = std::async(std::launch::async, [&] {
        return announce({{PeerId(1), uri_of(silent.port())}}, self, options);
    });
    EXPECT_EQ(announced.wait_for(std::chrono::milliseconds(100)), std::future_status::timeout);
    source.request_stop();
    EXPECT_EQ(announced.wait_for(kWaitTimeout), std::future_status::ready);
    EXPECT_EQ(announced.get().error().code, ErrorCode::kCancelled);
}

TEST(Announce, ReachesTheFirstLivePeer) {
    Peer member(1);
    AnnounceOptions options;
    options.pauses.assign(3, std::chrono::milliseconds(1));
    const auto dead = uri_of(free_port());
    const consensus::Identity self{kNew, kCluster, "http://new:7000"};
    const std::map<PeerId, std::string> none = {{PeerId(3), dead}, {kNew, member.uri()}};
    EXPECT_EQ(announce(none, self, options).error(),
              (Error{ErrorCode::kUnavailable, "Failed to recover from any known peers"}));
    const auto status = announce({{PeerId(0), dead}, {PeerId(1), member.uri()}}, self, options);
    ASSERT_TRUE(status.ok()) << describe(status.error());
    EXPECT_EQ(member.inbox.met_peers().at(kNew), "http://new:7000/");
}

TEST(Announce, IsForMembersOnly) {
    Peer member(1);
    AnnounceOptions options;
    options.pauses.assign(1, std::chrono::milliseconds(1));
    member.inbox.set_membership_status(kNew, MembershipStatus::kUnknown);
    EXPECT_FALSE(
        announce({{PeerId(1), member.uri()}}, {kNew, kCluster, "http://new:1"}, options).ok());
    EXPECT_TRUE(member.inbox.met_peers().empty());
}

}  // namespace
}  // namespace qdrantd::p2p
