// SPDX-License-Identifier: Apache-2.0
// The coordinator's requests and the participants' responses, encoded as the bodies of kBackup
// calls (docs/formats/backup.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

/// The values are part of the wire format and must not change.
enum class BackupStep : std::uint8_t {
    kPrepare = 1,             // checkpoint and link before the pause
    kPause = 2,               // pause new writes
    kLink = 3,                // link the files of these shards
    kResume = 4,              // resume writes
    kStore = 5,               // start uploading the linked files
    kRestore = 6,             // start restoring these shards
    kProgress = 7,            // report the progress of the upload or restore
    kEnd = 8,                 // end the session and remove its files
    kIsCoordinator = 9,       // whether this process coordinates the run
    kLinkWithoutQuorum = 10,  // replaces kLink if no read barrier is possible
};

struct ShardToRestore {
    std::string collection;
    ShardId shard;
    std::string digest;  // the digest of its StoredShard
    bool operator==(const ShardToRestore&) const = default;
};

struct BackupRequest {
    BackupStep step = BackupStep::kPrepare;
    std::uint64_t run = 0;
    std::uint32_t pause_ms = 0;  // the maximum duration of the pause
    std::vector<ShardAddress> shards = {};
    std::vector<ShardToRestore> restored = {};
    bool operator==(const BackupRequest&) const = default;
};

struct BackedUpShard {
    ShardAddress shard;
    Epoch epoch;  // the epoch of its last operation
    std::uint64_t bytes = 0;
    std::string digest;
    bool operator==(const BackedUpShard&) const = default;
};

struct BackupResponse {
    /// For kResume, writes were still paused; for kIsCoordinator, the peer coordinates the run; for
    /// kProgress, the work has finished.
    bool affirmative = false;
    /// The peer's metadata index after a pause or a link step. Older peers send 0 for a link step.
    std::uint64_t index = 0;
    std::uint64_t done = 0, total = 0, uploaded_bytes = 0;  // bytes
    /// For kPrepare, the peer's unusable replicas. For kProgress, the shards that it has uploaded.
    std::vector<BackedUpShard> shards;
    bool operator==(const BackupResponse&) const = default;
};

void serialize(WireCodec& codec, BackupRequest& request);
void serialize(WireCodec& codec, BackupResponse& response);

inline constexpr PeerMethod<BackupRequest, BackupResponse> kBackupMethod{CallKind::kBackup};

}  // namespace qdrantd::cluster
