// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/backup_wire.hpp"

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kWireVersion = 1;

Error malformed_backup_message() {
    return {ErrorCode::kFormat, "malformed backup message from another peer"};
}

void write_shard(ByteWriter& out, const ShardAddress& shard) {
    out.u64(shard.uid);
    out.u64(shard.incarnation);
    out.u32(shard.shard.value);
}

ShardAddress read_shard(ByteReader& in) {
    ShardAddress shard;
    shard.uid = in.u64();
    shard.incarnation = in.u64();
    shard.shard = ShardId(in.u32());
    return shard;
}

}  // namespace

std::string encode(const BackupRequest& request) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kWireVersion);
    out.u8(static_cast<std::uint8_t>(request.step));
    out.u64(request.run);
    out.u32(request.pause_ms);
    out.varint(request.shards.size());
    for (const auto& shard : request.shards)
        write_shard(out, shard);
    out.varint(request.restored.size());
    for (const auto& entry : request.restored) {
        out.str(entry.collection);
        out.u32(entry.shard.value);
        out.str(entry.digest);
    }
    return bytes;
}

Result<BackupRequest> decode_backup_request(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kWireVersion) return malformed_backup_message();
    BackupRequest request;
    request.step = static_cast<BackupStep>(in.u8());
    request.run = in.u64();
    request.pause_ms = in.u32();
    const auto shards = in.varint();
    for (std::uint64_t i = 0; i < shards && in.ok(); ++i)
        request.shards.push_back(read_shard(in));
    const auto restored = in.varint();
    for (std::uint64_t i = 0; i < restored && in.ok(); ++i) {
        ShardToRestore entry;
        entry.collection = std::string(in.str());
        entry.shard = ShardId(in.u32());
        entry.digest = std::string(in.str());
        request.restored.push_back(std::move(entry));
    }
    if (!in.ok() || !in.at_end()) return malformed_backup_message();
    return request;
}

std::string encode(const BackupResponse& response) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kWireVersion);
    out.u8(response.affirmative ? 1 : 0);
    out.u64(response.index);
    out.u64(response.done);
    out.u64(response.total);
    out.u64(response.uploaded_bytes);
    out.varint(response.shards.size());
    for (const auto& entry : response.shards) {
        write_shard(out, entry.shard);
        out.u64(entry.epoch.value);
        out.u64(entry.bytes);
        out.str(entry.digest);
    }
    return bytes;
}

Result<BackupResponse> decode_backup_response(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kWireVersion) return malformed_backup_message();
    BackupResponse response;
    response.affirmative = in.u8() != 0;
    response.index = in.u64();
    response.done = in.u64();
    response.total = in.u64();
    response.uploaded_bytes = in.u64();
    const auto shards = in.varint();
    for (std::uint64_t i = 0; i < shards && in.ok(); ++i) {
        BackedUpShard entry;
        entry.shard = read_shard(in);
        entry.epoch = Epoch(in.u64());
        entry.bytes = in.u64();
        entry.digest = std::string(in.str());
        response.shards.push_back(std::move(entry));
    }
    if (!in.ok() || !in.at_end()) return malformed_backup_message();
    return response;
}

}  // namespace qdrantd::cluster
