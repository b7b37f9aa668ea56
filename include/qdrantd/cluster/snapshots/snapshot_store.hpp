// SPDX-License-Identifier: Apache-2.0
// Where stored snapshots are and how they are called (spec operations.md §3.1):
// <root>/<collection>/…, <root>/<collection>/shards/<shard>/…, <root>/… for full ones, each with
// its SHA-256 beside it. Thread safety: all methods; they block on the disk. Errors: kNotFound for
// names that are none of a stored snapshot, kBadInput for collections that can have no folder, kIo.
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
    [[nodiscard]] Result<std::string> directory_of(const SnapshotScope& subject) const;
    /// A name nobody has, of the time `now_sec` since 1970 or a little later.
    [[nodiscard]] Result<std::string> new_name(const SnapshotScope& subject, PeerId self,
                                               std::int64_t now_sec) const;
    [[nodiscard]] Result<std::vector<SnapshotDescription>> list(
        const SnapshotScope& subject) const;
    [[nodiscard]] Result<StoredSnapshot> find(const SnapshotScope& subject,
                                              const std::string& name) const;
    Status remove(const SnapshotScope& subject, const std::string& name) const;
    /// Lets what was written at `temporary` take its name, durably, with its checksum.
    [[nodiscard]] Result<SnapshotDescription> add(const SnapshotScope& subject,
                                                  const std::string& name,
                                                  const std::string& temporary,
                                                  const storage::ArchiveSummary& summary) const;
    /// The file of a `file://` URL. kForbidden outside of the root, kBadInput where there is none.
    [[nodiscard]] Result<std::string> path_of_file_url(const std::string& url) const;

  private:
    const std::string root_;
};

/// The last part of what a client called a file, where a snapshot can be kept under it.
std::optional<std::string> snapshot_file_name(const std::string& name);
/// Whether it stays in its folder.
bool is_file_name(const std::string& name);

/// `2026-01-02T03:04:05`, UTC.
std::string format_utc_time(std::int64_t seconds);

}  // namespace qdrantd::cluster
