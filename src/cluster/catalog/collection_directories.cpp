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

std::optional<std::uint64_t> parse_number(const std::string& name) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
    // Only the canonical form counts: this server never writes `007`.
    if (error != std::errc() || std::to_string(number) != name) return std::nullopt;
    return number;
}

struct DirectoryId {
    std::uint64_t uid = 0;
    std::uint64_t incarnation = 0;
    auto operator<=>(const DirectoryId&) const = default;
};

std::optional<DirectoryId> parse_directory_id(const std::string& name) {
    const auto dash = name.find('-');
    if (dash == std::string::npos) return std::nullopt;
    const auto uid = parse_number(name.substr(0, dash));
    const auto incarnation = parse_number(name.substr(dash + 1));
    if (!uid || !incarnation) return std::nullopt;
    return DirectoryId{*uid, *incarnation};
}

std::string directory_name_of(const DirectoryId& id) {
    return fmt::format("{}-{}", id.uid, id.incarnation);
}

/// Parses the names of a directory's entries, ignoring the extension of shard registry files. A
/// missing directory yields an empty set.
template <typename Parse>
auto names_in(const std::string& directory, Parse parse)
    -> Result<std::set<typename decltype(parse(std::string()))::value_type>> {
    std::set<typename decltype(parse(std::string()))::value_type> found;
    std::error_code error;
    std::filesystem::directory_iterator entries(directory, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const auto& path = entries->path();
        const bool is_registry = path.extension() == shard::ShardRegistry::kExtension;
        if (const auto parsed = parse((is_registry ? path.stem() : path.filename()).string()))
            found.insert(*parsed);
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", directory, error.message())};
    return found;
}

/// Moves a collection's directory and its shard registry. Fails rather than overwrite either.
Status move_collection(const std::string& from, const std::string& to) {
    const auto registry_path = [](const std::string& directory) {
        return shard::ShardRegistry::path_of(directory);
    };
    for (const auto& [source, destination] :
         {std::pair(from, to), std::pair(registry_path(from), registry_path(to))}) {
        if (!storage::file_exists(source)) continue;
        if (storage::file_exists(destination))
            return Error{ErrorCode::kIo,
                         fmt::format("cannot move {}: {} exists", source, destination)};
        QD_TRY(storage::rename_durably(source, destination));
    }
    return {};
}

void remove_tree(const std::string& directory) {
    std::error_code error;
    std::filesystem::remove_all(directory, error);
    if (error)
        log_warn("cluster", "directory_not_removed", "directory={} error={}", directory,
                 error.message());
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

void CollectionDirectories::remove(const meta::CollectionRecord& record) const {
    remove(of(record));
}

void CollectionDirectories::remove(const std::string& directory) {
    // Remove the registry first, because it asserts that shards exist.
    remove_tree(shard::ShardRegistry::path_of(directory));
    remove_tree(directory);
}

Status CollectionDirectories::begin(const meta::State& state, bool joining) const {
    warn_of_foreign_data(storage_path_);
    if (!joining && state.next_uid() == meta::State().next_uid()) {
        QD_ASSIGN(const auto found, names_in(root_, parse_directory_id));
        if (!found.empty()) {
            return Error{
                ErrorCode::kChecksum,
                fmt::format("the metadata of this peer is missing, but {}/{} holds data: "
                            "restore {}/meta, or move {} away to start empty",
                            root_, directory_name_of(*found.begin()), storage_path_, root_)};
        }
    }
    QD_TRY(storage::create_directories_durably(root_));
    QD_ASSIGN(const auto found, names_in(root_, parse_directory_id));
    for (const auto& id : found)
        QD_TRY(shard::undo_installs(fmt::format("{}/{}", root_, directory_name_of(id))));
    QD_TRY(quarantine_unknown(state));
    return remove_leftovers(state);
}

Status CollectionDirectories::quarantine_unknown(const meta::State& state) const {
    QD_ASSIGN(const auto found, names_in(root_, parse_directory_id));
    for (const auto& id : found) {
        if (id.uid < state.next_uid()) continue;
        const auto directory = fmt::format("{}/{}", root_, directory_name_of(id));
        const auto quarantined = fmt::format("{}/{}", quarantine_dir_, directory_name_of(id));
        QD_TRY(storage::create_directories_durably(quarantine_dir_));
        QD_TRY(move_collection(directory, quarantined));
        log_warn("cluster", "directory_quarantined", "from={} to={}", directory, quarantined);
    }
    return {};
}

Status CollectionDirectories::remove_leftovers(const meta::State& state) const {
    std::set<DirectoryId> known;
    for (const auto& [name, record] : state.collections())
        known.insert({record->uid, record->incarnation});
    QD_ASSIGN(const auto found, names_in(root_, parse_directory_id));
    for (const auto& id : found) {
        // A higher uid may have been allocated by newer metadata in the meantime.
        if (known.contains(id) || id.uid >= state.next_uid()) continue;
        const auto directory = fmt::format("{}/{}", root_, directory_name_of(id));
        log_info("cluster", "directory_removed", "directory={}", directory);
        remove(directory);
    }
    return {};
}

Status CollectionDirectories::restore_quarantined(const meta::CollectionRecord& record) const {
    if (!storage::file_exists(quarantine_dir_)) return {};
    const auto quarantined =
        fmt::format("{}/{}", quarantine_dir_, directory_name_of({record.uid, record.incarnation}));
    if (!storage::file_exists(quarantined) &&
        !storage::file_exists(shard::ShardRegistry::path_of(quarantined)))
        return {};
    QD_TRY(move_collection(quarantined, of(record)));
    log_warn("cluster", "directory_restored", "from={} to={}", quarantined, of(record));
    return {};
}

void CollectionDirectories::remove_other_shards(const meta::CollectionRecord& record, PeerId self,
                                                bool keep_lost) const {
    const auto found = names_in(of(record), parse_number);
    if (!found.ok()) {
        log_warn("cluster", "directory_unreadable", "error={}", describe(found.error()));
        return;
    }
    for (const auto number : *found) {
        const auto placed = std::find_if(
            record.shards.begin(), record.shards.end(),
            [number](const auto& placement) { return placement.shard.value == number; });
        if (placed != record.shards.end() && placed->has(self)) continue;
        // With no in-sync replica anywhere, these files may be part of a recovery.
        if (keep_lost && placed != record.shards.end() && placed->is_lost()) continue;
        // A shard number that was never allocated is not ours. Lower ones belonged to removed shard
        // keys.
        if (placed == record.shards.end() && number >= record.next_shard) continue;
        const auto directory = fmt::format("{}/{}", of(record), number);
        if (shard::has_unmerged_marker(directory)) {
            // If the move fails the files stay here, and the next change of placement tries again.
            if (const auto moved = shard::quarantine_shard(of(record), directory); !moved.ok())
                log_error("cluster", "replica_not_quarantined", "directory={} error={:?}",
                          directory, describe(moved.error()));
            continue;
        }
        log_info("cluster", "shard_removed", "directory={}", directory);
        remove_tree(directory);
    }
}

}  // namespace qdrantd::cluster
