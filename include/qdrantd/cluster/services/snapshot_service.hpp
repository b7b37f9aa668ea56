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

#include <qdrantd/common/ids.hpp>
#include <qdrantd/common/reply.hpp>

namespace qdrantd::cluster {

/// Of what the snapshots are: of everything, of a collection, of one of its shards.
struct SnapshotSubject {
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
    std::shared_ptr<const void> passing;
};

enum class SnapshotPriority : std::uint8_t { kNoSync, kSnapshot, kReplica };

struct SnapshotRecovery {
    SnapshotPriority priority = SnapshotPriority::kSnapshot;
    std::optional<std::string> checksum;  // 64 hex digits
    std::string api_key;                  // for the host of a URL
    /// Receives, before the reply, a warning if the snapshot lacks shards. May be null.
    std::shared_ptr<std::vector<std::string>> warnings = nullptr;
};

struct UploadedSnapshot {
    std::string path;  // made by new_upload()
    std::string name;  // as the client called it; only its last component counts
};

/// What became of snapshots since the start.
struct SnapshotCounts {
    std::uint64_t creating = 0, recovering = 0;  // now
    std::uint64_t created = 0;
};

/// What came of a recovery from differences.
enum class PartialRecovery : std::uint8_t { kDone, kNothingNew, kAlreadyRuns };

class SnapshotService {
  public:
    virtual ~SnapshotService() = default;

    virtual void create(SnapshotSubject subject, Reply<SnapshotDescription> reply) = 0;
    virtual void list(SnapshotSubject subject, Reply<std::vector<SnapshotDescription>> reply) = 0;
    virtual void remove(SnapshotSubject subject, std::string name, Reply<bool> reply) = 0;
    virtual void find(SnapshotSubject subject, std::string name, Reply<StoredSnapshot> reply) = 0;
    /// A new one of a shard here, which is listed nowhere and goes once it was read.
    virtual void make_passing(SnapshotSubject subject, Reply<StoredSnapshot> reply) = 0;
    /// `location`: a URL, or, for a shard, the name of one of its stored snapshots.
    virtual void recover(SnapshotSubject subject, std::string location, SnapshotRecovery how,
                         Reply<bool> reply) = 0;
    virtual void recover_upload(SnapshotSubject subject, UploadedSnapshot file,
                                SnapshotRecovery how, Reply<bool> reply) = 0;
    /// What a shard here has, as JSON, for make_difference() where another copy is.
    virtual void manifest(SnapshotSubject subject, Reply<std::string> reply) = 0;
    /// As make_passing(), without what the copy with that manifest has; nothing where its points
    /// are the same.
    virtual void make_difference(SnapshotSubject subject, std::string manifest,
                                 Reply<std::optional<StoredSnapshot>> reply) = 0;
    /// A difference from what the shard here had when its manifest was made. One recovery of a
    /// shard from differences at a time.
    virtual void recover_difference(SnapshotSubject subject, UploadedSnapshot file,
                                    SnapshotRecovery how, Reply<PartialRecovery> reply) = 0;
    /// Fetches the difference from the shard of the same name at another server, by its REST URL.
    virtual void recover_from(SnapshotSubject subject, std::string url, std::string api_key,
                              Reply<PartialRecovery> reply) = 0;
    /// By collection, of those that are there and had any.
    virtual std::map<std::string, SnapshotCounts> counts() = 0;
    /// A name for a file that an upload is written to; nothing is made but its folder.
    virtual Result<std::string> new_upload() = 0;
};

/// What is restored before the server takes requests.
struct StartSnapshots {
    struct One {
        std::string path, collection;
    };
    std::vector<One> collections;
    std::string storage;  // path of a full snapshot; wins over `collections`
    bool force = false;   // replaces what is there
    [[nodiscard]] bool empty() const { return collections.empty() && storage.empty(); }
};

}  // namespace qdrantd::cluster
