// SPDX-License-Identifier: Apache-2.0
// Collects the current reports of a shard's replicas from their peers. It is used before an
// operator's change that would be unsafe if the remaining replicas were unresponsive or behind
// another one. The format is in docs/formats/replica-wire.md.
// How to use: register_handlers() during start-up, then collect().
// Thread safety: all methods; none blocks.
// Ownership: borrows the Dependencies.
// Errors: none; a peer that does not respond is omitted.
#pragma once

#include <map>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>

namespace qdrantd::cluster {

using ReplicaReportMap = std::map<PeerId, replication::ReplicaReport>;

class ReplicaReportCollector {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        /// The report of the local replica; nullopt while it is not open.
        std::function<std::optional<replication::ReplicaReport>(const GlobalShardId&)> local_report;
    };
    explicit ReplicaReportCollector(Dependencies dependencies) : deps_(std::move(dependencies)) {}

    void register_handlers(CallTable& table);
    /// Replies with the reports of those `peers` that respond within two seconds and have an open
    /// replica.
    void collect(const GlobalShardId& shard, const std::vector<PeerId>& peers, Deadline deadline,
                 Reply<ReplicaReportMap> reply) const;

  private:
    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
