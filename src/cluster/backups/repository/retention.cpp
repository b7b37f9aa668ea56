// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/repository/retention.hpp"

#include <algorithm>
#include <set>
#include <unordered_set>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

#include "cluster/backups/repository/stored_shard.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::string_view kTargetMarkerText =
    "qdrantd keeps backups here, and deletes the files below objects/ that no backup needs.\n";

bool supersedes(const CatalogEntry& newer, const CatalogEntry& older) {
    const auto& a = newer.backup;
    const auto& b = older.backup;
    return a.this_cluster && b.this_cluster && newer.scope == older.scope &&
           (a.collection_count > 0 || b.collection_count == 0) &&
           (!a.without_quorum || b.without_quorum);
}

/// Earlier versions wrote no marker, so their backups stand for it.
Result<bool> has_any_backup(ObjectStore& target) {
    QD_ASSIGN(const auto names, list_backups(target));
    return std::any_of(names.begin(), names.end(),
                       [&target](const auto& name) { return read_manifest(target, name).ok(); });
}

Status check_no_foreign_parts(ObjectStore& target) {
    QD_ASSIGN(const auto keys, target.list(kObjectPrefix));
    for (const auto& [key, bytes] : keys) {
        if (!ContentStore::digest_of_key(key)) continue;
        return Error{ErrorCode::kBadRequest,
                     fmt::format("the backup target {} has no backup, but it holds {}, which may "
                                 "belong to another program. Choose an empty directory or prefix. "
                                 "If qdrantd may delete such files, create a file named {} there",
                                 target.name(), key, kTargetMarker)};
    }
    return {};
}

}  // namespace

Status adopt_target(ObjectStore& target) {
    if (target.get(kTargetMarker).ok()) return {};
    QD_ASSIGN(const bool used, has_any_backup(target));
    if (!used) QD_TRY(check_no_foreign_parts(target));
    auto marked = target.put(kTargetMarker, kTargetMarkerText);
    // A full target must still allow its backups to be deleted.
    return used ? Status() : marked;
}

std::vector<std::string> expired_backups(const std::vector<CatalogEntry>& entries,
                                         std::size_t keep) {
    std::vector<std::string> expired;
    if (keep == 0) return expired;
    for (std::size_t i = 0; i < entries.size(); ++i) {
        std::size_t newer = 0;
        for (auto k = i + 1; k < entries.size() && newer < keep; ++k)
            newer += supersedes(entries[k], entries[i]) ? 1U : 0U;
        if (newer == keep) expired.push_back(entries[i].backup.name);
    }
    return expired;
}

Status remove_manifest(ObjectStore& target, const std::string& name) {
    QD_TRY(target.remove(kManifestPrefix + name));
    return target.remove(kVerificationPrefix + name);
}

Result<std::size_t> remove_unreferenced_parts(ObjectStore& target,
                                              const std::function<Status()>& check_cancelled) {
    std::unordered_set<std::string> referenced;
    ContentStore objects(target);
    QD_ASSIGN(const auto names, list_backups(target));
    for (const auto& name : names) {
        QD_ASSIGN(const auto manifest, read_manifest(target, name));
        for (const auto& collection : manifest.collections) {
            for (const auto& shard : collection.shards) {
                QD_TRY(check_cancelled());
                if (!referenced.insert(shard.digest).second) continue;  // as in an earlier backup
                QD_ASSIGN(const auto stored, objects.get_shard(shard.digest));
                for (const auto& file : stored.files)
                    referenced.insert(file.parts.begin(), file.parts.end());
            }
        }
    }
    std::size_t removed = 0;
    QD_ASSIGN(const auto listed, target.list(kObjectPrefix));
    for (const auto& [key, bytes] : listed) {
        const auto digest = ContentStore::digest_of_key(key);
        if (!digest || referenced.contains(*digest)) continue;
        QD_TRY(check_cancelled());
        QD_TRY(target.remove(key));
        ++removed;
    }
    QD_ASSIGN(const auto corrupt, target.list(kCorruptMarkPrefix));
    for (const auto& [key, bytes] : corrupt) {
        const auto digest = key.substr(kCorruptMarkPrefix.size());
        if (is_sha256_hex(digest) && !referenced.contains(digest)) QD_TRY(target.remove(key));
    }
    if (removed > 0) log_info("cluster", "backup_parts_removed", "count={}", removed);
    return removed;
}

}  // namespace qdrantd::cluster
