// SPDX-License-Identifier: Apache-2.0
// A shard as files in a folder: what Shard::snapshot() leaves, what archives and other peers carry,
// and the way back to a shard. How to use: read_snapshot_list() says what is in the folder;
// prepare_snapshot() verifies every file and turns the folder into a shard of its new home, trial
// opening included, without touching the one in use; install_snapshot() lets it take the place,
// while the shard is closed; several of one collection do so together; undo_installs() on start.
// Thread safety: free functions; one at a time for a folder. Ownership: the folder belongs to the
// caller until it is installed; the shard that was replaced is removed then. Errors: kBadInput for
// a damaged, truncated or foreign snapshot and for one of another collection's vectors; kIo,
// kInsufficientStorage; kUnsupported where the file system cannot exchange folders. Invariants:
// whatever fails or crashes, all places hold the old shards or all the new ones.
// Format: docs/formats/snapshot.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/shard/shard_registry.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::shard {

struct SnapshotFile {
    std::string name;  // relative to the folder
    std::uint64_t bytes = 0;
    std::uint64_t checksum = 0;  // XXH3-64 of blocks of 1 MiB, each seeded with the one before
    bool operator==(const SnapshotFile&) const = default;
};

/// What is in a snapshot; kept in it as the file kSnapshotListFile.
struct SnapshotFileList {
    Epoch epoch;
    OpSeq applied;  // the snapshot is the shard right after this operation
    std::vector<SnapshotFile> files;

    [[nodiscard]] std::uint64_t bytes() const;
    [[nodiscard]] std::string encode() const;
    static Result<SnapshotFileList> decode(std::string_view bytes);
    bool operator==(const SnapshotFileList&) const = default;
};

inline constexpr std::string_view kSnapshotListFile = "snapshot-list";
inline constexpr std::size_t kSnapshotFilesMax = 100'000;

/// Where a snapshot is to live.
struct SnapshotTarget {
    std::string directory;  // of the shard
    ShardId id;
    std::shared_ptr<ShardRegistry> made;
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    storage::SharedResources* shared = nullptr;
    /// The position it goes on from is of `epoch`, whatever it was where the snapshot was made, and
    /// nothing of the log is kept: for a shard that starts a new life. Otherwise all stays as it
    /// was, for a copy that goes on with the others.
    bool new_incarnation = true;
    /// Of the new life. One that no copy of the shard ever logged: else what they hold might be
    /// taken for a part of it.
    Epoch epoch{1};
};

Result<SnapshotFileList> read_snapshot_list(const std::string& directory);
/// What Shard::link_snapshot() left in the folder, without checksums: each is 0.
Result<SnapshotFileList> list_snapshot(const std::string& directory, storage::SharedResources& shared);
/// `check_cancelled` is asked between blocks; its error ends the work.
Status verify_snapshot(const std::string& directory, const SnapshotFileList& list,
                       const std::function<Status()>& check_cancelled = {});
/// `staged` is on the file system of the home. After an error it is to be removed.
Status prepare_snapshot(const std::string& staged, const SnapshotTarget& home,
                        const std::function<Status()>& check_cancelled = {});
/// One that is ready for its home.
struct PreparedSnapshot {
    std::string staged;
    SnapshotTarget home;
};
/// All of them or none. `agree` is asked while all are in place and could still be taken back; its
/// error does that. REQUIRES: prepare_snapshot() succeeded; the homes are in one folder; no
/// shard is open there. After it returned an error the old shards may be opened again, except where
/// the disk refused to put them back: those stay closed until the next start (ShardRegistry).
Status install_snapshots(const std::vector<PreparedSnapshot>& all,
                         const std::function<Status()>& agree = {});
Status install_snapshot(const std::string& staged, const SnapshotTarget& home);
/// Puts back what a crash left between old and new. REQUIRES: no shard there was opened yet.
Status undo_installs(const std::string& collection_folder);

}  // namespace qdrantd::shard
