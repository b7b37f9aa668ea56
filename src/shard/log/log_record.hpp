// SPDX-License-Identifier: Apache-2.0
// One record of a shard's operation log as bytes. Format: docs/formats/operation-log.md.
// Thread safety: free functions. Errors: decode gives kFormat for an unknown version, kChecksum for
// damage or a record of another shard (the shard's identity seeds the checksum).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::shard {

/// Where an operation stands in a shard's order.
using LogPosition = replication::LogPosition;
using WriteTime = replication::WriteTime;

struct LogRecord {
    LogPosition position;
    OperationId id;
    std::string mutation;  // encoded by segment::encode_mutation
    WriteTime time = {};
};

/// The same without a copy of the effect, which lives as long as the bytes it was read from.
struct LogRecordView {
    LogPosition position;
    OperationId id;
    std::string_view mutation;
    WriteTime time = {};
};

inline constexpr std::uint8_t kLogRecordVersion = 1;
inline constexpr std::uint8_t kTimedLogRecordVersion = 2;

replication::Entry entry_of(LogRecord record);
std::string log_key(OpSeq seq);
Result<OpSeq> seq_of_log_key(std::string_view key);
/// Replaces `out` with the value of a record.
void encode_log_record(std::uint64_t identity, LogPosition position, OperationId id,
                       std::string_view mutation, std::string& out, WriteTime time = {});
Result<LogRecordView> view_log_record(std::uint64_t identity, std::string_view key,
                                      std::string_view value);
Result<LogRecord> decode_log_record(std::uint64_t identity, std::string_view key,
                                    std::string_view value);

}  // namespace qdrantd::shard
