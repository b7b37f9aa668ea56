// SPDX-License-Identifier: Apache-2.0
// The names and locations of stored snapshots: <root>/<collection>/ for collections,
// <root>/<collection>/shards/<shard>/ for shards, and <root>/ for full snapshots. Each snapshot has
// a file with its SHA-256 beside it.
// Thread safety: all methods; they block on the disk.
// Errors: kNotFound for an unknown snapshot; kBadInput for a collection name that cannot be a
// directory name; kIo.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/storage/archive.hpp>

namespace qdrantd::cluster {

class SnapshotStore {
  public:
    static constexpr const char* kExtension = ".snapshot";

    explicit SnapshotStore(std::string root) : root_(std::move(root)) {}

    [[nodiscard]] const std::string& root() const { return root_; }
    [[nodiscard]] Result<std::string> directory_of(const SnapshotScope& scope) const;
    /// Returns an unused name with the Unix time `now_sec`, or a slightly later one.
    [[nodiscard]] Result<std::string> new_name(const SnapshotScope& scope, PeerId self,
                                               std::int64_t now_sec) const;
    [[nodiscard]] Result<std::vector<SnapshotDescription>> list(const SnapshotScope& scope) const;
    [[nodiscard]] Result<StoredSnapshot> find(const SnapshotScope& scope,
                                              const std::string& name) const;
    Status remove(const SnapshotScope& scope, const std::string& name) const;
    /// Durably renames `temporary` to `name` and stores its checksum.
    [[nodiscard]] Result<SnapshotDescription> add(const SnapshotScope& scope,
                                                  const std::string& name,
                                                  const std::string& temporary,
                                                  const storage::ArchiveSummary& summary) const;
    /// Resolves a `file://` URL. Fails with kForbidden outside the root, and with kBadInput if the
    /// file does not exist.
    [[nodiscard]] Result<std::string> path_of_file_url(const std::string& url) const;

  private:
    const std::string root_;
};

/// Returns the base name of a client's file name, if it is valid for a stored snapshot.
std::optional<std::string> snapshot_file_name(const std::string& name);
/// Whether `name` is a single path component, which cannot escape its directory.
bool is_file_name(const std::string& name);

/// `2026-01-02T03:04:05`, UTC.
std::string format_utc_time(std::int64_t seconds);

}  // namespace qdrantd::cluster
