// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/feature_version_controller.hpp"

#include <gtest/gtest.h>

#include <thread>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/meta/feature_version.hpp>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

constexpr PeerId kOwnPeer(1);
constexpr PeerId kOlderPeer(2);

/// A transport to one other peer, which reports the given feature version.
class OneOtherPeer final : public consensus::Transport {
  public:
    void set_peers(const std::map<PeerId, std::string>& /*uris*/) override {}
    void send(raft::Message /*message*/) override {}
    void request_report(PeerId peer, Deadline /*deadline*/,
                        Reply<consensus::PeerReport> reply) override {
        EXPECT_EQ(peer, kOlderPeer);
        ++requests;
        if (unresponsive) return reply(Error{ErrorCode::kUnavailable, "down"});
        consensus::PeerReport report;
        report.feature_version = feature_version;
        reply(report);
    }
    void wait_applied(PeerId /*peer*/, std::uint64_t /*index*/, Deadline /*deadline*/,
                      Reply<std::uint64_t> reply) override {
        reply(Error{ErrorCode::kUnavailable, ""});
    }
    [[nodiscard]] std::map<std::string, consensus::SendFailure> send_failures() const override {
        return {};
    }
    std::atomic<int> requests = 0;
    std::atomic<bool> unresponsive = true;
    std::atomic<std::uint32_t> feature_version = 0;
};

TEST(FeatureVersionController, RaisesVersionOnceEveryMemberSupportsIt) {
    FakeLog log(std::make_shared<CommittedEntries>());
    OneOtherPeer other;
    add_members(log, {kOwnPeer, kOlderPeer});
    FeatureVersionController controller({.self = kOwnPeer, .log = &log, .transport = &other},
                                        std::chrono::milliseconds(1));
    controller.start();
    const auto until = [](auto condition) {
        const auto deadline = Deadline::after(std::chrono::seconds(20));
        while (!condition() && !deadline.passed())
            std::this_thread::yield();
        return condition();
    };
    const auto polled_again = [&] {
        return until([&, before = other.requests.load()] { return other.requests > before + 1; });
    };
    EXPECT_TRUE(polled_again());
    other.unresponsive = false;
    EXPECT_TRUE(polled_again());
    EXPECT_EQ(log.published()->state.feature_version(), 0U);
    other.feature_version = meta::kCurrentFeatureVersion + 1;
    EXPECT_TRUE(until(
        [&] { return log.published()->state.feature_version() == meta::kCurrentFeatureVersion; }));
    controller.stop();
}

}  // namespace
}  // namespace qdrantd::cluster
