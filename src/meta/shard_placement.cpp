// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/shard_placement.hpp>

#include <algorithm>

namespace qdrantd::meta {

using replication::ReplicaRecord;
using replication::ReplicaState;

ShardPlacement::ShardPlacement(ShardId number, const std::vector<PeerId>& members) : shard(number) {
    if (!members.empty()) set.primary = members.front();
    for (const auto peer : members) {
        ReplicaRecord replica;
        replica.peer = peer;
        replica.in_sync = true;
        replica.state = ReplicaState::kActive;
        set.replicas.push_back(replica);
    }
    std::sort(set.replicas.begin(), set.replicas.end(),
              [](const ReplicaRecord& a, const ReplicaRecord& b) { return a.peer < b.peer; });
}

std::vector<PeerId> ShardPlacement::peers() const {
    std::vector<PeerId> result;
    for (const auto& replica : set.replicas) {
        if (replica.state == ReplicaState::kDropped) continue;
        result.insert(replica.peer == set.primary ? result.begin() : result.end(), replica.peer);
    }
    return result;
}

bool ShardPlacement::has(PeerId peer) const {
    const auto* replica = set.find(peer);
    return replica != nullptr && replica->state != ReplicaState::kDropped;
}

bool ShardPlacement::is_only_on(PeerId self) const {
    return has(self) &&
           std::all_of(set.replicas.begin(), set.replicas.end(), [self](const auto& replica) {
               return replica.peer == self || replica.state == ReplicaState::kDropped;
           });
}

}  // namespace qdrantd::meta
