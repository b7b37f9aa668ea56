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
    static_cast<void>(decode_writes_drained_request(input));
    static_cast<void>(decode_routing_versions(input));
    static_cast<void>(decode_number_response(input));
    if (const auto index = decode_wait_indexed_request(input); index.ok()) {
        std::string bytes;
        append_wait_indexed_request(*index, bytes);
        const auto again = decode_wait_indexed_request(bytes);
        QD_HOLDS(again.ok() && again->path == index->path && again->schema == index->schema);
    }
    if (const auto changed = decode_changed_points(input); changed.ok()) {
        const auto again = decode_changed_points(encode_changed_points(*changed));
        QD_HOLDS(again.ok() && again->ids == changed->ids && again->until == changed->until);
    }
    if (const auto info = decode_shard_info(input); info.ok()) {
        const auto bytes = encode_shard_info(*info);
        const auto again = decode_shard_info(bytes);
        QD_HOLDS(again.ok() && encode_shard_info(*again) == bytes);
    }
}

}  // namespace qdrantd::cluster
