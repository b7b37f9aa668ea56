// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/jobs/restore_plan.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/model/config/config_checks.hpp>

namespace qdrantd::cluster {

namespace {

const BackupManifest::Collection* find_stored(const BackupManifest& manifest,
                                              const std::string& name) {
    const auto found = std::find_if(manifest.collections.begin(), manifest.collections.end(),
                                    [&](const auto& item) { return item.name == name; });
    return found == manifest.collections.end() ? nullptr : &*found;
}

Error not_in_backup(const BackupManifest& manifest, const std::string& name) {
    return {ErrorCode::kNotFound,
            fmt::format("backup {} has no collection `{}`", manifest.name, name)};
}

}  // namespace

Result<std::vector<CollectionToRestore>> choose_collections(const BackupManifest& manifest,
                                                            const BackupRestoreOptions& options,
                                                            const meta::State& state) {
    for (const auto& name : options.collections) {
        if (find_stored(manifest, name) == nullptr) return not_in_backup(manifest, name);
    }
    for (const auto& [name, renamed] : options.renamed) {
        const bool chosen = options.collections.empty() || options.collections.contains(name);
        if (!chosen || find_stored(manifest, name) == nullptr) return not_in_backup(manifest, name);
    }
    std::vector<CollectionToRestore> chosen;
    std::set<std::string> names;
    for (const auto& stored : manifest.collections) {
        if (!options.collections.empty() && !options.collections.contains(stored.name)) continue;
        const auto renamed = options.renamed.find(stored.name);
        CollectionToRestore item{
            &stored, renamed == options.renamed.end() ? stored.name : renamed->second, false};
        QD_TRY(model::check_collection_name(item.name));
        if (!names.insert(item.name).second) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("two collections would be called `{}`", item.name)};
        }
        if (state.aliases().contains(item.name)) {
            return Error{ErrorCode::kAlreadyExists,
                         fmt::format("`{}` is an alias of a collection; restore under another name "
                                     "(`rename`)",
                                     item.name)};
        }
        item.replaces = state.collection(item.name) != nullptr;
        if (item.replaces && !options.overwrite) {
            return Error{ErrorCode::kAlreadyExists,
                         fmt::format("Collection `{}` already exists; restore under another name "
                                     "(`rename`; in the CLI, --rename OLD=NEW), or replace it "
                                     "(`overwrite`; in the CLI, --overwrite)",
                                     item.name)};
        }
        chosen.push_back(std::move(item));
    }
    return chosen;
}

std::map<std::string, std::string> aliases_to_restore(
    const BackupManifest& manifest, const std::vector<CollectionToRestore>& chosen,
    const BackupRestoreOptions& options, const meta::State& state) {
    std::map<std::string, std::string> aliases;
    for (const auto& [alias, collection] : manifest.aliases) {
        const bool restored =
            std::any_of(chosen.begin(), chosen.end(), [&name = collection](const auto& item) {
                return item.name == name && item.stored->name == name;
            });
        if (restored && !state.collection(alias) &&
            (options.overwrite || !state.aliases().contains(alias)))
            aliases.emplace(alias, collection);
    }
    return aliases;
}

}  // namespace qdrantd::cluster
