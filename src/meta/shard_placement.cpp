// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/shard_placement.hpp>

#include <algorithm>

namespace qdrantd::meta {

using replication::ReplicaRecord;
using replication::ReplicaState;

ShardPlacement::ShardPlacement(ShardId number, const std::vector<PeerId>& members) : shard(number) {
    if (!members.empty()) set.primary = members.front();
    for (const auto peer : members) {
        ReplicaRecord copy;
        copy.peer = peer;
        copy.in_sync = true;
        copy.state = ReplicaState::kActive;
        set.replicas.push_back(copy);
    }
    std::sort(set.replicas.begin(), set.replicas.end(),
              [](const ReplicaRecord& a, const ReplicaRecord& b) { return a.peer < b.peer; });
}

std::vector<PeerId> ShardPlacement::peers() const {
    std::vector<PeerId> found;
    for (const auto& copy : set.replicas) {
        if (copy.state == ReplicaState::kDropped) continue;
        found.insert(copy.peer == set.primary ? found.begin() : found.end(), copy.peer);
    }
    return found;
}

bool ShardPlacement::has(PeerId peer) const {
    const auto* copy = set.find(peer);
    return copy != nullptr && copy->state != ReplicaState::kDropped;
}

bool ShardPlacement::is_only_on(PeerId self) const {
    return has(self) && std::all_of(set.replicas.begin(), set.replicas.end(), [self](const auto& copy) {
               return copy.peer == self || copy.state == ReplicaState::kDropped;
           });
}

}  // namespace qdrantd::meta
