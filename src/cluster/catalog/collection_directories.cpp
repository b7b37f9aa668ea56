// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/collection_directories.hpp"

#include <algorithm>
#include <charconv>
#include <compare>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/shard/shard_registry.hpp>
#include <qdrantd/shard/snapshot.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/foreign_data.hpp"

namespace qdrantd::cluster {

namespace {

std::optional<std::uint64_t> number_of(const std::string& name) {
    std::uint64_t number = 0;
    const auto [end, failed] = std::from_chars(name.data(), name.data() + name.size(), number);
    // Only what would be written back in the same way: `007` is not ours.
    if (failed != std::errc() || std::to_string(number) != name) return std::nullopt;
    return number;
}

struct Life {
    std::uint64_t uid = 0;
    std::uint64_t incarnation = 0;
    auto operator<=>(const Life&) const = default;
};

std::optional<Life> life_of(const std::string& name) {
    const auto dash = name.find('-');
    if (dash == std::string::npos) return std::nullopt;
    const auto uid = number_of(name.substr(0, dash));
    const auto incarnation = number_of(name.substr(dash + 1));
    if (!uid || !incarnation) return std::nullopt;
    return Life{*uid, *incarnation};
}

std::string directory_name_of(const Life& life) { return fmt::format("{}-{}", life.uid, life.incarnation); }

/// What `parse` makes of the names of a folder's entries, without the extension of the records
/// beside folders; nothing when the folder is not there.
template <typename Parse>
auto names_in(const std::string& directory, Parse parse)
    -> Result<std::set<typename decltype(parse(std::string()))::value_type>> {
    std::set<typename decltype(parse(std::string()))::value_type> found;
    std::error_code error;
    std::filesystem::directory_iterator entries(directory, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const auto& path = entries->path();
        const bool record = path.extension() == shard::ShardRegistry::kExtension;
        if (const auto one = parse((record ? path.stem() : path.filename()).string()))
            found.insert(*one);
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", directory, error.message())};
    return found;
}

/// A collection's folder and the record beside it. Where there is one already, nothing is moved.
Status move(const std::string& from, const std::string& to) {
    const auto record = [](const std::string& directory) {
        return shard::ShardRegistry::path_of(directory);
    };
    for (const auto& [old, now] : {std::pair(from, to), std::pair(record(from), record(to))}) {
        if (!storage::file_exists(old)) continue;
        if (storage::file_exists(now))
            return Error{ErrorCode::kIo, fmt::format("cannot move {}: {} exists", old, now)};
        QD_TRY(storage::rename_durably(old, now));
    }
    return {};
}

void remove_tree(const std::string& directory) {
    std::error_code error;
    std::filesystem::remove_all(directory, error);
    if (error)
        log_warn("cluster", "folder_not_removed", "folder={} error={}", directory, error.message());
}

}  // namespace

CollectionDirectories::CollectionDirectories(const std::string& storage_path)
    : storage_path_(storage_path),
      root_(storage_path + "/collections"),
      quarantine_dir_(storage_path + "/collections.aside") {}

std::string CollectionDirectories::of(const meta::CollectionRecord& record) const {
    return fmt::format("{}/{}", root_, directory_name_of({record.uid, record.incarnation}));
}

bool CollectionDirectories::has(const meta::CollectionRecord& record) const {
    return storage::file_exists(of(record)) ||
           storage::file_exists(shard::ShardRegistry::path_of(of(record)));
}

void CollectionDirectories::remove(const meta::CollectionRecord& record) const { remove(of(record)); }

void CollectionDirectories::remove(const std::string& directory) {
    // First what says that there must be shards.
    remove_tree(shard::ShardRegistry::path_of(directory));
    remove_tree(directory);
}

Status CollectionDirectories::begin(const meta::State& state, bool joining) const {
    warn_of_foreign_data(storage_path_);
    if (!joining && state.next_uid() == meta::State().next_uid()) {
        QD_ASSIGN(const auto found, names_in(root_, life_of));
        if (!found.empty()) {
            return Error{ErrorCode::kChecksum,
                         fmt::format("the metadata of this peer is missing, but {}/{} holds data: "
                                     "restore {}/meta, or move {} away to start empty",
                                     root_, directory_name_of(*found.begin()), storage_path_, root_)};
        }
    }
    QD_TRY(storage::create_directories_durably(root_));
    QD_ASSIGN(const auto found, names_in(root_, life_of));
    for (const auto& life : found)
        QD_TRY(shard::undo_installs(fmt::format("{}/{}", root_, directory_name_of(life))));
    QD_TRY(quarantine_unknown(state));
    return remove_leftovers(state);
}

Status CollectionDirectories::quarantine_unknown(const meta::State& state) const {
    QD_ASSIGN(const auto found, names_in(root_, life_of));
    for (const auto& life : found) {
        if (life.uid < state.next_uid()) continue;
        const auto directory = fmt::format("{}/{}", root_, directory_name_of(life));
        const auto aside = fmt::format("{}/{}", quarantine_dir_, directory_name_of(life));
        QD_TRY(storage::create_directories_durably(quarantine_dir_));
        QD_TRY(move(directory, aside));
        log_warn("cluster", "folder_set_aside", "from={} to={}", directory, aside);
    }
    return {};
}

Status CollectionDirectories::remove_leftovers(const meta::State& state) const {
    std::set<Life> known;
    for (const auto& [name, record] : state.collections())
        known.insert({record->uid, record->incarnation});
    QD_ASSIGN(const auto found, names_in(root_, life_of));
    for (const auto& life : found) {
        // Not what a newer state than this one has allotted meanwhile.
        if (known.contains(life) || life.uid >= state.next_uid()) continue;
        const auto directory = fmt::format("{}/{}", root_, directory_name_of(life));
        log_info("cluster", "folder_removed", "folder={}", directory);
        remove(directory);
    }
    return {};
}

Status CollectionDirectories::restore_quarantined(const meta::CollectionRecord& record) const {
    if (!storage::file_exists(quarantine_dir_)) return {};
    const auto aside = fmt::format("{}/{}", quarantine_dir_, directory_name_of({record.uid, record.incarnation}));
    if (!storage::file_exists(aside) && !storage::file_exists(shard::ShardRegistry::path_of(aside)))
        return {};
    QD_TRY(move(aside, of(record)));
    log_warn("cluster", "folder_brought_back", "from={} to={}", aside, of(record));
    return {};
}

void CollectionDirectories::remove_other_shards(const meta::CollectionRecord& record, PeerId self,
                                  bool keep_lost) const {
    const auto found = names_in(of(record), number_of);
    if (!found.ok()) {
        log_warn("cluster", "folder_not_read", "error={}", describe(found.error()));
        return;
    }
    for (const auto number : *found) {
        const auto placed = std::find_if(
            record.shards.begin(), record.shards.end(),
            [number](const auto& placement) { return placement.shard.value == number; });
        if (placed != record.shards.end() && placed->has(self)) continue;
        // Without a copy in sync anywhere this may be one that is being brought back.
        if (keep_lost && placed != record.shards.end() && placed->is_lost()) continue;
        // A number that was not given yet is nobody's that we know; others were of removed keys.
        if (placed == record.shards.end() && number >= record.next_shard) continue;
        const auto directory = fmt::format("{}/{}", of(record), number);
        if (shard::has_unmerged_marker(directory)) {
            // If the move fails the files stay here, and the next change of placement tries again.
            if (const auto moved = shard::quarantine_shard(of(record), directory); !moved.ok())
                log_error("cluster", "replica_not_quarantined", "folder={} error={:?}", directory,
                          describe(moved.error()));
            continue;
        }
        log_info("cluster", "shard_removed", "folder={}", directory);
        remove_tree(directory);
    }
}

}  // namespace qdrantd::cluster
