// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/repository/catalog.hpp"

#include <algorithm>
#include <tuple>

#include <fmt/core.h>

#include <qdrantd/base/checksum.hpp>

namespace qdrantd::cluster {

Result<std::vector<std::string>> list_backups(ObjectStore& target) {
    QD_ASSIGN(const auto keys, target.list(kManifestPrefix));
    std::vector<std::string> names;
    for (const auto& [key, bytes] : keys) {
        auto name = key.substr(kManifestPrefix.size());
        if (is_backup_name(name)) names.push_back(std::move(name));
    }
    return names;
}

Result<BackupManifest> read_manifest(ObjectStore& target, const std::string& name) {
    const Error missing{ErrorCode::kNotFound, fmt::format("there is no backup {}", name)};
    if (!is_backup_name(name)) return missing;
    const auto bytes = target.get(kManifestPrefix + name);
    if (!bytes.ok()) return bytes.error().code == ErrorCode::kNotFound ? missing : bytes.error();
    auto manifest = decode_manifest(*bytes);
    if (!manifest.ok()) {
        return with_context(fmt::format("backup {}", name), manifest.error());
    }
    return manifest;
}

bool is_made_by(const BackupManifest& manifest, std::uint64_t cluster, const meta::State& state) {
    if (manifest.cluster != 0) return manifest.cluster == cluster;
    return std::any_of(manifest.collections.begin(), manifest.collections.end(),
                       [&state](const auto& stored) {
                           const auto live = state.collection(stored.name);
                           const auto& created = stored.head.config.created_at;
                           return live && created && live->config.created_at == created;
                       });
}

std::uint64_t scope_of(const std::set<std::string>& collections) {
    std::uint64_t scope = 0;
    for (const auto& name : collections)
        scope = checksum64(name, scope) | 1U;
    return scope;
}

CatalogEntry catalog_entry(const BackupManifest& manifest, bool this_cluster) {
    std::set<std::string> names;
    for (const auto& collection : manifest.collections)
        names.insert(collection.name);
    CatalogEntry entry{describe(manifest, false), manifest.sequence,
                       manifest.partial ? scope_of(names) : 0};
    entry.backup.this_cluster = this_cluster;
    return entry;
}

std::int64_t Catalog::last_full_sec(std::int64_t now_sec, bool needs_quorum) const {
    const auto found = std::find_if(entries.rbegin(), entries.rend(), [&](const auto& entry) {
        const auto& backup = entry.backup;
        return backup.this_cluster && !backup.partial && backup.time_sec <= now_sec &&
               !(needs_quorum && backup.without_quorum);
    });
    return found == entries.rend() ? 0 : found->backup.time_sec;
}

Result<Catalog> read_catalog(ObjectStore& target, std::uint64_t cluster, const meta::State& state) {
    Catalog catalog;
    QD_ASSIGN(const auto names, list_backups(target));
    for (const auto& name : names) {
        auto manifest = read_manifest(target, name);
        if (manifest.ok()) {
            manifest->name = name;
            catalog.entries.push_back(
                catalog_entry(*manifest, is_made_by(*manifest, cluster, state)));
        } else if (manifest.error().code != ErrorCode::kNotFound) {
            catalog.unreadable.emplace(name, manifest.error());
        }
    }
    std::sort(catalog.entries.begin(), catalog.entries.end(), [](const auto& a, const auto& b) {
        return std::tie(a.sequence, a.backup.name) < std::tie(b.sequence, b.backup.name);
    });
    return catalog;
}

}  // namespace qdrantd::cluster
