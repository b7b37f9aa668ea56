// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/process_start_registrar.hpp"

#include <gtest/gtest.h>

#include <thread>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

constexpr PeerId kSelf(1);
constexpr replication::ProcessStart kStart(70);

/// Answers without applying until it is told to.
class LeaderlessLog final : public consensus::MetaLog {
  public:
    explicit LeaderlessLog(FakeLog& log) : log_(log) {}
    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        return log_.published();
    }
    void propose(meta::Change change, Deadline deadline, Reply<bool> reply) override {
        ++proposals;
        if (leaderless_for) {
            reply(Error{ErrorCode::kInternal, "no leader"});
        } else {
            log_.propose(std::move(change), deadline, std::move(reply));
        }
    }
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override {
        log_.barrier(deadline, std::move(reply));
    }
    std::atomic<bool> leaderless_for = true;
    std::atomic<int> proposals = 0;

  private:
    FakeLog& log_;
};

template <typename Condition>
bool eventually(Condition condition) {
    const auto deadline = Deadline::after(std::chrono::seconds(20));
    while (!condition()) {
        if (deadline.passed()) return false;
        std::this_thread::yield();
    }
    return true;
}

TEST(ProcessStartRegistrar, SaysItsStartUntilItIsAppliedAndAgainWhenAnOlderOneComesLater) {
    auto agreed = std::make_shared<CommittedEntries>();
    FakeLog applied(agreed);
    LeaderlessLog log(applied);
    const auto keeper = ProcessStartRegistrar::make(kSelf, kStart, log, std::chrono::milliseconds(1));
    keeper->begin();
    // A joining peer is no member yet, and says nothing.
    const auto add = [&](meta::Change change) {
        EXPECT_TRUE(*await_reply<bool>([&](auto reply) {
            applied.propose(std::move(change), Deadline::never(), std::move(reply));
        }));
    };
    EXPECT_EQ(log.proposals, 0);
    add(meta::PutPeer{kSelf, "http://a/"});
    EXPECT_TRUE(eventually([&] { return log.proposals > 2; }));
    EXPECT_EQ(applied.published()->state.started(kSelf), replication::ProcessStart(0));
    log.leaderless_for = false;
    const auto told = [&] { return applied.published()->state.started(kSelf) == kStart; };
    EXPECT_TRUE(eventually(told));
    add(meta::PeerStarted{kSelf, replication::ProcessStart(69)});
    EXPECT_TRUE(eventually(told));
    keeper->stop();
    const int last = log.proposals;
    add(meta::PeerStarted{kSelf, replication::ProcessStart(68)});
    EXPECT_FALSE(told());
    EXPECT_EQ(log.proposals, last);
}

}  // namespace
}  // namespace qdrantd::cluster
