// SPDX-License-Identifier: Apache-2.0
// The backups in a target, their order, and which of them this cluster made.
// Thread safety: free functions; those that take the target block.
// Errors: those of the target.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/cluster/transfer/object_store.hpp>
#include <qdrantd/meta/state.hpp>

#include "cluster/backups/repository/manifest.hpp"

namespace qdrantd::cluster {

/// The names of all manifests, sorted.
Result<std::vector<std::string>> list_backups(ObjectStore& target);
/// Fails with kNotFound if there is no such backup.
Result<BackupManifest> read_manifest(ObjectStore& target, const std::string& name);

/// A manifest that names no cluster belongs to this one if it holds a collection that still exists
/// here with the same creation time.
[[nodiscard]] bool is_made_by(const BackupManifest& manifest, std::uint64_t cluster,
                              const meta::State& state);

struct CatalogEntry {
    BackupDescription backup;  // without contents
    std::uint64_t sequence = 0;
    std::uint64_t scope = 0;
};
CatalogEntry catalog_entry(const BackupManifest& manifest, bool this_cluster);

/// Identifies a choice of collections. It is 0 for no choice, which means all collections.
[[nodiscard]] std::uint64_t scope_of(const std::set<std::string>& collections);

struct Catalog {
    std::vector<CatalogEntry> entries;        // the oldest first
    std::map<std::string, Error> unreadable;  // manifests that are corrupt or of a newer version

    [[nodiscard]] std::uint64_t next_sequence() const {
        return entries.empty() ? 1 : entries.back().sequence + 1;
    }
    /// When this cluster began its newest backup of all collections, or 0. Times after `now_sec`
    /// come from a wrong clock and are ignored.
    [[nodiscard]] std::int64_t last_full_sec(std::int64_t now_sec, bool needs_quorum) const;
};
Result<Catalog> read_catalog(ObjectStore& target, std::uint64_t cluster, const meta::State& state);

}  // namespace qdrantd::cluster
