// SPDX-License-Identifier: Apache-2.0
// The stored snapshots, in a directory or in an S3 bucket. Both have the same layout:
// <collection>/ for collections, <collection>/shards/<shard>/ for shards, and the root for full
// snapshots. Each created snapshot has a file with its SHA-256 beside it.
// Thread safety: all methods; they block on the disk or the network.
// Errors: kNotFound for an unknown snapshot; kBadInput for a collection name that cannot be a
// directory name; kIo; kInternal for a failure of the bucket.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/snapshots/snapshot_packer.hpp"

namespace qdrantd::cluster {

inline const std::string kSnapshotChecksumSuffix = ".checksum";

class SnapshotStore {
  public:
    virtual ~SnapshotStore() = default;

    virtual Result<std::vector<SnapshotDescription>> list(const SnapshotScope& scope) = 0;
    /// The result borrows the store.
    virtual Result<StoredSnapshot> find(const SnapshotScope& scope, const std::string& name) = 0;
    virtual Status remove(const SnapshotScope& scope, const std::string& name) = 0;
    /// Returns the path of a local file with the snapshot. If the snapshot has to be downloaded
    /// for that, the file is `download`.
    virtual Result<std::string> local_file(const SnapshotScope& scope, const std::string& name,
                                           const TempPath& download, const SnapshotJob& job) = 0;
    /// Keeps an uploaded file as a local snapshot, as Qdrant does, unless its name is taken.
    virtual Status keep_upload(const SnapshotScope& scope, const UploadedSnapshot& file,
                               const SnapshotJob& job) = 0;
    /// Durably stores the archive under an unused name with the Unix time `time_sec`, or a slightly
    /// later one.
    Result<SnapshotDescription> add(const SnapshotScope& scope, std::int64_t time_sec,
                                    const PackedArchive& archive, const SnapshotJob& job);

  private:
    /// Stores the archive and its checksum. Returns false if the name is taken.
    virtual Result<bool> try_add(const SnapshotScope& scope, const std::string& name,
                                 const PackedArchive& archive, const SnapshotJob& job) = 0;
};

/// Both borrow the workspace.
std::unique_ptr<SnapshotStore> make_directory_snapshot_store(const SnapshotWorkspace& workspace);
std::unique_ptr<SnapshotStore> make_s3_snapshot_store(const S3Target& target,
                                                      const SnapshotWorkspace& workspace);

/// The directory of a scope, relative to the root. It is empty or ends with a slash.
Result<std::string> snapshot_directory_of(const SnapshotScope& scope);
Result<std::string> snapshot_name_at(const SnapshotScope& scope, PeerId self,
                                     std::int64_t time_sec);
/// Whether `name` is a single path component, which cannot escape its directory.
bool is_file_name(const std::string& name);
/// Whether listings show a file of that name.
bool is_listed_snapshot_name(const std::string& name);
/// Returns the base name of a client's file name, if it is valid for a stored snapshot.
std::optional<std::string> snapshot_file_name(const std::string& name);
/// A larger file cannot be a checksum.
inline constexpr std::uint64_t kSnapshotChecksumBytesMax = 256;
/// `checksum` is the content of the checksum file. It is ignored if it is malformed.
SnapshotDescription describe_snapshot(const StoredSnapshot& snapshot, Result<std::string> checksum);
Error snapshot_not_found(const std::string& name);
/// Resolves a `file://` URL. Fails with kForbidden outside `root`, and with kBadInput if the file
/// does not exist.
Result<std::string> path_of_file_url(const std::string& url, const std::string& root);

}  // namespace qdrantd::cluster
