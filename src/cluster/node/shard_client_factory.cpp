// SPDX-License-Identifier: Apache-2.0
#include "cluster/node/shard_client_factory.hpp"

#include <qdrantd/cluster/health/health_monitor.hpp>
#include <qdrantd/cluster/routing/remote_shard_client.hpp>
#include <qdrantd/cluster/routing/replica_router.hpp>
#include <qdrantd/cluster/routing/unloaded_shard.hpp>

#include "cluster/node/replication_subsystem.hpp"

namespace qdrantd::cluster {

ShardClientFactory::Client ShardClientFactory::make(const std::string& collection,
                                                    const meta::CollectionRecord& record,
                                                    const meta::ShardPlacement& placement) const {
    if (deps_.replication != nullptr)
        return make_router({record.uid, record.incarnation, placement.shard});
    return make_remote_shard_client(
        deps_.cluster.calls, [log = deps_.cluster.log] { return log->published()->index; },
        collection, record, placement);
}

ShardClientFactory::Client ShardClientFactory::make_unloaded(
    const meta::CollectionRecord& record, const meta::ShardPlacement& placement) const {
    const GlobalShardId shard{record.uid, record.incarnation, placement.shard};
    return make_unloaded_shard(deps_.recovery_mode.value_or(""),
                               [this, shard] { return has_other_replica(shard); });
}

bool ShardClientFactory::has_other_replica(const GlobalShardId& shard) const {
    const auto set = deps_.directory != nullptr ? deps_.directory->find_set(shard) : nullptr;
    return set && std::ranges::any_of(set->replicas, [this](const auto& replica) {
               return replica.in_sync && replica.peer != deps_.cluster.self &&
                      !deps_.cluster.calls->connection_refused(replica.peer);
           });
}

ShardClientFactory::Client ShardClientFactory::make_router(const GlobalShardId& shard) const {
    auto* calls = deps_.cluster.calls;
    auto* subsystem = deps_.replication;
    ReplicaRouter::Dependencies router;
    router.self = deps_.cluster.self;
    router.shard = shard.shard;
    router.set = deps_.directory->set_of(shard);
    router.replica_on =
        [this, shard, calls,
         remote = std::make_shared<Guarded<std::map<PeerId, Client>>>()](PeerId peer) -> Client {
        if (peer == deps_.cluster.self) {
            const auto found = deps_.registry->find(shard.uid, shard.incarnation);
            return found ? found->here(shard.shard) : nullptr;
        }
        const auto clients = remote->lock();
        auto& client = (*clients)[peer];
        if (!client) {
            client =
                make_remote_shard(*calls, peer, {shard.uid, shard.incarnation, shard.shard},
                                  [log = deps_.cluster.log] { return log->published()->index; });
        }
        return client;
    };
    router.connection_refused = [calls](PeerId peer) { return calls->connection_refused(peer); };
    router.unresponsive = [calls](PeerId peer) { return calls->unresponsive(peer); };
    router.next_id = [subsystem] { return subsystem->next_operation_id(); };
    router.on_commit_stalled = [subsystem, shard] { subsystem->degraded().on_stalled(shard); };
    router.why_no_degraded_primary = [subsystem, shard] {
        return subsystem->degraded().unavailable_reason(shard);
    };
    router.has_uncommitted_tail = [subsystem, shard] {
        const auto report = subsystem->directory().local_report(shard);
        return report && (report->divergence || report->appended.seq > report->applied);
    };
    router.majority = [subsystem] { return subsystem->control_loop().majority(); };
    router.is_partitioned = [subsystem] { return subsystem->control_loop().is_partitioned(); };
    router.is_corrupt = [health = deps_.health, shard](PeerId peer) {
        const auto problem = health->corruption_of(peer, shard.uid, shard.shard);
        return problem && !problem->serves;
    };
    router.retries = deps_.retries;
    router.in_flight = in_flight_;
    return std::make_shared<ReplicaRouter>(std::move(router));
}

}  // namespace qdrantd::cluster
