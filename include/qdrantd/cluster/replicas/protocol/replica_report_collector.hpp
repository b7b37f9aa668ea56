// SPDX-License-Identifier: Apache-2.0
// What the copies of a shard tell of themselves now, asked of their peers: before an operator's
// change that would be wrong if the copies that stay are silent, or have less than another one.
// How to use: register_handlers() while the node is put together; ask(). Thread safety: all methods; none
// blocks. Ownership: borrows what Parts names. Errors: none; who does not answer is left out.
// Format: docs/formats/replica-wire.md.
#pragma once

#include <map>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

using ReplicaReportMap = std::map<PeerId, replication::ReplicaReport>;

class ReplicaReportCollector {
  public:
    struct Dependencies {
        PeerId self;
        PeerCalls* calls = nullptr;
        /// Of the copy here; nothing while it is not open.
        std::function<std::optional<replication::ReplicaReport>(const GlobalShardId&)> here;
    };
    explicit ReplicaReportCollector(Dependencies parts) : deps_(std::move(parts)) {}

    void register_handlers(CallTable& table);
    /// Of those of `peers` that answer within two seconds, and whose copy is open.
    void ask(const GlobalShardId& shard, const std::vector<PeerId>& peers, Deadline deadline,
             Reply<ReplicaReportMap> reply) const;

  private:
    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
