// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

namespace {

template <typename Message>
void check_stable_encoding(std::string_view input) {
    const auto message = from_wire<Message>(input);
    if (!message.ok()) return;
    const auto bytes = to_wire(*message);
    const auto again = from_wire<Message>(bytes);
    QD_HOLDS(again.ok() && to_wire(*again) == bytes);
}

}  // namespace

QD_FUZZ_TARGET(replica_wire_fuzz) {
    check_stable_encoding<ShardMessage>(input);
    check_stable_encoding<PeerHeartbeat>(input);
    check_stable_encoding<LeaseResponse>(input);
    check_stable_encoding<ShardChanges>(input);
    check_stable_encoding<replica_calls::MergeRequest>(input);
    check_stable_encoding<replica_calls::UnmergedReport>(input);
    check_stable_encoding<replica_calls::DigestResponse>(input);
}

}  // namespace qdrantd::cluster
