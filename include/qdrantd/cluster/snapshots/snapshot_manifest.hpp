// SPDX-License-Identifier: Apache-2.0
// The manifest of a replica, which lets another server send only the missing files. It identifies
// the snapshot files by content and includes a digest of the points.
// How to use: encode() gives the JSON of the public API; lacks() selects the files to send.
// Errors: kFormat for malformed input. Unrecognized entries only cause more files to be sent.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/shard/state_digest.hpp>

namespace qdrantd::cluster {

/// Identifies a file by its size and checksum, regardless of its name.
std::string content_key_of(const shard::SnapshotFile& file);

class SnapshotManifest {
  public:
    SnapshotManifest() = default;
    /// `state` is empty if concurrent writes prevented a digest. `origin` identifies the replica.
    SnapshotManifest(const shard::SnapshotFileList& list,
                     const std::optional<shard::StateDigest>& state, std::string origin);

    [[nodiscard]] std::string encode() const;
    static Result<SnapshotManifest> decode(std::string_view json);

    [[nodiscard]] bool lacks(const shard::SnapshotFile& file) const {
        return !contents_.contains(content_key_of(file));
    }
    /// Whether the points are the same, regardless of how they are stored.
    [[nodiscard]] bool has_state(const std::optional<shard::StateDigest>& state) const;
    [[nodiscard]] const std::string& origin() const { return origin_; }

  private:
    /// Directory, then file name, to content key.
    std::map<std::string, std::map<std::string, std::string>> directories_;
    std::set<std::string> contents_;
    std::uint64_t applied_ = 0;
    std::string state_, origin_;  // empty if unknown
};

}  // namespace qdrantd::cluster
