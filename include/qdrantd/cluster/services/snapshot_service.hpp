// SPDX-License-Identifier: Apache-2.0
// The facade for snapshots: of a collection's shards on this peer, of one shard, of everything
// (spec operations.md §3, cluster.md §7). How to use: one method per public operation; work runs on
// a lane of its own, one after another. Thread safety: all methods. Ownership: an uploaded file
// belongs to the service from recover_upload() on. Replies come exactly once, on any thread, and
// must not block. Errors: classes and texts of the spec; after a failed recovery everything is as
// it was before.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

/// Of what the snapshots are: of everything, of a collection, of one of its shards.
struct SnapshotScope {
    std::string collection;  // empty: everything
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

/// A snapshot as a file that may be read.
struct StoredSnapshot {
    std::string path;
    std::string name;
    std::uint64_t size = 0;
    std::int64_t modified_sec = 0;  // since 1970
    std::string tag;                // changes whenever the file does
    /// Removes the file when the last one lets go of it; null: it stays.
    std::shared_ptr<const void> temp_file_guard;
};

enum class SnapshotPriority : std::uint8_t { kNoSync, kSnapshot, kReplica };

struct SnapshotRecoveryOptions {
    SnapshotPriority priority = SnapshotPriority::kSnapshot;
    std::optional<std::string> checksum;  // 64 hex digits
    std::string api_key;                  // for the host of a URL
    /// Receives, before the reply, a warning if the snapshot lacks shards. May be null.
    std::shared_ptr<std::vector<std::string>> warnings = nullptr;
};

struct UploadedSnapshot {
    std::string path;  // made by new_upload_path()
    std::string name;  // as the client called it; only its last component counts
};

/// What became of snapshots since the start.
struct SnapshotCounts {
    std::uint64_t creating = 0, recovering = 0;  // now
    std::uint64_t created = 0;
};

/// What came of a recovery from differences.
enum class PartialRecoveryOutcome : std::uint8_t { kDone, kUpToDate, kAlreadyRunning };

class SnapshotService {
  public:
    virtual ~SnapshotService() = default;

    virtual void create(SnapshotScope subject, Reply<SnapshotDescription> reply) = 0;
    virtual void list(SnapshotScope subject, Reply<std::vector<SnapshotDescription>> reply) = 0;
    virtual void remove(SnapshotScope subject, std::string name, Reply<bool> reply) = 0;
    virtual void find(SnapshotScope subject, std::string name, Reply<StoredSnapshot> reply) = 0;
    /// A new one of a shard here, which is listed nowhere and goes once it was read.
    virtual void create_temporary(SnapshotScope subject, Reply<StoredSnapshot> reply) = 0;
    /// `location`: a URL, or, for a shard, the name of one of its stored snapshots.
    virtual void recover(SnapshotScope subject, std::string location, SnapshotRecoveryOptions how,
                         Reply<bool> reply) = 0;
    virtual void recover_upload(SnapshotScope subject, UploadedSnapshot file,
                                SnapshotRecoveryOptions how, Reply<bool> reply) = 0;
    /// What a shard here has, as JSON, for create_partial() where another copy is.
    virtual void manifest(SnapshotScope subject, Reply<std::string> reply) = 0;
    /// As create_temporary(), without what the copy with that manifest has; nothing where its points
    /// are the same.
    virtual void create_partial(SnapshotScope subject, std::string manifest,
                                 Reply<std::optional<StoredSnapshot>> reply) = 0;
    /// A difference from what the shard here had when its manifest was made. One recovery of a
    /// shard from differences at a time.
    virtual void recover_partial(SnapshotScope subject, UploadedSnapshot file,
                                    SnapshotRecoveryOptions how, Reply<PartialRecoveryOutcome> reply) = 0;
    /// Fetches the difference from the shard of the same name at another server, by its REST URL.
    virtual void recover_partial_from(SnapshotScope subject, std::string url, std::string api_key,
                              Reply<PartialRecoveryOutcome> reply) = 0;
    /// By collection, of those that are there and had any.
    virtual std::map<std::string, SnapshotCounts> counts() = 0;
    /// A name for a file that an upload is written to; nothing is made but its folder.
    virtual Result<std::string> new_upload_path() = 0;
};

/// What is restored before the server takes requests.
struct StartupSnapshots {
    struct CollectionSnapshot {
        std::string path, collection;
    };
    std::vector<CollectionSnapshot> collections;
    std::string storage;  // path of a full snapshot; wins over `collections`
    bool force = false;   // replaces what is there
    [[nodiscard]] bool empty() const { return collections.empty() && storage.empty(); }
};

}  // namespace qdrantd::cluster
