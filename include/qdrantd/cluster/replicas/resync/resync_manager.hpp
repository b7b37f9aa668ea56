// SPDX-License-Identifier: Apache-2.0
// Runs snapshot transfers from a primary to replicas that its log no longer reaches; see
// docs/internals/replication.md.
// How to use: register_handlers(). On the primary's peer, request_resync() makes the other peer
// download the files, verify them and replace its replica with them. Call stop() while the pools of
// the shards are still running.
// Thread safety: all methods; stop() once.
// Ownership: borrows the Dependencies; owns its directory.
// Errors: a failed transfer is logged, leaves no files, and starts over when the primary
// repeats its request.
// Limits: the concurrent incoming and outgoing transfers and the bytes in flight are bounded.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/replicas/resync/file_transfer.hpp>
#include <qdrantd/replication/ready.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::cluster {

class ResyncManager {
  public:
    using SetPtr = std::shared_ptr<const replication::ReplicaSet>;
    struct Dependencies {
        PeerId self;
        /// Exclusive to this manager, on the file system of the shards, and emptied at start-up.
        std::string directory;
        PeerCalls* calls = nullptr;
        const CollectionRegistry* registry = nullptr;
        /// The latest applied replica set; null for an unknown shard.
        std::function<SetPtr(const GlobalShardId&)> set_of;
        std::size_t concurrency_max = 2;
        std::uint64_t bytes_per_sec = 0;  // over all outgoing transfers; 0 means unlimited
    };
    explicit ResyncManager(Dependencies dependencies);
    ~ResyncManager() { stop(); }
    ResyncManager(const ResyncManager&) = delete;
    ResyncManager& operator=(const ResyncManager&) = delete;

    void register_handlers(CallTable& table);
    /// Called on the primary when the replica in `request` needs a snapshot. Does not block.
    void request_resync(const GlobalShardId& shard, const replication::ResyncRequest& request);
    /// Starts a resync of the local replica from the primary on `from`, unless one is running.
    /// Fails unless the replica set confirms that primary and that this incarnation is catching up.
    Status fetch(const GlobalShardId& shard, replication::Incarnation incarnation, PeerId from);
    void stop();

    /// The progress of the transfer from this peer to `reader`.
    [[nodiscard]] std::optional<TransferStage> outgoing_stage(const GlobalShardId& shard,
                                                              PeerId reader) const {
        return source_.stage_of(shard, reader);
    }
    /// The progress of the transfer to this peer.
    [[nodiscard]] std::optional<TransferStage> incoming_stage(const GlobalShardId& shard) const;
    /// Why the last resync of the local replica failed; empty if it did not.
    [[nodiscard]] std::string last_failure(const GlobalShardId& shard) const;
    /// The number of failed resyncs of the collection's local replicas since start-up.
    [[nodiscard]] std::uint64_t failures(std::uint64_t uid) const;

  private:
    struct IncomingResync {
        TimePoint since{};
        std::shared_ptr<TransferProgress> progress;
    };
    struct FailedResync {
        Duration pause{};
        TimePoint until{};
        std::string reason;
    };
    struct ResyncTask {
        GlobalShardId shard;
        replication::Incarnation incarnation;
        PeerId from;
    };

    Result<TransferredSnapshot> create_snapshot(const GlobalShardId& shard, PeerId reader,
                                                const std::string& directory);
    void release(const GlobalShardId& shard, PeerId reader);
    [[nodiscard]] std::shared_ptr<collection::ShardReplica> local_replica(
        const GlobalShardId& shard) const;
    Result<NoFields> fetch_once_metadata_arrives(const ResyncTask& task);
    void run(const ResyncTask& task, TransferProgress& progress);
    Status fetch_and_install(const ResyncTask& task, TransferProgress& progress);
    /// Whether the replica on `reader` is waiting for a resync from this peer.
    [[nodiscard]] bool needs_resync(const GlobalShardId& shard, PeerId reader) const;
    /// Fails once the local replica no longer needs a resync from the task's peer.
    [[nodiscard]] Status check_still_needed(const ResyncTask& task) const;

    const Dependencies deps_;
    std::atomic<bool> stopping_ = false;
    mutable std::mutex mutex_;  // guards the next three
    std::map<GlobalShardId, IncomingResync> incoming_;
    std::map<GlobalShardId, FailedResync> failed_;  // not retried for a while
    std::map<std::uint64_t, std::uint64_t> failures_;
    FileTransferSource source_;
    TaskQueue downloads_;
};

}  // namespace qdrantd::cluster
