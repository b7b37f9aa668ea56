// SPDX-License-Identifier: Apache-2.0
// Manages the directories of local collections: <storage>/collections/<uid>-<incarnation>/<shard>
// (docs/formats/collection-directories.md). A directory whose uid this metadata allocated and no
// longer lists is removed. One whose uid it never allocated may hold someone's data, and is
// quarantined until metadata arrives that lists it. Thread safety: restore_quarantined() and
// remove() from any thread; the other methods from one. Errors: kIo; kChecksum if there is data but
// the metadata is missing.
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

    /// Runs at startup: creates the root, quarantines unknown directories and removes leftovers.
    /// Fails if there is data although the metadata never allocated a uid, unless the peer is
    /// `joining`: then its metadata is still to arrive, and the data is quarantined.
    Status begin(const meta::State& state, bool joining) const;
    /// Removes what a crash left behind during a creation or deletion.
    Status remove_leftovers(const meta::State& state) const;
    /// Moves this incarnation of the collection back from quarantine. Call it before its shards
    /// open.
    Status restore_quarantined(const meta::CollectionRecord& record) const;
    [[nodiscard]] std::string of(const meta::CollectionRecord& record) const;
    /// True if any file of the collection exists locally.
    [[nodiscard]] bool has(const meta::CollectionRecord& record) const;
    /// Files that cannot be removed now are left to the next remove_leftovers().
    void remove(const meta::CollectionRecord& record) const;
    /// Removes the local files of shards that have no replica on `self`. With `keep_lost`, the
    /// files of lost shards are kept. A shard with unmerged writes is quarantined instead.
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
