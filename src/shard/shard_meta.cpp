// SPDX-License-Identifier: Apache-2.0
#include "shard/shard_meta.hpp"

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/segment/segment.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::uint8_t kRowVersion = 1;

Error corrupt_row(std::string_view name) {
    return {ErrorCode::kChecksum, fmt::format("shard metadata: row '{}' is corrupt", name)};
}

}  // namespace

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
    std::string body;
    ByteWriter writer(body);
    writer.u64(row.hard.epoch.value);
    writer.u8(row.hard.fenced ? 1 : 0);
    writer.str(row.boot_id);
    if (const auto& divergence = row.hard.divergence) {
        writer.u64(divergence->applied.value);
        writer.u64(divergence->forced_promotions);
    }
    return seal_row(body);
}

Result<ReplicaRow> decode_replica_row(std::string_view bytes) {
    QD_ASSIGN(const auto body, unseal_row(bytes, kReplicaKey));
    ByteReader reader(body);
    ReplicaRow row;
    row.hard.epoch = Epoch(reader.u64());
    row.hard.fenced = reader.u8() != 0;
    row.boot_id = std::string(reader.str());
    if (!reader.at_end()) {
        const OpSeq applied(reader.u64());
        row.hard.divergence = replication::DivergenceMarker{applied, reader.u64()};
    }
    if (!reader.ok() || !reader.at_end()) return corrupt_row(kReplicaKey);
    return row;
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
    std::string body;
    ByteWriter writer(body);
    writer.varint(epochs.size());
    for (const auto& start : epochs) {
        writer.u64(start.epoch.value);
        writer.u64(start.first.value);
    }
    return seal_row(body);
}

Result<std::vector<EpochStart>> decode_epochs(std::string_view bytes) {
    QD_ASSIGN(const auto body, unseal_row(bytes, kEpochsKey));
    ByteReader reader(body);
    const auto count = reader.varint();
    std::vector<EpochStart> epochs;
    for (std::uint64_t i = 0; i < count && reader.ok(); ++i) {
        EpochStart start;
        start.epoch = Epoch(reader.u64());
        start.first = OpSeq(reader.u64());
        epochs.push_back(start);
    }
    if (!reader.ok() || !reader.at_end()) return corrupt_row(kEpochsKey);
    return epochs;
}

std::string encode_summary(const LogSummary& summary) {
    std::string body;
    ByteWriter writer(body);
    writer.u64(summary.identity);
    writer.u64(summary.through.value);
    writer.varint(summary.sizes.size());
    for (const auto& sample : summary.sizes) {
        writer.u64(sample.seq.value);
        writer.u64(sample.bytes_until);
    }
    if (summary.latest != WriteTime()) writer.u64(summary.latest.value);
    return seal_row(body);
}

Result<LogSummary> decode_summary(std::string_view bytes) {
    QD_ASSIGN(const auto body, unseal_row(bytes, kSummaryKey));
    ByteReader reader(body);
    LogSummary summary;
    summary.identity = reader.u64();
    summary.through = OpSeq(reader.u64());
    const auto count = reader.varint();
    for (std::uint64_t i = 0; i < count && reader.ok(); ++i) {
        const OpSeq seq(reader.u64());
        summary.sizes.push_back({seq, reader.u64()});
    }
    // This field is present only if the shard's operations have write times.
    if (reader.ok() && !reader.at_end()) summary.latest = WriteTime(reader.u64());
    if (!reader.ok() || !reader.at_end()) return corrupt_row(kSummaryKey);
    return summary;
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
