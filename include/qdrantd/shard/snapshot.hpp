// SPDX-License-Identifier: Apache-2.0
// Shard snapshots as directories of files. Shard::snapshot() creates one, archives and snapshot
// transfers carry it, and these functions turn it back into a shard.
// Usage: prepare_snapshot() verifies every file, adapts the directory to its target and opens it on
// trial, without touching the live shard. While that shard is closed, install_snapshots() swaps the
// directory in. Call undo_installs() at start-up.
// Thread safety: at most one call at a time per directory.
// Ownership: the caller owns the directory until it is installed. The replaced shard is removed.
// Errors: kBadInput if the snapshot is corrupt, truncated or foreign, or has incompatible vectors;
// kIo; kInsufficientStorage; kUnsupported if the file system cannot exchange directories.
// Invariants: after any failure or crash, either all targets hold the old shards or all the new.
// Format: docs/formats/snapshot.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/shard/shard_registry.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::shard {

struct SnapshotFile {
    std::string name;  // relative to the snapshot's directory
    std::uint64_t bytes = 0;
    std::uint64_t checksum = 0;  // XXH3-64 of 1 MiB blocks, each seeded with the previous one
    bool operator==(const SnapshotFile&) const = default;
};

/// The contents of a snapshot, stored in it as kSnapshotListFile.
struct SnapshotFileList {
    Epoch epoch;
    OpSeq applied;  // the last operation that the snapshot contains
    std::vector<SnapshotFile> files;

    [[nodiscard]] std::uint64_t bytes() const;
    [[nodiscard]] std::string encode() const;
    static Result<SnapshotFileList> decode(std::string_view bytes);
    bool operator==(const SnapshotFileList&) const = default;
};

inline constexpr std::string_view kSnapshotListFile = "snapshot-list";
inline constexpr std::size_t kSnapshotFilesMax = 100'000;

/// The shard that a snapshot is to become.
struct SnapshotTarget {
    std::string directory;  // of the shard
    ShardId id;
    std::shared_ptr<ShardRegistry> registry;
    model::CollectionConfig config;
    std::map<model::JsonPath, model::FieldSchema> schema;
    storage::SharedResources* shared = nullptr;
    /// If true, the shard starts a new history in `epoch` and discards the snapshot's log. If
    /// false, the log and epochs are preserved, for a replica that continues with the others.
    bool new_incarnation = true;
    /// REQUIRES: no replica has ever logged this epoch, or its entries could be mistaken for a part
    /// of the new history.
    Epoch epoch{1};
    /// For a new incarnation, the generations in the configuration that was recorded with the
    /// snapshot, whose vectors the caller has compared with those of `config`. The files may then
    /// predate or postdate that configuration. If unset, they must have exactly the target's
    /// vectors.
    std::optional<model::VectorGenerations> source_generations;
};

Result<SnapshotFileList> read_snapshot_list(const std::string& directory);
/// Lists the files that Shard::link_snapshot() created. All checksums are 0.
Result<SnapshotFileList> list_snapshot(const std::string& directory,
                                       storage::SharedResources& shared);
/// `check_cancelled` is called between blocks, and its error aborts the work.
Status verify_snapshot(const std::string& directory, const SnapshotFileList& list,
                       const std::function<Status()>& check_cancelled = {});
/// REQUIRES: `staged` is on the target's file system. The caller removes it after an error.
Status prepare_snapshot(const std::string& staged, const SnapshotTarget& target,
                        const std::function<Status()>& check_cancelled = {});
/// A staged directory for which prepare_snapshot() has succeeded.
struct PreparedSnapshot {
    std::string staged;
    SnapshotTarget target;
};
/// Installs all snapshots or none. `confirm` is called once all are in place, and its error rolls
/// them back. After an error the old shards may be reopened, unless the rollback failed too; the
/// ShardRegistry then keeps them closed until the next start.
/// REQUIRES: the targets have the same parent directory, and none of them is open.
Status install_snapshots(const std::vector<PreparedSnapshot>& snapshots,
                         const std::function<Status()>& confirm = {});
Status install_snapshot(const std::string& staged, const SnapshotTarget& target);
/// Rolls back installations that a crash interrupted. REQUIRES: no shard is open yet.
Status undo_installs(const std::string& collection_directory);

}  // namespace qdrantd::shard
