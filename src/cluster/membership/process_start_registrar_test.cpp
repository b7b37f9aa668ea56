// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/process_start_registrar.hpp"

#include <gtest/gtest.h>
#include <qdrantd/base/concurrency/sync_wait.hpp>

#include <thread>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

constexpr replication::ProcessStart kStart(70);

/// Fails every proposal while `leaderless` is set.
class LeaderlessLog final : public consensus::MetaLog {
  public:
    explicit LeaderlessLog(FakeLog& log) : log_(log) {}
    [[nodiscard]] std::shared_ptr<const consensus::MetaSnapshot> published() const override {
        return log_.published();
    }
    void propose(meta::Change change, Deadline deadline, Reply<bool> reply) override {
        ++proposals;
        if (leaderless) {
            reply(Error{ErrorCode::kInternal, "no leader"});
        } else {
            log_.propose(std::move(change), deadline, std::move(reply));
        }
    }
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override {
        log_.barrier(deadline, std::move(reply));
    }
    std::atomic<bool> leaderless = true;
    std::atomic<int> proposals = 0;

  private:
    FakeLog& log_;
};

TEST(ProcessStartRegistrar, RetriesUntilRegisteredAndAfterBeingOverwritten) {
    auto committed = std::make_shared<CommittedEntries>();
    FakeLog applied(committed);
    LeaderlessLog log(applied);
    ProcessStartRegistrar registrar({kSelf, &log}, kStart, std::chrono::milliseconds(1));
    registrar.start();
    // A joining peer is not a member yet and proposes nothing.
    const auto add = [&](meta::Change change) {
        EXPECT_TRUE(*sync_wait<bool>([&](auto reply) {
            applied.propose(std::move(change), Deadline::never(), std::move(reply));
        }));
    };
    EXPECT_EQ(log.proposals, 0);
    add(meta::PutPeer{kSelf, "http://a/"});
    EXPECT_TRUE(eventually([&] { return log.proposals > 2; }));
    EXPECT_EQ(applied.published()->state.started(kSelf), replication::ProcessStart(0));
    log.leaderless = false;
    const auto is_registered = [&] { return applied.published()->state.started(kSelf) == kStart; };
    EXPECT_TRUE(eventually(is_registered));
    add(meta::PeerStarted{kSelf, replication::ProcessStart(69)});
    EXPECT_TRUE(eventually(is_registered));
    registrar.stop();
    const int last = log.proposals;
    add(meta::PeerStarted{kSelf, replication::ProcessStart(68)});
    EXPECT_FALSE(is_registered());
    EXPECT_EQ(log.proposals, last);
}

}  // namespace
}  // namespace qdrantd::cluster
