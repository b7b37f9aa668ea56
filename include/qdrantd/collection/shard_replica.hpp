// SPDX-License-Identifier: Apache-2.0
// The replication interface of a local shard, for the components that keep replicas in sync.
// How to use: get one from Collection::replica().
// Thread safety: all methods. Only changed_since() and read_divergent_log() block.
// Errors: a shard that is closed or closing drops messages and replies kUnavailable.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/replication/message.hpp>
#include <qdrantd/replication/replica.hpp>
#include <qdrantd/replication/replica_set.hpp>
#include <qdrantd/shard/changed_points.hpp>
#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/replica_corruption.hpp>
#include <qdrantd/shard/replica_fault.hpp>
#include <qdrantd/shard/state_digest.hpp>

namespace qdrantd::collection {

class ShardHandle;

/// Each method behaves like the method of shard::Shard with the same name.
class ShardReplica {
  public:
    explicit ShardReplica(ShardHandle& handle) : handle_(handle) {}

    void receive(replication::Message message);
    void set_replicas(const replication::ReplicaSet& set);
    void set_quorum_available(bool available);
    /// Returns nullopt while the shard is not open.
    [[nodiscard]] std::optional<replication::ReplicaReport> report();
    /// Counts the vectors that are not indexed yet. Returns nullopt while the shard is not open.
    [[nodiscard]] std::optional<std::uint64_t> unindexed_vectors();
    void transfer_leadership(PeerId target, Reply<void> reply);
    void pin(PeerId target, Reply<replication::SnapshotPosition> reply);
    void unpin(PeerId target);
    void become_degraded_primary(Epoch epoch, Reply<void> reply);
    [[nodiscard]] std::optional<shard::DegradedStatus> degraded_mode();
    [[nodiscard]] std::optional<replication::DivergentRange> divergence();
    [[nodiscard]] Result<shard::DivergentLogPage> read_divergent_log(shard::DivergentLogCursor from,
                                                                     std::size_t bytes);
    void divergence_merged();
    void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
               Reply<shard::MergeOutcome> reply);
    [[nodiscard]] Result<shard::ChangedPoints> changed_since(OpSeq seq);
    void digest(Reply<shard::StateDigest> reply);
    void digest_at(OpSeq seq, Reply<shard::StateDigest> reply);
    [[nodiscard]] std::optional<shard::ReplicaCorruption> corruption();
    void report_corruption(const Error& reason);
    /// Also reports why the last attempt to open the shard failed.
    [[nodiscard]] std::optional<shard::ReplicaFault> fault();

  private:
    ShardHandle& handle_;
};

}  // namespace qdrantd::collection
