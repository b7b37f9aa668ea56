// SPDX-License-Identifier: Apache-2.0
// What one copy of a shard has, told to another one that sends only what is missing: the files of
// its snapshot by their content, and a sum over its points. How to use: encode() as the public API
// shows it; lacks() of the files of another snapshot. Thread safety: value. Errors: kFormat for
// what does not read; what nobody has is only sent in vain. Source: spec operations.md §3.7.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/shard/state_digest.hpp>

namespace qdrantd::cluster {

/// Equal where size and checksum are, whatever the names.
std::string content_key_of(const shard::SnapshotFile& file);

class SnapshotManifest {
  public:
    SnapshotManifest() = default;
    /// `state`: nothing where writes disturb the sum. `origin`: names the copy.
    SnapshotManifest(const shard::SnapshotFileList& list,
                     const std::optional<shard::StateDigest>& state, std::string origin);

    [[nodiscard]] std::string encode() const;
    static Result<SnapshotManifest> decode(std::string_view json);

    [[nodiscard]] bool lacks(const shard::SnapshotFile& file) const {
        return !contents_.contains(content_key_of(file));
    }
    /// Whether the points are the same, however they are stored.
    [[nodiscard]] bool has_state(const std::optional<shard::StateDigest>& state) const;
    [[nodiscard]] const std::string& origin() const { return origin_; }

  private:
    std::map<std::string, std::map<std::string, std::string>> directories_;  // to files and contents
    std::set<std::string> contents_;
    std::uint64_t applied_ = 0;
    std::string state_, origin_;  // empty: not known
};

}  // namespace qdrantd::cluster
