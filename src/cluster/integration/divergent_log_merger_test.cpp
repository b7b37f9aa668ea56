// SPDX-License-Identifier: Apache-2.0
// Tests how a real replica merges its divergent log into a primary that the test simulates.
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/replicas/degraded/divergent_log_merger.hpp>

#include <atomic>

#include "cluster/testing/replica_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;

constexpr PeerId kMerging{1};
constexpr PeerId kPrimary{2};

/// Holds each merge request until the test replies to it.
class HeldMerges final : public PeerCallHandler {
  public:
    struct Held {
        replica_calls::MergeRequest call;
        Reply<std::string> reply;
    };
    void handle(PeerId, CallKind kind, std::string body, Deadline,
                Reply<std::string> reply) override {
        auto call = from_wire<replica_calls::MergeRequest>(body);
        if (kind != CallKind::kMerge || !call.ok())
            return reply(Error{ErrorCode::kUnsupported, "not in this test"});
        held.lock()->push_back({std::move(*call), std::move(reply)});
    }
    void on_message(PeerId, std::string) override {}

    Guarded<std::vector<Held>> held;
};

class DivergentLogMergerTest : public ::testing::Test {
  protected:
    DivergentLogMergerTest() {
        for (const auto peer : {kMerging, kPrimary})
            commit_change(meta::PutPeer{peer, fmt::format("http://{}", peer.value)});
        peer_ = std::make_unique<ReplicaPeer>(directory_.sub("1"), kMerging, log_);
        peer_->calls.handlers = {{kPrimary, &primary_}};
        DivergentLogMerger::Dependencies deps;
        deps.self = kMerging;
        deps.calls = &peer_->calls;
        deps.directory = &peer_->directory;
        deps.readers = &readers_;
        deps.next_id = [this] { return OperationId{7, ++calls_}; };
        tracker_ = UnmergedTracker::make(
            {kMerging, directory_.sub("1"), &peer_->calls, &peer_->registry, &log_, true});
        deps.tracker = tracker_.get();
        deps.log = &log_;
        deps.metadata_is_current = [] { return true; };
        merger_ = DivergentLogMerger::make(std::move(deps));
    }
    ~DivergentLogMergerTest() override {
        merger_->stop();
        tracker_->stop();
        readers_.stop();
        peer_->stop();
    }

    void commit_change(meta::Change change) {
        const auto committed = sync_wait<bool>([&](auto reply) {
            log_.propose(std::move(change), Deadline::never(), std::move(reply));
        });
        EXPECT_TRUE(committed.ok());
    }
    /// Makes the local replica accept a write as a degraded primary while the shard's main history
    /// continues without it.
    std::shared_ptr<collection::ShardReplica> make_diverged_replica() {
        const auto shard = make_shared_shard(log_, "c", {kPrimary, kMerging});
        auto& directory = peer_->directory;
        EXPECT_TRUE(eventually([&] {
            const auto replica = directory.local_replica(shard);
            return replica && replica->report();
        }));
        auto replica = directory.local_replica(shard);
        replica->become_degraded_primary(Epoch(1000),
                                         [](const Status& started) { EXPECT_TRUE(started.ok()); });
        EXPECT_TRUE(eventually([&] { return replica->degraded_mode().has_value(); }));
        const auto written = sync_wait<model::UpdateResult>([&](auto reply) {
            peer_->registry.find(shard.uid, shard.incarnation)
                ->here(shard.shard)
                ->update(model::DeletePoints{std::vector{model::PointId(1)}}, {}, std::move(reply));
        });
        EXPECT_TRUE(written.ok());
        const auto set = directory.find_set(shard);
        replication::SetChange removal;
        removal.kind = ChangeKind::kRemove;
        removal.epoch = set->epoch;
        removal.version = set->version;
        removal.peer = kMerging;
        meta::ChangeReplicas entry;
        entry.changes = {{"c", shard.incarnation, shard.shard, removal}};
        commit_change(entry);
        EXPECT_TRUE(eventually([&] { return replica->divergence().has_value(); }));
        return replica;
    }
    /// Waits for the next merge request to the primary.
    HeldMerges::Held next_call() {
        EXPECT_TRUE(eventually([&] {
            merger_->tick();
            return !primary_.held.read()->empty();
        }));
        auto held = primary_.held.lock();
        auto first = std::move(held->front());
        held->erase(held->begin());
        return first;
    }
    static bool has_divergence_marker(collection::ShardReplica& replica) {
        const auto report = replica.report();
        return report && report->divergence;
    }

    TestDirectory directory_;
    FakeLog log_{std::make_shared<CommittedEntries>()};
    ThreadPool readers_{{.name = "read"}};
    std::atomic<std::uint64_t> calls_ = 0;
    HeldMerges primary_;
    std::unique_ptr<ReplicaPeer> peer_;
    std::shared_ptr<UnmergedTracker> tracker_;
    std::shared_ptr<DivergentLogMerger> merger_;
};

/// Without its marker the replica could be resynced, which would lose the unmerged writes.
TEST_F(DivergentLogMergerTest, KeepsMarkerUntilPrimaryAcknowledgesAllEntries) {
    const auto replica = make_diverged_replica();
    auto first = next_call();
    ASSERT_FALSE(first.call.batch.message.entries.empty());
    EXPECT_EQ(first.call.batch.message.entries.back().position.seq, replica->divergence()->last);
    merger_->tick();
    EXPECT_TRUE(has_divergence_marker(*replica))
        << "everything was sent, but nothing is acknowledged";
    first.reply(Error{ErrorCode::kTimeout, "it may have been done"});

    auto second = next_call();
    EXPECT_EQ(second.call.id, first.call.id) << "the retry has the same id, so it is applied once";
    EXPECT_TRUE(has_divergence_marker(*replica));
    second.reply(to_wire(replica_calls::MergeResponse()));
    EXPECT_TRUE(eventually([&] { return !has_divergence_marker(*replica); }));
}

}  // namespace
}  // namespace qdrantd::cluster
