// SPDX-License-Identifier: Apache-2.0
// The encoding of one record of the operation log. See docs/formats/operation-log.md.
// Errors: decoding returns kFormat for an unknown version, and kChecksum for a corrupt record or
// one of another shard, whose identity seeds the checksum.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/entry.hpp>
#include <qdrantd/segment/mutation.hpp>

namespace qdrantd::shard {

/// The position of an operation in a shard's log.
using LogPosition = replication::LogPosition;
using WriteTime = replication::WriteTime;

struct LogRecord {
    LogPosition position;
    OperationId id;
    std::string mutation;  // encoded by segment::encode_mutation
    WriteTime time = {};
};

/// A LogRecord whose mutation points into the bytes that it was decoded from.
struct LogRecordView {
    LogPosition position;
    OperationId id;
    std::string_view mutation;
    WriteTime time = {};
};

inline constexpr std::uint8_t kLogRecordVersion = 1;
inline constexpr std::uint8_t kTimedLogRecordVersion = 2;

/// Encodes the mutation as a log entry holds it.
inline replication::Mutation encode_shared(const segment::Mutation& mutation) {
    auto bytes = std::make_shared<std::string>();
    segment::encode_mutation(mutation, *bytes);
    return bytes;
}
inline const replication::Mutation& no_op_mutation() {
    static const auto mutation = encode_shared(segment::NoOp{});
    return mutation;
}

replication::Entry entry_of(LogRecord record);
std::string log_key(OpSeq seq);
Result<OpSeq> seq_of_log_key(std::string_view key);
/// Replaces `out` with the encoded record.
void encode_log_record(std::uint64_t identity, LogPosition position, OperationId id,
                       std::string_view mutation, std::string& out, WriteTime time = {});
Result<LogRecordView> view_log_record(std::uint64_t identity, std::string_view key,
                                      std::string_view value);
Result<LogRecord> decode_log_record(std::uint64_t identity, std::string_view key,
                                    std::string_view value);

}  // namespace qdrantd::shard
