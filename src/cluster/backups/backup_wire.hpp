// SPDX-License-Identifier: Apache-2.0
// What the peer that leads a backup asks the others, as the bytes of a call of kind kBackup
// (docs/formats/backup.md). Thread safety: values; pure functions. Errors: kFormat.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

/// In the order in which they are asked for. Written to the wire: do not renumber.
enum class BackupStep : std::uint8_t {
    kPrepare = 1,               // write out what can be before the cut
    kPause = 2,               // hold new writes
    kLink = 3,                // link the files of these shards
    kResume = 4,                // let writes go on
    kStore = 5,               // begin to store what was linked
    kRestore = 6,             // begin to restore these shards
    kProgress = 7,            // of the work that was begun
    kEnd = 8,                 // forget the run, and what is left of it
    kIsCoordinator = 9,               // whether this process leads the run
    kLinkWithoutQuorum = 10,  // in the place of kLink, where no read barrier is possible
};

struct ShardToRestore {
    std::string collection;
    ShardId shard;
    std::string digest;  // of its StoredShard
    bool operator==(const ShardToRestore&) const = default;
};

struct BackupRequest {
    BackupStep step = BackupStep::kPrepare;
    std::uint64_t run = 0;
    std::uint32_t pause_ms = 0;  // at most
    std::vector<ShardAddress> shards;
    std::vector<ShardToRestore> restored;
    bool operator==(const BackupRequest&) const = default;
};

struct BackedUpShard {
    ShardAddress shard;
    Epoch epoch;  // of the last operation in it
    std::uint64_t bytes = 0;
    std::string digest;
    bool operator==(const BackedUpShard&) const = default;
};

struct BackupResponse {
    bool affirmative = false;         // kResume: writes were held until now; kIsCoordinator; kProgress: it has ended
    std::uint64_t index = 0;  // kPause: of the metadata
    std::uint64_t done = 0, total = 0, uploaded_bytes = 0;  // bytes
    /// kPrepare: the replicas of this peer that are unusable. kProgress: what it has stored.
    std::vector<BackedUpShard> shards;
    bool operator==(const BackupResponse&) const = default;
};

std::string encode(const BackupRequest& call);
Result<BackupRequest> decode_backup_request(std::string_view bytes);
std::string encode(const BackupResponse& answer);
Result<BackupResponse> decode_backup_response(std::string_view bytes);

}  // namespace qdrantd::cluster
