// SPDX-License-Identifier: Apache-2.0
// Which collections of a backup come back, and under which names. Thread safety: pure function.
// Errors: kNotFound for one that is not in it, kBadInput for names that clash, kAlreadyExists for
// one that is there and may not be replaced.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <qdrantd/meta/state.hpp>

#include "cluster/backups/repository/manifest.hpp"

namespace qdrantd::cluster {

struct CollectionToRestore {
    const BackupManifest::Collection* stored = nullptr;
    std::string name;       // from now on
    bool replaces = false;  // a collection of that name
};

Result<std::vector<CollectionToRestore>> choose_collections(const BackupManifest& manifest,
                                                            const BackupRestoreOptions& how,
                                                            const meta::State& now);
/// The aliases of the backup, with their collections, for what is restored under its own name. An
/// alias that leads elsewhere by now is left alone, unless `how` overwrites.
std::map<std::string, std::string> aliases_to_restore(
    const BackupManifest& manifest, const std::vector<CollectionToRestore>& chosen,
    const BackupRestoreOptions& how, const meta::State& now);

}  // namespace qdrantd::cluster
