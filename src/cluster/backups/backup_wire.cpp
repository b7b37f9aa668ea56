// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/backup_wire.hpp"

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kWireVersion = 1;

Error unreadable_call() { return {ErrorCode::kFormat, "a call for a backup does not read"}; }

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

std::string encode(const BackupRequest& call) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kWireVersion);
    out.u8(static_cast<std::uint8_t>(call.step));
    out.u64(call.run);
    out.u32(call.pause_ms);
    out.varint(call.shards.size());
    for (const auto& shard : call.shards)
        write_shard(out, shard);
    out.varint(call.restored.size());
    for (const auto& one : call.restored) {
        out.str(one.collection);
        out.u32(one.shard.value);
        out.str(one.digest);
    }
    return bytes;
}

Result<BackupRequest> decode_backup_request(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kWireVersion) return unreadable_call();
    BackupRequest call;
    call.step = static_cast<BackupStep>(in.u8());
    call.run = in.u64();
    call.pause_ms = in.u32();
    const auto shards = in.varint();
    for (std::uint64_t i = 0; i < shards && in.ok(); ++i)
        call.shards.push_back(read_shard(in));
    const auto restored = in.varint();
    for (std::uint64_t i = 0; i < restored && in.ok(); ++i) {
        ShardToRestore one;
        one.collection = std::string(in.str());
        one.shard = ShardId(in.u32());
        one.digest = std::string(in.str());
        call.restored.push_back(std::move(one));
    }
    if (!in.ok() || !in.at_end()) return unreadable_call();
    return call;
}

std::string encode(const BackupResponse& answer) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kWireVersion);
    out.u8(answer.affirmative ? 1 : 0);
    out.u64(answer.index);
    out.u64(answer.done);
    out.u64(answer.total);
    out.u64(answer.uploaded_bytes);
    out.varint(answer.shards.size());
    for (const auto& one : answer.shards) {
        write_shard(out, one.shard);
        out.u64(one.epoch.value);
        out.u64(one.bytes);
        out.str(one.digest);
    }
    return bytes;
}

Result<BackupResponse> decode_backup_response(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kWireVersion) return unreadable_call();
    BackupResponse answer;
    answer.affirmative = in.u8() != 0;
    answer.index = in.u64();
    answer.done = in.u64();
    answer.total = in.u64();
    answer.uploaded_bytes = in.u64();
    const auto shards = in.varint();
    for (std::uint64_t i = 0; i < shards && in.ok(); ++i) {
        BackedUpShard one;
        one.shard = read_shard(in);
        one.epoch = Epoch(in.u64());
        one.bytes = in.u64();
        one.digest = std::string(in.str());
        answer.shards.push_back(std::move(one));
    }
    if (!in.ok() || !in.at_end()) return unreadable_call();
    return answer;
}

}  // namespace qdrantd::cluster
