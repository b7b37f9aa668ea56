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

/// Each method behaves like the method of shard::Shard with the same name.
class ShardReplica {
  public:
    virtual ~ShardReplica() = default;

    virtual void receive(replication::Message message) = 0;
    virtual void set_replicas(const replication::ReplicaSet& set) = 0;
    virtual void set_quorum_available(bool available) = 0;
    /// Returns nullopt while the shard is not open.
    [[nodiscard]] virtual std::optional<replication::ReplicaReport> report() = 0;
    /// Counts the vectors that are not indexed yet. Returns nullopt while the shard is not open.
    [[nodiscard]] virtual std::optional<std::uint64_t> unindexed_vectors() = 0;
    virtual void transfer_leadership(PeerId target, Reply<void> reply) = 0;
    virtual void pin(PeerId target, Reply<replication::SnapshotPosition> reply) = 0;
    virtual void unpin(PeerId target) = 0;
    virtual void become_degraded_primary(Epoch epoch, Reply<void> reply) = 0;
    [[nodiscard]] virtual std::optional<shard::DegradedStatus> degraded_mode() = 0;
    [[nodiscard]] virtual std::optional<replication::DivergentRange> divergence() = 0;
    [[nodiscard]] virtual Result<shard::DivergentLogPage> read_divergent_log(
        shard::DivergentLogCursor from, std::size_t bytes) = 0;
    virtual void divergence_merged() = 0;
    virtual void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
                       Reply<shard::MergeOutcome> reply) = 0;
    [[nodiscard]] virtual Result<shard::ChangedPoints> changed_since(OpSeq seq) = 0;
    virtual void digest(Reply<shard::StateDigest> reply) = 0;
    virtual void digest_at(OpSeq seq, Reply<shard::StateDigest> reply) = 0;
    [[nodiscard]] virtual std::optional<shard::ReplicaCorruption> corruption() = 0;
    virtual void report_corruption(const Error& reason) = 0;
    /// Also reports why the last attempt to open the shard failed.
    [[nodiscard]] virtual std::optional<shard::ReplicaFault> fault() = 0;
};

}  // namespace qdrantd::collection
