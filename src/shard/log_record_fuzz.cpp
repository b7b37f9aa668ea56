// SPDX-License-Identifier: Apache-2.0
// Fuzzes the rows of a shard's store. The input gets a valid checksum first, as it would in a
// maliciously crafted snapshot.
#include "shard/log/log_record.hpp"

#include <qdrantd/base/checksum.hpp>

#include "shard/shard_meta.hpp"
#include "tests/support/fuzzing.hpp"

namespace qdrantd::shard {
namespace {

template <typename T>
void read_row(const std::string& row, Result<T> (*decode)(std::string_view),
              std::string (*encode)(const T&)) {
    const auto value = decode(row);
    if (!value.ok()) return;
    const auto bytes = encode(*value);
    const auto again = decode(bytes);
    QD_HOLDS(again.ok() && encode(*again) == bytes);
}

}  // namespace

QD_FUZZ_TARGET(log_record_fuzz) {
    constexpr std::uint64_t kIdentity = 7;
    const auto key = log_key(OpSeq(3));
    QD_HOLDS(!view_log_record(kIdentity, key, input).ok());
    std::string record;
    encode_log_record(kIdentity, {Epoch(2), OpSeq(3)}, {4, 5}, input, record);
    const auto view = view_log_record(kIdentity, key, record);
    QD_HOLDS(view.ok() && view->mutation == input);
    QD_HOLDS(!view_log_record(kIdentity + 1, key, record).ok());

    const auto row = seal_row(input);
    read_row(row, decode_replica_row, encode_replica_row);
    read_row(row, decode_epochs, encode_epochs);
    read_row(row, decode_summary, encode_summary);
    static_cast<void>(decode_format(input));
    static_cast<void>(decode_applied(input, kIdentity));
    static_cast<void>(decode_id(input));
    static_cast<void>(seq_of_log_key(input));
}

}  // namespace qdrantd::shard
