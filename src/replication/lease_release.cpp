// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/replication/lease_release.hpp>

namespace qdrantd::replication {

std::optional<Message> release_message_for(PeerId asking, const ReplicaSet& now, PeerId self) {
    const auto* own = now.find(self);
    // Nobody waits for a copy that could not serve when it was removed.
    if (own == nullptr || own->in_sync || own->lease_ms == 0) return std::nullopt;
    Message message;
    message.kind = MessageKind::kReleased;
    message.from = self;
    message.to = asking;
    message.epoch = now.epoch;
    message.incarnation = own->incarnation;
    return message;
}

std::vector<Message> release_messages(const ReplicaSet& before, const ReplicaSet& now, PeerId self) {
    std::vector<Message> messages;
    const auto* own = now.find(self);
    const auto* known = before.find(self);
    if (own != nullptr && known != nullptr && !known->in_sync &&
        known->incarnation == own->incarnation)
        return messages;
    for (const auto& copy : now.replicas) {
        if (!copy.in_sync) continue;
        if (auto message = release_message_for(copy.peer, now, self)) messages.push_back(*message);
    }
    return messages;
}

}  // namespace qdrantd::replication
