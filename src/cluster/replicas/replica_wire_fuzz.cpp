// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(replica_wire_fuzz) {
    // The newer form says all that either does.
    if (const auto message = decode_shard_message(input); message.ok()) {
        const auto bytes = encode(*message, true);
        const auto again = decode_shard_message(bytes);
        QD_HOLDS(again.ok() && encode(*again, true) == bytes);
    }
    if (const auto standing = decode_peer_heartbeat(input); standing.ok()) {
        const auto bytes = encode(*standing, true);
        const auto again = decode_peer_heartbeat(bytes);
        QD_HOLDS(again.ok() && again->shards == standing->shards && encode(*again, true) == bytes);
    }
    if (const auto answer = decode_lease_response(input); answer.ok()) {
        const auto bytes = encode(*answer, true);
        const auto again = decode_lease_response(bytes);
        QD_HOLDS(again.ok() && encode(*again, true) == bytes);
    }
    if (const auto changes = decode_shard_changes(input); changes.ok()) {
        const auto again = decode_shard_changes(encode(*changes));
        QD_HOLDS(again.ok() && *again == *changes);
    }
}

}  // namespace qdrantd::cluster
