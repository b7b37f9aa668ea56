// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/backup_wire.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kWireVersion = 1;

void backup_shard_fields(WireCodec& codec, ShardAddress& shard) {
    codec.u64(shard.uid, shard.incarnation);
    codec.u32(shard.shard);
}

}  // namespace

void serialize(WireCodec& codec, BackupRequest& request) {
    codec.constant(kWireVersion);
    codec.u8(request.step);
    codec.u64(request.run);
    codec.u32(request.pause_ms);
    codec.list(request.shards,
               [&codec](ShardAddress& shard) { backup_shard_fields(codec, shard); });
    codec.list(request.restored, [&codec](ShardToRestore& entry) {
        codec.str(entry.collection);
        codec.u32(entry.shard);
        codec.str(entry.digest);
    });
    codec.require_end();
}

void serialize(WireCodec& codec, BackupResponse& response) {
    codec.constant(kWireVersion);
    codec.u8(response.affirmative);
    codec.u64(response.index, response.done, response.total, response.uploaded_bytes);
    codec.list(response.shards, [&codec](BackedUpShard& entry) {
        backup_shard_fields(codec, entry.shard);
        codec.u64(entry.epoch, entry.bytes);
        codec.str(entry.digest);
    });
    codec.require_end();
}

}  // namespace qdrantd::cluster
