// SPDX-License-Identifier: Apache-2.0
// The service for snapshots of a collection's local shards, of one shard, or of the whole storage,
// with one method per API operation. Jobs run one at a time on a dedicated strand.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Ownership: recover_upload() takes ownership of the uploaded file.
// Errors: the same classes and texts as Qdrant's. A failed recovery changes nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/ids.hpp>

namespace qdrantd::cluster {

/// What a snapshot covers: the whole storage, a collection, or one of its shards.
struct SnapshotScope {
    std::string collection;  // empty: the whole storage
    std::optional<ShardId> shard;
};

struct SnapshotDescription {
    std::string name;
    std::optional<std::string> creation_time;  // 2026-01-02T03:04:05, UTC
    std::uint64_t size = 0;
    std::optional<std::string> checksum;  // SHA-256, lower-case hex
    /// Set only by create(): the shards that the snapshot lacks, because other peers hold them.
    std::vector<std::string> warnings = {};
};

/// A snapshot file that is ready to be read.
struct StoredSnapshot {
    std::string path;  // empty if `read` is set
    std::string name;
    std::uint64_t size = 0;
    std::int64_t modified_sec = 0;  // since the Unix epoch
    std::string tag = {};           // changes whenever the file does
    /// Removes the file when the last reference is released. If null, the file is permanent.
    std::shared_ptr<const void> temp_file_guard = nullptr;
    /// For a snapshot in a bucket: fills `part` from `offset`. It blocks, and is not thread-safe.
    std::function<Status(std::uint64_t offset, std::string& part)> read = nullptr;
};

enum class SnapshotPriority : std::uint8_t { kNoSync, kSnapshot, kReplica };

struct SnapshotRecoveryOptions {
    SnapshotPriority priority = SnapshotPriority::kSnapshot;
    std::optional<std::string> checksum;  // 64 hex digits
    std::string api_key;                  // sent to the host of a URL
    /// Receives, before the reply, a warning if the snapshot lacks shards. May be null.
    std::shared_ptr<std::vector<std::string>> warnings = nullptr;
};

struct UploadedSnapshot {
    std::string path;  // returned by new_upload_path()
    std::string name;  // the client's file name; only its last component is used
};

/// Snapshot activity since the process started.
struct SnapshotCounts {
    std::uint64_t creating = 0, recovering = 0;  // in progress
    std::uint64_t created = 0;
};

/// The outcome of a recovery from a partial snapshot.
enum class PartialRecoveryOutcome : std::uint8_t { kDone, kUpToDate, kAlreadyRunning };

class SnapshotService {
  public:
    virtual ~SnapshotService() = default;

    virtual void create(SnapshotScope scope, Reply<SnapshotDescription> reply) = 0;
    virtual void list(SnapshotScope scope, Reply<std::vector<SnapshotDescription>> reply) = 0;
    virtual void remove(SnapshotScope scope, std::string name, Reply<bool> reply) = 0;
    virtual void find(SnapshotScope scope, std::string name, Reply<StoredSnapshot> reply) = 0;
    /// Creates an unlisted snapshot of a local shard, which is removed after it has been read.
    virtual void create_temporary(SnapshotScope scope, Reply<StoredSnapshot> reply) = 0;
    /// `location` is a URL or, for a shard, the name of one of its stored snapshots.
    virtual void recover(SnapshotScope scope, std::string location, SnapshotRecoveryOptions options,
                         Reply<bool> reply) = 0;
    virtual void recover_upload(SnapshotScope scope, UploadedSnapshot file,
                                SnapshotRecoveryOptions options, Reply<bool> reply) = 0;
    /// Replies with the JSON manifest of a local shard, which is the input of create_partial() on
    /// another replica.
    virtual void manifest(SnapshotScope scope, Reply<std::string> reply) = 0;
    /// Like create_temporary(), but omits what the replica with `manifest` already has. Replies
    /// nullopt if that replica has the same points.
    virtual void create_partial(SnapshotScope scope, std::string manifest,
                                Reply<std::optional<StoredSnapshot>> reply) = 0;
    /// Applies a partial snapshot that was created against the local shard's manifest. Only one
    /// partial recovery per shard runs at a time.
    virtual void recover_partial(SnapshotScope scope, UploadedSnapshot file,
                                 SnapshotRecoveryOptions options,
                                 Reply<PartialRecoveryOutcome> reply) = 0;
    /// Fetches and applies a partial snapshot of the same shard from the server at the REST URL
    /// `url`.
    virtual void recover_partial_from(SnapshotScope scope, std::string url, std::string api_key,
                                      Reply<PartialRecoveryOutcome> reply) = 0;
    /// Returns the counts of each existing collection that has had snapshot activity.
    virtual std::map<std::string, SnapshotCounts> counts() = 0;
    /// Returns a path for the file of an upload. Only its directory is created.
    virtual Result<std::string> new_upload_path() = 0;
};

/// The snapshots to restore before the server accepts requests.
struct StartupSnapshots {
    struct CollectionSnapshot {
        std::string path, collection;
    };
    std::vector<CollectionSnapshot> collections;
    std::string storage;  // the path of a storage snapshot; overrides `collections`
    bool force = false;   // replaces existing collections
    [[nodiscard]] bool empty() const { return collections.empty() && storage.empty(); }
};

}  // namespace qdrantd::cluster
