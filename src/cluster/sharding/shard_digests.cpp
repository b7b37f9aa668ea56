// SPDX-License-Identifier: Apache-2.0
// Adds the digests of local replicas to the cluster info, so that a client can compare replicas.
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>

#include "cluster/sharding/collection_cluster.hpp"

namespace qdrantd::cluster {

namespace {

using MaybeDigest = std::optional<shard::StateDigest>;

void add_digests(const collection::Collection& target, CollectionClusterInfo info,
                 Deadline deadline, Reply<CollectionClusterInfo> reply) {
    std::vector<std::shared_ptr<collection::ShardReplica>> local_replicas;
    for (const auto& replica : info.local)
        local_replicas.push_back(target.replica(replica.shard));
    auto gather = Gather<MaybeDigest>::make(local_replicas.size(),
                                            [info = std::move(info), reply = std::move(reply)](
                                                Result<std::vector<MaybeDigest>> digests) mutable {
                                                if (!digests.ok())
                                                    return reply(std::move(digests).error());
                                                for (std::size_t i = 0; i < digests->size(); ++i)
                                                    info.local[i].digest = (*digests)[i];
                                                reply(std::move(info));
                                            });
    for (std::size_t i = 0; i < local_replicas.size(); ++i) {
        auto part = gather->part(i);
        if (!local_replicas[i]) {
            part(MaybeDigest());
            continue;
        }
        // The digest is omitted if the scan takes too long or writes disturb it.
        local_replicas[i]->digest(TimedReply<shard::StateDigest>::make(
            [part = std::move(part)](Result<shard::StateDigest> digest) mutable {
                part(digest.ok() ? MaybeDigest(*digest) : MaybeDigest());
            },
            deadline, Error{ErrorCode::kTimeout, "timed out computing the digest"}));
    }
}

}  // namespace

Reply<CollectionClusterInfo> CollectionCluster::with_digests(
    const std::string& name, Deadline deadline, Reply<CollectionClusterInfo> reply) const {
    auto target = deps_.registry->find(name);
    auto found = find(name);
    return [scrub_result_of = deps_.scrub_result_of, target = target.ok() ? *target : nullptr,
            record = found.ok() ? found->record : nullptr, deadline,
            reply = std::move(reply)](Result<CollectionClusterInfo> info) mutable {
        if (!info.ok() || !target || !record) return reply(std::move(info));
        for (auto& replica : info->local) {
            if (scrub_result_of)
                replica.last_scrub =
                    scrub_result_of({record->uid, record->incarnation, replica.shard});
            const auto local = target->replica(replica.shard);
            if (const auto corruption = local ? local->corruption() : std::nullopt)
                replica.corruption = corruption->reason.message;
        }
        add_digests(*target, *std::move(info), deadline, std::move(reply));
    };
}

}  // namespace qdrantd::cluster
