// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/shard_replica.hpp>

#include "collection/local/shard_handle.hpp"

namespace qdrantd::collection {

void ShardReplica::receive(replication::Message message) {
    if (const auto shard = handle_.if_open()) shard->receive(std::move(message));
}

void ShardReplica::set_replicas(const replication::ReplicaSet& set) {
    if (const auto shard = handle_.if_open()) return shard->set_replicas(set);
    // A shard with other replicas must stay open.
    if (set.replicas.size() > 1) handle_.reopen_if_evicted();
}

void ShardReplica::set_quorum_available(bool available) {
    if (const auto shard = handle_.if_open()) shard->set_quorum_available(available);
}

std::optional<replication::ReplicaReport> ShardReplica::report() { return handle_.report(); }

std::optional<std::uint64_t> ShardReplica::unindexed_vectors() {
    const auto shard = handle_.if_open();
    return shard ? shard->unindexed_vectors() : std::nullopt;
}

void ShardReplica::transfer_leadership(PeerId target, Reply<void> reply) {
    const auto shard = handle_.if_open();
    if (!shard) return reply(collection_closing());
    shard->transfer_leadership(target, std::move(reply));
}

void ShardReplica::pin(PeerId target, Reply<replication::SnapshotPosition> reply) {
    const auto shard = handle_.if_open();
    if (!shard) return reply(collection_closing());
    shard->pin(target, std::move(reply));
}

void ShardReplica::unpin(PeerId target) {
    if (const auto shard = handle_.if_open()) shard->unpin(target);
}

void ShardReplica::become_degraded_primary(Epoch epoch, Reply<void> reply) {
    const auto shard = handle_.if_open();
    if (!shard) return reply(collection_closing());
    shard->become_degraded_primary(epoch, std::move(reply));
}

std::optional<shard::DegradedStatus> ShardReplica::degraded_mode() {
    const auto shard = handle_.if_open();
    return shard ? shard->degraded_mode() : std::nullopt;
}

std::optional<replication::DivergentRange> ShardReplica::divergence() {
    const auto shard = handle_.if_open();
    return shard ? shard->divergence() : std::nullopt;
}

Result<shard::DivergentLogPage> ShardReplica::read_divergent_log(shard::DivergentLogCursor from,
                                                                 std::size_t bytes) {
    QD_ASSIGN(const auto shard, handle_.acquire());
    return shard->read_divergent_log(from, bytes);
}

void ShardReplica::divergence_merged() {
    if (const auto shard = handle_.if_open()) shard->divergence_merged();
}

void ShardReplica::merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
                         Reply<shard::MergeOutcome> reply) {
    const auto shard = handle_.if_open();
    if (!shard) return reply(collection_closing());
    shard->merge(std::move(entries), id, deadline, std::move(reply));
}

Result<shard::ChangedPoints> ShardReplica::changed_since(OpSeq seq) {
    QD_ASSIGN(const auto shard, handle_.acquire());
    return shard->changed_since(seq);
}

void ShardReplica::digest(Reply<shard::StateDigest> reply) {
    handle_.acquire_in_pool(Deadline::never(),
                            [this, reply = std::move(reply)](Result<PinnedShard> shard) mutable {
                                if (!shard.ok()) return reply(std::move(shard).error());
                                (*shard)->digest(handle_.blocking_eviction(std::move(reply)));
                            });
}

void ShardReplica::digest_at(OpSeq seq, Reply<shard::StateDigest> reply) {
    const auto shard = handle_.if_open();
    if (!shard) return reply(collection_closing());
    shard->digest_at(seq, std::move(reply));
}

std::optional<shard::ReplicaCorruption> ShardReplica::corruption() {
    const auto shard = handle_.if_open();
    return shard ? shard->corruption() : std::nullopt;
}

void ShardReplica::report_corruption(const Error& reason) {
    if (const auto shard = handle_.if_open()) shard->report_corruption(reason);
}

std::optional<shard::ReplicaFault> ShardReplica::fault() {
    const auto shard = handle_.if_open();
    return shard ? shard->fault() : handle_.open_failure();
}

}  // namespace qdrantd::collection
