// SPDX-License-Identifier: Apache-2.0
// A test peer with replicas, on a log without a network. Its shards are real, and the messages that
// they send to other peers are captured.
#pragma once

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {

/// Records the messages that a peer receives, and rejects all calls.
class MessageRecorder final : public PeerCallHandler {
  public:
    void handle(PeerId, CallKind, std::string, Deadline, Reply<std::string> reply) override {
        reply(Error{ErrorCode::kUnsupported, "not in this test"});
    }
    void on_message(PeerId, std::string message) override {
        messages.lock()->push_back(std::move(message));
    }

    Guarded<std::vector<std::string>> messages;
};

class ReplicaPeer {
  public:
    ReplicaPeer(std::string storage_dir, PeerId id, FakeLog& log)
        : self(id),
          log_(log),
          shared_({.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 32UL << 20}),
          reconciling_({.name = "reconcile"}),
          searchers_({.name = "search", .threads = 2}),
          writers_({.name = "write", .threads = 2}),
          background_({.name = "background", .threads = 2}),
          calls(self),
          directory({self, start_of(self), "boot", &calls, &registry, &reconciler}),
          reconciler({std::move(storage_dir), self, &registry, &reconciling_, &searchers_, shard(),
                      &clients_}) {
        // Without calls, the clients of remote shards reject every request.
        clients_.connect({{self, &log}, &directory});
        directory.connect(
            [this](ShardChange change) {
                if (on_propose) on_propose(change);
                proposed.lock()->push_back(std::move(change));
            },
            [this] { return log_.published(); });
        directory.load(log_.published());
        log_.observe(&directory);
        EXPECT_TRUE(reconciler.load(log_.published(), false).ok());
        reconciler.start();
    }
    ~ReplicaPeer() { stop(); }

    void stop() {
        reconciler.begin_shutdown();
        log_.observe(nullptr);
        reconciling_.stop();
        reconciler.stop();
        searchers_.stop();
        writers_.stop();
        background_.stop();
    }

    static replication::ProcessStart start_of(PeerId peer) {
        return replication::ProcessStart(peer.value * 100);
    }

    const PeerId self;

  private:
    shard::ShardOptions shard() {
        shard::ShardOptions options;
        options.durability = shard::Durability::kOs;
        options.writers = &writers_;
        options.background = &background_;
        options.shared = &shared_;
        return options;
    }

    FakeLog& log_;
    ShardClientFactory clients_;
    storage::SharedResources shared_;
    TaskQueue reconciling_;
    ThreadPool searchers_;
    ThreadPool writers_;
    ThreadPool background_;

  public:
    FakeCalls calls;
    CollectionRegistry registry;
    /// Set this before the peer has replicas.
    std::function<void(const ShardChange&)> on_propose;
    Guarded<std::vector<ShardChange>> proposed;
    ReplicaDirectory directory;
    Reconciler reconciler;
};

/// Creates collection `name` with one shard that is replicated on `peers`. The first peer is to
/// become primary.
inline GlobalShardId make_shared_shard(FakeLog& log, const std::string& name,
                                       const std::vector<PeerId>& peers) {
    meta::CreateCollection change;
    change.name = name;
    change.incarnation = 77;
    change.config.params.vectors.single = true;
    change.config.params.vectors.by_name[""] = {.size = 2, .distance = model::Distance::kDot};
    change.shards = {meta::ShardPlacement(ShardId(0), peers)};
    const auto created = sync_wait<bool>(
        [&](auto reply) { log.propose(change, Deadline::never(), std::move(reply)); });
    EXPECT_TRUE(created.ok()) << describe(created.error());
    const auto record = log.published()->state.collection(name);
    EXPECT_NE(record, nullptr);
    return {record->uid, record->incarnation, ShardId(0)};
}

}  // namespace qdrantd::cluster
