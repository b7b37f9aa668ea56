// SPDX-License-Identifier: Apache-2.0
// The hard links that one peer holds to the files of its replicas for one backup. Linking a replica
// takes several disk syncs, so it is done before writes are paused; within the pause only replicas
// that have changed since are linked again.
// Thread safety: all methods; they block and run one at a time.
// Ownership: borrows what Dependencies names; the caller removes the directory.
// Errors: those of the shards.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

struct LinkedReplica {
    ShardAddress shard;
    std::string directory;
};

/// A shard as the metadata describes it.
struct ShardMetadata {
    std::string collection;
    std::uint64_t config_version = 0;
    replication::ReplicaSet set;
};
std::optional<ShardMetadata> shard_metadata_of(const meta::State& state, const ShardAddress& shard);

class LinkedReplicas {
  public:
    struct Dependencies {
        PeerId self;
        const CollectionRegistry* registry = nullptr;
        const consensus::MetaLog* log = nullptr;
        std::function<Status()> check_cancelled;
    };
    LinkedReplicas(Dependencies dependencies, std::string directory)
        : deps_(std::move(dependencies)), directory_(std::move(directory)) {}

    /// Checkpoints and links the replicas while writes go on. Returns those that are unusable.
    Result<std::vector<ShardAddress>> prepare(const std::vector<ShardAddress>& shards);
    /// Makes the links of exactly these replicas hold every acknowledged write. Without a quorum,
    /// they hold every write that the replica knows of. REQUIRES: writes are paused.
    Status cut(const std::vector<ShardAddress>& shards, Deadline deadline, bool has_quorum);
    /// The replicas of the last successful cut().
    [[nodiscard]] std::vector<LinkedReplica> cut_replicas();

  private:
    static constexpr std::size_t kConcurrency = 8;
    /// The last applied operation, the epoch and the version of the configuration.
    using Version = std::tuple<OpSeq, Epoch, std::uint64_t>;
    struct Links {
        std::string directory;
        std::optional<Version> version;  // nothing while the directory is incomplete
    };
    Links& links_of(const ShardAddress& shard);
    Status prepare_one(const ShardAddress& shard, Links& links) const;
    Status cut_one(const ShardAddress& shard, Links& links, Deadline deadline,
                   bool has_quorum) const;
    Status link_if_changed(const ShardAddress& shard, Links& links,
                           const collection::ReadOptions& read) const;

    const Dependencies deps_;
    const std::string directory_;
    std::mutex mutex_;  // a call of a failed attempt may still run when the next one arrives
    std::map<std::pair<std::uint64_t, ShardId>, Links> links_;  // by uid and shard
    std::vector<LinkedReplica> cut_;
    TaskQueue queue_{{.name = "backup-link", .concurrency = kConcurrency}};
};

}  // namespace qdrantd::cluster
