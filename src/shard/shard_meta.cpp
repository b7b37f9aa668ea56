// SPDX-License-Identifier: Apache-2.0
#include "shard/shard_meta.hpp"

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/segment/segment.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::uint8_t kRowVersion = 1;

void replica_row_fields(WireCodec& codec, ReplicaRow& row) {
    codec.u64(row.hard.epoch);
    codec.u8(row.hard.fenced);
    codec.str(row.boot_id);
    auto& divergence = row.hard.divergence;
    if (codec.decoding() && codec.has_more()) divergence.emplace();
    if (divergence) codec.u64(divergence->applied, divergence->forced_promotions);
}

void epochs_fields(WireCodec& codec, std::vector<EpochStart>& epochs) {
    codec.list(epochs, [&](EpochStart& start) { codec.u64(start.epoch, start.first); });
}

void summary_fields(WireCodec& codec, LogSummary& summary) {
    codec.u64(summary.identity, summary.through);
    codec.list(summary.sizes, [&](auto& sample) { codec.u64(sample.seq, sample.bytes_until); });
    // This field is present only if the shard's operations have write times.
    if (codec.decoding() ? codec.has_more() : summary.latest != WriteTime())
        codec.u64(summary.latest);
}

}  // namespace

Error corrupt_row(std::string_view name) {
    return {ErrorCode::kChecksum, fmt::format("shard metadata: row '{}' is corrupt", name)};
}

Result<std::string> required_row(const storage::KvStore& store, std::string_view key) {
    QD_ASSIGN(auto row, store.get(segment::kMetaFamily, key));
    if (row) return *std::move(row);
    return Error{ErrorCode::kChecksum, fmt::format("shard metadata: row '{}' is missing", key)};
}

std::string seal_row(std::string_view body) {
    std::string out;
    ByteWriter writer(out);
    writer.u8(kRowVersion);
    writer.u64(checksum64(body, kRowVersion));
    writer.raw(body.data(), body.size());
    return out;
}

Result<std::string_view> unseal_row(std::string_view row, std::string_view name) {
    ByteReader reader(row);
    const auto version = reader.u8();
    const auto checksum = reader.u64();
    if (!reader.ok()) return corrupt_row(name);
    if (version != kRowVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("shard metadata: row '{}' has version {}, this build reads {}",
                                 name, version, kRowVersion)};
    }
    const auto body = reader.take(reader.left());
    if (checksum64(body, kRowVersion) != checksum) return corrupt_row(name);
    return body;
}

std::string encode_format(const ShardFormat& format) {
    std::string out;
    ByteWriter writer(out);
    writer.u32(format.version);
    writer.u64(format.identity);
    writer.u64(checksum64(out));
    return out;
}

Result<ShardFormat> decode_format(std::string_view bytes) {
    ByteReader reader(bytes);
    ShardFormat format;
    format.version = reader.u32();
    // Check the version first, because a later one may have a different layout.
    const bool known =
        format.version >= kShardFormatVersion && format.version <= kTimedFormatVersion;
    if (reader.ok() && !known) {
        return Error{ErrorCode::kFormat,
                     fmt::format("shard has format version {}, this build reads versions {} to {}",
                                 format.version, kShardFormatVersion, kTimedFormatVersion)};
    }
    format.identity = reader.u64();
    const auto checksum = reader.u64();
    if (!reader.ok() || !reader.at_end() || checksum64(bytes.substr(0, 12)) != checksum) {
        return corrupt_row(kFormatKey);
    }
    return format;
}

std::string encode_replica_row(const ReplicaRow& row) {
    return encode_row(row, replica_row_fields);
}

Result<ReplicaRow> decode_replica_row(std::string_view bytes) {
    return decode_row(bytes, kReplicaKey, replica_row_fields);
}

std::string encode_applied(LogPosition applied, std::uint64_t identity) {
    std::string out;
    ByteWriter writer(out);
    writer.u64(applied.epoch.value);
    writer.u64(applied.seq.value);
    writer.u64(checksum64(out, identity));
    return out;
}

Result<LogPosition> decode_applied(std::string_view bytes, std::uint64_t identity) {
    ByteReader reader(bytes);
    LogPosition applied;
    applied.epoch = Epoch(reader.u64());
    applied.seq = OpSeq(reader.u64());
    // Older builds wrote no checksum.
    if (reader.ok() && reader.at_end()) return applied;
    const auto checksum = reader.u64();
    if (!reader.ok() || !reader.at_end() || checksum64(bytes.substr(0, 16), identity) != checksum)
        return corrupt_row(kAppliedKey);
    return applied;
}

std::string encode_epochs(const std::vector<EpochStart>& epochs) {
    return encode_row(epochs, epochs_fields);
}

Result<std::vector<EpochStart>> decode_epochs(std::string_view bytes) {
    return decode_row(bytes, kEpochsKey, epochs_fields);
}

std::string encode_summary(const LogSummary& summary) {
    return encode_row(summary, summary_fields);
}

Result<LogSummary> decode_summary(std::string_view bytes) {
    return decode_row(bytes, kSummaryKey, summary_fields);
}

std::string id_key(OpSeq seq) {
    std::string key(kIdKeyPrefix);
    ByteWriter(key).u64_be(seq.value);
    return key;
}

std::string encode_id(OperationId id) {
    std::string out;
    ByteWriter writer(out);
    writer.u64(id.origin);
    writer.u64(id.counter);
    return out;
}

Result<OperationId> decode_id(std::string_view bytes) {
    ByteReader reader(bytes);
    OperationId id;
    id.origin = reader.u64();
    id.counter = reader.u64();
    if (!reader.ok() || !reader.at_end()) return corrupt_row(kIdKeyPrefix);
    return id;
}

}  // namespace qdrantd::shard
