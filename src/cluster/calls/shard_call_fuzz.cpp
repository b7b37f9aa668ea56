// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/shard_call.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {

QD_FUZZ_TARGET(shard_call_fuzz) {
    auto left = input;
    if (const auto address = consume_address(left); address.ok()) {
        std::string bytes;
        append_address(*address, bytes);
        std::string_view written = bytes;
        const auto again = consume_address(written);
        QD_HOLDS(again.ok() && *again == *address && written.empty());
    }
    static_cast<void>(consume_write_options(left, Deadline::never()));
    static_cast<void>(consume_read_options(left, Deadline::never()));
    static_cast<void>(consume_read_report(left));
    static_cast<void>(from_wire<WritesDrainedRequest>(input));
    static_cast<void>(from_wire<NumberResponse>(input));
    if (const auto index = from_wire<WaitIndexedRequest>(input); index.ok()) {
        const auto again = from_wire<WaitIndexedRequest>(to_wire(*index));
        QD_HOLDS(again.ok() && again->path == index->path && again->schema == index->schema);
    }
    if (const auto info = decode_read_response(CallKind::kShardInfo, input); info.ok()) {
        const auto bytes = encode_read_response(*info, nullptr);
        const auto again = decode_read_response(CallKind::kShardInfo, bytes);
        QD_HOLDS(again.ok() && encode_read_response(*again, nullptr) == bytes);
    }
}

}  // namespace qdrantd::cluster
