// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/failover_events.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

/// Peer 1 is the primary, and peers 1 and 2 are healthy and in sync.
class FailoverEventsTest : public ::testing::Test {
  protected:
    using Kind = replication::ChangeKind;

    FailoverEventsTest() {
        set_.primary = PeerId(1);
        set_.primary_start = replication::ProcessStart(100);
        for (const auto peer : {PeerId(1), PeerId(2)}) {
            set_.replicas.push_back({.peer = peer, .in_sync = true});
            views_[peer].reported = true;
            views_[peer].report.start = replication::ProcessStart(peer.value * 100);
        }
    }
    std::string line(const replication::SetChange& change) const {
        const auto event = describe_failover_event(set_, change, views_, {});
        return std::string(event.name) + " " + event.fields;
    }

    replication::ReplicaSet set_;
    replication::PeerViews views_;
};

TEST_F(FailoverEventsTest, FailoverNamesBothPrimariesAndItsCause) {
    views_[PeerId(1)].connection_refused = true;
    EXPECT_EQ(
        line({.kind = Kind::kPromote, .peer = PeerId(2), .removed = PeerId(1), .lease_ms = 900}),
        "failover old_primary=1 new_primary=2 reason=\"peer 1 is down\" "
        "old_primary_in_sync=false lease_wait_ms=900");
}

TEST_F(FailoverEventsTest, RestartedPrimaryStaysInSync) {
    views_[PeerId(1)].report.start = replication::ProcessStart(101);
    EXPECT_EQ(line({.kind = Kind::kPromote, .peer = PeerId(2)}),
              "failover old_primary=1 new_primary=2 reason=\"peer 1 has restarted\" "
              "old_primary_in_sync=true lease_wait_ms=0");
}

TEST_F(FailoverEventsTest, PlannedPromotionsAreNotFailovers) {
    EXPECT_EQ(line({.kind = Kind::kPromote, .peer = PeerId(1)}), "primary_appointed primary=1");
    EXPECT_EQ(line({.kind = Kind::kPromote, .peer = PeerId(2)}),
              "leadership_transfer old_primary=1 new_primary=2");
    EXPECT_EQ(line({.kind = Kind::kForcePromote, .peer = PeerId(2), .epoch_floor = Epoch(9)}),
              "degraded_primary_adopted old_primary=1 new_primary=2");
}

TEST_F(FailoverEventsTest, FollowsAReplicaOutOfTheInSyncSetAndBack) {
    views_[PeerId(2)].unresponsive_ms = 10'000;
    EXPECT_EQ(line({.kind = Kind::kRemove, .peer = PeerId(2)}),
              "replica_out_of_sync peer=2 primary=1 reason=\"peer 2 has sent no heartbeat for "
              "10000 ms\" lease_wait_ms=0");
    EXPECT_EQ(line({.kind = Kind::kSetState, .peer = PeerId(2)}),
              "replica_recovery_started peer=2 primary=1");
    EXPECT_EQ(line({.kind = Kind::kAdmit, .peer = PeerId(2)}), "replica_in_sync peer=2 primary=1");
}

}  // namespace
}  // namespace qdrantd::cluster
