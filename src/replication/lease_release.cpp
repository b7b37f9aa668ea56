// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/lease_release.hpp>

namespace qdrantd::replication {

std::optional<Message> release_message_for(PeerId requester, const ReplicaSet& current,
                                           PeerId self) {
    const auto* own = current.find(self);
    // No primary waits for a replica that had no lease when it was removed.
    if (own == nullptr || own->in_sync || own->lease_ms == 0) return std::nullopt;
    Message message;
    message.kind = MessageKind::kReleased;
    message.from = self;
    message.to = requester;
    message.epoch = current.epoch;
    message.incarnation = own->incarnation;
    return message;
}

std::vector<Message> release_messages(const ReplicaSet& before, const ReplicaSet& current,
                                      PeerId self) {
    std::vector<Message> messages;
    const auto* own = current.find(self);
    const auto* known = before.find(self);
    if (own != nullptr && known != nullptr && !known->in_sync &&
        known->incarnation == own->incarnation)
        return messages;
    for (const auto& replica : current.replicas) {
        if (!replica.in_sync) continue;
        if (auto message = release_message_for(replica.peer, current, self))
            messages.push_back(*message);
    }
    return messages;
}

}  // namespace qdrantd::replication
