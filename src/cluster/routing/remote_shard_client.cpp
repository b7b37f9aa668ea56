// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/remote_shard_client.hpp>

#include <fmt/core.h>

namespace qdrantd::cluster {

std::shared_ptr<collection::ShardClient> make_remote_shard_client(
    PeerCalls* calls, AppliedIndexGetter applied, const std::string& collection,
    const meta::CollectionRecord& record, const meta::ShardPlacement& placement) {
    std::string reason = "which has no replica";
    const auto holders = placement.peers();
    if (holders.size() == 1) {
        const ShardAddress address{record.uid, record.incarnation, placement.shard};
        if (calls != nullptr)
            return make_remote_shard(*calls, holders.front(), address, std::move(applied));
        reason = fmt::format("which is on peer {}, and this process is not in cluster mode",
                             holders.front().value);
    } else if (!holders.empty()) {
        std::string peers;
        for (const auto peer : holders)
            peers += fmt::format("{}{}", peers.empty() ? "" : ", ", peer.value);
        reason = fmt::format(
            "which has replicas on peers {}, and this process is not in cluster mode", peers);
    }
    return collection::make_unusable_shard(
        {ErrorCode::kUnavailable, fmt::format("the request needs shard {} of collection `{}`, {}",
                                              placement.shard.value, collection, reason)});
}

}  // namespace qdrantd::cluster
