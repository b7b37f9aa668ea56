// SPDX-License-Identifier: Apache-2.0
// What a real copy took alone, handed to a primary that the test plays.
#include <qdrantd/cluster/replicas/degraded/divergent_log_merger.hpp>

#include <atomic>

#include "cluster/testing/replica_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using replication::ChangeKind;

constexpr PeerId kMerging{1};
constexpr PeerId kPrimary{2};

/// Holds each merge back until the test answers it.
class HeldMerges final : public PeerCallHandler {
  public:
    struct Held {
        MergeRequest call;
        Reply<std::string> reply;
    };
    void handle(PeerId, CallKind kind, std::string body, Deadline,
                Reply<std::string> reply) override {
        auto call = decode_merge_request(body);
        if (kind != CallKind::kMerge || !call.ok())
            return reply(Error{ErrorCode::kUnsupported, "not in this test"});
        held.lock()->push_back({std::move(*call), std::move(reply)});
    }
    void on_message(PeerId, std::string) override {}

    Guarded<std::vector<Held>> held;
};

class BranchMergesTest : public ::testing::Test {
  protected:
    BranchMergesTest() {
        for (const auto peer : {kMerging, kPrimary})
            agree(meta::PutPeer{peer, fmt::format("http://{}", peer.value)});
        peer_ = std::make_unique<ReplicaPeer>(directory_.sub("1"), kMerging, log_);
        peer_->calls.handlers = {{kPrimary, &primary_}};
        DivergentLogMerger::Dependencies parts;
        parts.self = kMerging;
        parts.calls = &peer_->calls;
        parts.directory = &peer_->directory;
        parts.readers = &readers_;
        parts.next_id = [this] { return OperationId{7, ++calls_}; };
        tracker_ = UnmergedTracker::make(
            {kMerging, directory_.sub("1"), &peer_->calls, &peer_->registry, &log_, true});
        parts.tracker = tracker_.get();
        parts.log = &log_;
        parts.metadata_is_current = [] { return true; };
        merges_ = DivergentLogMerger::make(std::move(parts));
    }
    ~BranchMergesTest() override {
        merges_->stop();
        tracker_->stop();
        readers_.stop();
        peer_->stop();
    }

    void agree(meta::Change change) {
        const auto agreed = await_reply<bool>([&](auto reply) {
            log_.propose(std::move(change), Deadline::never(), std::move(reply));
        });
        EXPECT_TRUE(agreed.ok());
    }
    /// The copy here takes writes alone, and then another line of the shard goes on.
    std::shared_ptr<collection::ShardReplica> stood_in() {
        const auto shard = make_shared_shard(log_, "c", {kPrimary, kMerging});
        auto& directory = peer_->directory;
        EXPECT_TRUE(eventually([&] {
            const auto copy = directory.local_replica(shard);
            return copy && copy->report();
        }));
        auto copy = directory.local_replica(shard);
        copy->become_degraded_primary(Epoch(1000), [](const Status& begun) { EXPECT_TRUE(begun.ok()); });
        EXPECT_TRUE(eventually([&] { return copy->degraded_mode().has_value(); }));
        const auto written = await_reply<model::UpdateResult>([&](auto reply) {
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
        agree(entry);
        EXPECT_TRUE(eventually([&] { return copy->divergence().has_value(); }));
        return copy;
    }
    /// Until the primary was asked once more.
    HeldMerges::Held next_call() {
        EXPECT_TRUE(eventually([&] {
            merges_->tick();
            return !primary_.held.read()->empty();
        }));
        auto held = primary_.held.lock();
        auto first = std::move(held->front());
        held->erase(held->begin());
        return first;
    }
    static bool is_marked(collection::ShardReplica& copy) {
        const auto report = copy.report();
        return report && report->divergence;
    }

    TestDirectory directory_;
    FakeLog log_{std::make_shared<CommittedEntries>()};
    ThreadPool readers_{{.name = "read"}};
    std::atomic<std::uint64_t> calls_ = 0;
    HeldMerges primary_;
    std::unique_ptr<ReplicaPeer> peer_;
    std::shared_ptr<UnmergedTracker> tracker_;
    std::shared_ptr<DivergentLogMerger> merges_;
};

/// Or a copy that lost its mark is filled anew, and what it took is nowhere.
TEST_F(BranchMergesTest, TheMarkStaysUntilThePrimaryAnsweredForAllOfIt) {
    const auto copy = stood_in();
    auto first = next_call();
    ASSERT_FALSE(first.call.entries.empty());
    EXPECT_EQ(first.call.entries.back().position.seq, copy->divergence()->last);
    merges_->tick();
    EXPECT_TRUE(is_marked(*copy)) << "all was sent, and nothing answered";
    first.reply(Error{ErrorCode::kTimeout, "it may have been done"});

    auto second = next_call();
    EXPECT_EQ(second.call.id, first.call.id) << "the same call, so it is carried out once";
    EXPECT_TRUE(is_marked(*copy));
    second.reply(encode(shard::MergeOutcome{}));
    EXPECT_TRUE(eventually([&] { return !is_marked(*copy); }));
}

}  // namespace
}  // namespace qdrantd::cluster
