// SPDX-License-Identifier: Apache-2.0
#include "shard/log/log_record.hpp"

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::size_t kChecksumAt = 1;
constexpr std::size_t kHeaderBytes = 1 + 5 * sizeof(std::uint64_t);

/// Covers everything after the checksum field, and is seeded with the shard and the sequence
/// number.
std::uint64_t record_checksum(std::uint64_t identity, OpSeq seq, std::string_view value) {
    const auto seed = identity ^ (seq.value * 0x9E3779B97F4A7C15ULL);
    return checksum64(value.substr(kChecksumAt + sizeof(std::uint64_t)), seed);
}

}  // namespace

replication::Entry entry_of(LogRecord record) {
    return {record.position, record.id,
            std::make_shared<const std::string>(std::move(record.mutation)), record.time};
}

std::string log_key(OpSeq seq) {
    std::string key;
    ByteWriter(key).u64_be(seq.value);
    return key;
}

Result<OpSeq> seq_of_log_key(std::string_view key) {
    ByteReader reader(key);
    const OpSeq seq(reader.u64_be());
    if (!reader.ok() || !reader.at_end()) {
        return Error{ErrorCode::kChecksum, "operation log: a key has the wrong length"};
    }
    return seq;
}

void encode_log_record(std::uint64_t identity, LogPosition position, OperationId id,
                       std::string_view mutation, std::string& out, WriteTime time) {
    const bool timed = time != WriteTime();
    out.clear();
    out.reserve(kHeaderBytes + mutation.size());
    ByteWriter writer(out);
    writer.u8(timed ? kTimedLogRecordVersion : kLogRecordVersion);
    writer.u64(0);
    writer.u64(position.epoch.value);
    writer.u64(id.origin);
    writer.u64(id.counter);
    if (timed) writer.u64(time.value);
    writer.raw(mutation.data(), mutation.size());
    const auto checksum = record_checksum(identity, position.seq, out);
    std::memcpy(out.data() + kChecksumAt, &checksum, sizeof checksum);
}

Result<LogRecordView> view_log_record(std::uint64_t identity, std::string_view key,
                                      std::string_view value) {
    QD_ASSIGN(const auto seq, seq_of_log_key(key));
    ByteReader reader(value);
    const auto version = reader.u8();
    const bool timed = version == kTimedLogRecordVersion;
    if (reader.ok() && version != kLogRecordVersion && !timed) {
        return Error{
            ErrorCode::kFormat,
            fmt::format("operation log: record {} has version {}, this build reads {} and {}",
                        seq.value, version, kLogRecordVersion, kTimedLogRecordVersion)};
    }
    const auto checksum = reader.u64();
    LogRecordView record;
    record.position = {Epoch(reader.u64()), seq};
    record.id.origin = reader.u64();
    record.id.counter = reader.u64();
    if (timed) record.time = WriteTime(reader.u64());
    if (!reader.ok() || record_checksum(identity, seq, value) != checksum) {
        return Error{
            ErrorCode::kChecksum,
            fmt::format("operation log: record {} does not match its checksum", seq.value)};
    }
    record.mutation = reader.take(reader.left());
    return record;
}

Result<LogRecord> decode_log_record(std::uint64_t identity, std::string_view key,
                                    std::string_view value) {
    QD_ASSIGN(const auto record, view_log_record(identity, key, value));
    return LogRecord{record.position, record.id, std::string(record.mutation), record.time};
}

}  // namespace qdrantd::shard
