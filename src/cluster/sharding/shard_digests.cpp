// SPDX-License-Identifier: Apache-2.0
// Digests of the copies here, for whoever compares copies (docs/replication.md).
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/base/concurrency/gather.hpp>

#include "cluster/sharding/collection_cluster.hpp"

namespace qdrantd::cluster {

namespace {

using MaybeDigest = std::optional<shard::StateDigest>;

void add_digests(const collection::Collection& target, CollectionClusterInfo info,
                 Deadline deadline, Reply<CollectionClusterInfo> reply) {
    std::vector<std::shared_ptr<collection::ShardReplica>> here;
    for (const auto& copy : info.local)
        here.push_back(target.replica(copy.shard));
    auto gather = Gather<MaybeDigest>::make(
        here.size(), [info = std::move(info),
                      reply = std::move(reply)](Result<std::vector<MaybeDigest>> digests) mutable {
            if (!digests.ok()) return reply(std::move(digests).error());
            for (std::size_t i = 0; i < digests->size(); ++i)
                info.local[i].digest = (*digests)[i];
            reply(std::move(info));
        });
    for (std::size_t i = 0; i < here.size(); ++i) {
        auto part = gather->part(i);
        if (!here[i]) {
            part(MaybeDigest());
            continue;
        }
        // A walk that takes too long, or that writes disturb, shows no digest.
        here[i]->digest(TimedReply<shard::StateDigest>::make(
            [part = std::move(part)](Result<shard::StateDigest> digest) mutable {
                part(digest.ok() ? MaybeDigest(*digest) : MaybeDigest());
            },
            deadline, Error{ErrorCode::kTimeout, "the digest takes too long"}));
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
        for (auto& copy : info->local) {
            if (scrub_result_of)
                copy.last_scrub = scrub_result_of({record->uid, record->incarnation, copy.shard});
            const auto here = target->replica(copy.shard);
            if (const auto corruption = here ? here->corruption() : std::nullopt)
                copy.corruption = corruption->reason.message;
        }
        add_digests(*target, *std::move(info), deadline, std::move(reply));
    };
}

}  // namespace qdrantd::cluster
