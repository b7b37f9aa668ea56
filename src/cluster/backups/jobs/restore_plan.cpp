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
                                    [&](const auto& one) { return one.name == name; });
    return found == manifest.collections.end() ? nullptr : &*found;
}

Error not_in_backup(const BackupManifest& manifest, const std::string& name) {
    return {ErrorCode::kNotFound,
            fmt::format("backup {} has no collection `{}`", manifest.name, name)};
}

}  // namespace

Result<std::vector<CollectionToRestore>> choose_collections(const BackupManifest& manifest,
                                                            const BackupRestoreOptions& how,
                                                            const meta::State& now) {
    for (const auto& name : how.collections) {
        if (find_stored(manifest, name) == nullptr) return not_in_backup(manifest, name);
    }
    for (const auto& [name, renamed] : how.renamed) {
        const bool chosen = how.collections.empty() || how.collections.contains(name);
        if (!chosen || find_stored(manifest, name) == nullptr) return not_in_backup(manifest, name);
    }
    std::vector<CollectionToRestore> chosen;
    std::set<std::string> names;
    for (const auto& stored : manifest.collections) {
        if (!how.collections.empty() && !how.collections.contains(stored.name)) continue;
        const auto renamed = how.renamed.find(stored.name);
        CollectionToRestore one{
            &stored, renamed == how.renamed.end() ? stored.name : renamed->second, false};
        QD_TRY(model::check_collection_name(one.name));
        if (!names.insert(one.name).second) {
            return Error{ErrorCode::kBadInput,
                         fmt::format("two collections would be called `{}`", one.name)};
        }
        if (now.aliases().contains(one.name)) {
            return Error{ErrorCode::kAlreadyExists,
                         fmt::format("`{}` is an alias of a collection; restore under another name "
                                     "(`rename`)",
                                     one.name)};
        }
        one.replaces = now.collection(one.name) != nullptr;
        if (one.replaces && !how.overwrite) {
            return Error{ErrorCode::kAlreadyExists,
                         fmt::format("Collection `{}` already exists; restore under another name "
                                     "(`rename`), or replace it (`overwrite`)",
                                     one.name)};
        }
        chosen.push_back(std::move(one));
    }
    return chosen;
}

std::map<std::string, std::string> aliases_to_restore(
    const BackupManifest& manifest, const std::vector<CollectionToRestore>& chosen,
    const BackupRestoreOptions& how, const meta::State& now) {
    std::map<std::string, std::string> aliases;
    for (const auto& [alias, collection] : manifest.aliases) {
        const bool restored =
            std::any_of(chosen.begin(), chosen.end(), [&name = collection](const auto& one) {
                return one.name == name && one.stored->name == name;
            });
        if (restored && !now.collection(alias) && (how.overwrite || !now.aliases().contains(alias)))
            aliases.emplace(alias, collection);
    }
    return aliases;
}

}  // namespace qdrantd::cluster
