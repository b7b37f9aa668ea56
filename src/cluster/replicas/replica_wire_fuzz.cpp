// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_wire.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(replica_wire_fuzz) {
    // The newer encoding can represent every message of either format.
    if (const auto message = decode_shard_message(input); message.ok()) {
        const auto bytes = encode(*message, true);
        const auto again = decode_shard_message(bytes);
        QD_HOLDS(again.ok() && encode(*again, true) == bytes);
    }
    if (const auto heartbeat = decode_peer_heartbeat(input); heartbeat.ok()) {
        const auto bytes = encode(*heartbeat, true);
        const auto again = decode_peer_heartbeat(bytes);
        QD_HOLDS(again.ok() && again->shards == heartbeat->shards && encode(*again, true) == bytes);
    }
    if (const auto response = decode_lease_response(input); response.ok()) {
        const auto bytes = encode(*response, true);
        const auto again = decode_lease_response(bytes);
        QD_HOLDS(again.ok() && encode(*again, true) == bytes);
    }
    if (const auto changes = decode_shard_changes(input); changes.ok()) {
        const auto again = decode_shard_changes(encode(*changes));
        QD_HOLDS(again.ok() && *again == *changes);
    }
}

}  // namespace qdrantd::cluster
