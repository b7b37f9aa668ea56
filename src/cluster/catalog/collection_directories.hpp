// SPDX-License-Identifier: Apache-2.0
// The folders of the collections on this peer: <storage>/collections/<uid>-<incarnation>/<shard>.
// What this line of metadata allotted and does not name any more is removed; what it never heard of
// is somebody's data and is set aside, until metadata comes that names it
// (docs/formats/collection-folders.md). Thread safety: restore_quarantined() and remove() any thread, the
// others one. Errors: kIo; kChecksum when the metadata is gone although there is data.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

class CollectionDirectories {
  public:
    explicit CollectionDirectories(const std::string& storage_path);

    /// What a start does: makes the root, sets aside, and tidies. Data beside metadata that never
    /// allotted anything is refused, unless this peer is `joining`: then its metadata is still to
    /// come, and the data is set aside.
    Status begin(const meta::State& state, bool joining) const;
    /// Removes what a crash left of creations and deletions.
    Status remove_leftovers(const meta::State& state) const;
    /// What was set aside of this very collection is here again. Before its shards are opened.
    Status restore_quarantined(const meta::CollectionRecord& record) const;
    [[nodiscard]] std::string of(const meta::CollectionRecord& record) const;
    /// Whether anything of it is here.
    [[nodiscard]] bool has(const meta::CollectionRecord& record) const;
    /// What cannot be removed now is removed by the next remove_leftovers().
    void remove(const meta::CollectionRecord& record) const;
    /// Removes shards of a collection that have no replica on `self` (any more). `keep_lost`: but
    /// have one elsewhere. A shard with unmerged writes is quarantined instead.
    void remove_other_shards(const meta::CollectionRecord& record, PeerId self,
                             bool keep_lost) const;

  private:
    [[nodiscard]] Status quarantine_unknown(const meta::State& state) const;
    static void remove(const std::string& directory);

    const std::string storage_path_;
    const std::string root_;
    const std::string quarantine_dir_;
};

}  // namespace qdrantd::cluster
