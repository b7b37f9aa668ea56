// SPDX-License-Identifier: Apache-2.0
// Decides which collections of a backup are restored, and under which names.
// Errors: kNotFound for a collection that the backup lacks; kBadInput for conflicting names;
// kAlreadyExists for an existing collection that may not be replaced.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <qdrantd/meta/state.hpp>

#include "cluster/backups/repository/manifest.hpp"

namespace qdrantd::cluster {

struct CollectionToRestore {
    const BackupManifest::Collection* stored = nullptr;
    std::string name;       // the name after the restore
    bool replaces = false;  // a collection of that name exists
};

Result<std::vector<CollectionToRestore>> choose_collections(const BackupManifest& manifest,
                                                            const BackupRestoreOptions& options,
                                                            const meta::State& state);
/// Returns the backup's aliases for the collections that keep their names. An alias that already
/// exists is left alone, unless `options.overwrite` is set.
std::map<std::string, std::string> aliases_to_restore(
    const BackupManifest& manifest, const std::vector<CollectionToRestore>& chosen,
    const BackupRestoreOptions& options, const meta::State& state);

}  // namespace qdrantd::cluster
