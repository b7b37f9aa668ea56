// SPDX-License-Identifier: Apache-2.0
// Creates the clients through which a collection reaches shards that it does not read directly from
// the local disk. With replication, every shard gets a router.
// How to use: call connect() before the first client is created, and stop() before the dependencies
// stop.
// Thread safety: all methods except connect().
// Ownership: borrows the dependencies, and must outlive the requests of its clients.
#pragma once

#include <qdrantd/cluster/replicas/protocol/replica_directory.hpp>
#include <qdrantd/cluster/routing/in_flight_requests.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>

namespace qdrantd::cluster {

class HealthMonitor;
class ReplicationSubsystem;

class ShardClientFactory {
  public:
    using Client = std::shared_ptr<collection::ShardClient>;
    struct Dependencies {
        ClusterContext cluster;
        ReplicaDirectory* directory = nullptr;        // null without replication
        ReplicationSubsystem* replication = nullptr;  // likewise; routers need the next three too
        const CollectionRegistry* registry = nullptr;
        const HealthMonitor* health = nullptr;
        Executor* retries = nullptr;
        std::optional<std::string> recovery_mode = {};
    };
    void connect(Dependencies deps) { deps_ = std::move(deps); }
    /// Fails the requests that wait for replicas, and drops the responses that arrive later.
    void stop() { in_flight_->close(); }

    [[nodiscard]] ReplicaDirectory* directory() const { return deps_.directory; }
    [[nodiscard]] bool in_recovery_mode() const { return deps_.recovery_mode.has_value(); }

    [[nodiscard]] Client make(const std::string& collection, const meta::CollectionRecord& record,
                              const meta::ShardPlacement& placement) const;
    /// Creates the client that responds in place of a local shard that recovery mode leaves closed.
    [[nodiscard]] Client make_unloaded(const meta::CollectionRecord& record,
                                       const meta::ShardPlacement& placement) const;

  private:
    [[nodiscard]] Client make_router(const GlobalShardId& shard) const;
    /// True if a running peer other than this one has an in-sync replica.
    [[nodiscard]] bool has_other_replica(const GlobalShardId& shard) const;

    Dependencies deps_;
    const std::shared_ptr<InFlightRequests> in_flight_ = std::make_shared<InFlightRequests>();
};

}  // namespace qdrantd::cluster
