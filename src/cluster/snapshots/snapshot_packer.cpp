// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/snapshot_packer.hpp"

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>
#include <qdrantd/cluster/transfer/local_files.hpp>

#include "cluster/snapshots/snapshot_store.hpp"

namespace qdrantd::cluster {

namespace {

constexpr int kPackAttempts = 3;

/// Shards are packed one after another, so points must not move between them in the meantime.
Status check_not_resharded(const meta::CollectionRecord& before,
                           const meta::CollectionRecord& now) {
    const auto version = [](const auto& record) {
        return record.resharding ? record.resharding->version : 0;
    };
    if (version(before) == version(now) && (!now.resharding || now.resharding->over())) return {};
    return Error{ErrorCode::kUnavailable,
                 "the collection is being resharded; try again when resharding has finished"};
}

}  // namespace

void catch_up_for_snapshot(const collection::Collection& collection, ShardId shard) {
    const auto replica = collection.here(shard);
    bool caught_up = replica == nullptr;
    for (int tries = 0; !caught_up && tries < 3; ++tries) {
        collection::ReadOptions read;
        read.deadline = Deadline::after(std::chrono::seconds(1));
        read.stale_allowed = false;
        caught_up = sync_wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
                        replica->count({std::nullopt, false}, read, std::move(reply));
                    }).ok();
    }
}

Result<CollectionRegistry::CollectionPtr> SnapshotPacker::open(const SnapshotScope& scope) const {
    QD_ASSIGN(auto collection, job_.deps.registry->find(scope.collection));
    const auto opened = check_open(scope, *collection);
    if (is_deleted(scope.collection, *collection)) return collection_not_found(scope.collection);
    QD_TRY(opened);
    if (!scope.shard || collection->local_shards().contains(*scope.shard)) return collection;
    return Error{ErrorCode::kBadInput,
                 fmt::format("Shard {} is not a local or queue proxy shard", scope.shard->value)};
}

Status SnapshotPacker::check_open(const SnapshotScope& scope,
                                  const collection::Collection& collection) const {
    QD_ASSIGN(const auto record, job_.record_of(scope.collection));
    const auto local = collection.local_shards();
    for (const auto& placement : record->shards) {
        const bool in_scope = !scope.shard || *scope.shard == placement.shard;
        if (!in_scope || !placement.has(job_.deps.self) || local.contains(placement.shard))
            continue;
        const auto closed = collection.here(placement.shard);
        if (closed == nullptr) continue;  // the replica is about to be created
        QD_TRY(sync_wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
            closed->count({std::nullopt, false}, {}, std::move(reply));
        }));
    }
    return {};
}

bool SnapshotPacker::is_deleted(const std::string& name,
                                const collection::Collection& collection) const {
    const auto record = job_.deps.log->published()->state.collection(name);
    return !record ||
           job_.deps.registry->find(record->uid, record->incarnation).get() != &collection;
}

Result<LinkedShard> SnapshotPacker::link(collection::Collection& collection, ShardId shard) const {
    QD_ASSIGN(auto directory, TempPath::in(job_.workspace.shards_temp()));
    QD_ASSIGN(auto list, collection.snapshot(shard, directory.path(), job_.check_cancelled));
    return LinkedShard{std::move(directory), std::move(list)};
}

Result<PackedArchive> SnapshotPacker::pack(const SnapshotScope& scope, std::int64_t time_sec,
                                           const SnapshotManifest* omitted) const {
    if (scope.collection.empty())
        return write_archive([&](auto& archive) { return add_collections(time_sec, archive); });
    QD_ASSIGN(const auto collection, open(scope));
    return pack_collection(scope, *collection, omitted);
}

Result<PackedArchive> SnapshotPacker::write_archive(const Fill& fill) const {
    QD_ASSIGN(auto file, TempPath::in(job_.workspace.archives_temp()));
    QD_ASSIGN(const auto archive, storage::ArchiveWriter::create(file.path()));
    QD_TRY(fill(*archive));
    QD_ASSIGN(auto summary, archive->finish());
    return PackedArchive{std::move(file), std::move(summary)};
}

Result<PackedArchive> SnapshotPacker::pack_collection(const SnapshotScope& scope,
                                                      collection::Collection& collection,
                                                      const SnapshotManifest* omitted) const {
    for (int attempt = 1;; ++attempt) {
        const auto config = collection.config();
        auto packed = write_archive([&](auto& archive) {
            return add_shards(scope, collection, *config, omitted, archive);
        });
        // A deletion closes the shards. That fails the packing, or leaves shards out of the
        // archive.
        if (is_deleted(scope.collection, collection)) return collection_not_found(scope.collection);
        if (!packed.ok()) return packed;
        // A vector that was added meanwhile is harmless, because a restore omits it.
        auto intact =
            check_no_vector_removed(scope.collection, config->params, collection.config()->params);
        if (intact.ok()) return packed;
        if (attempt == kPackAttempts) return std::move(intact).error();
    }
}

Status SnapshotPacker::add_shards(const SnapshotScope& scope, collection::Collection& collection,
                                  const model::CollectionConfig& config,
                                  const SnapshotManifest* omitted,
                                  storage::ArchiveWriter& archive) const {
    QD_ASSIGN(const auto before, job_.record_of(scope.collection));
    QD_TRY(check_not_resharded(*before, *before));
    auto head = archive_header_of(*before);
    head.config = config;
    head.schema = collection.schema();
    auto shards = scope.shard ? std::set{*scope.shard} : collection.local_shards();
    // A shard key may have just been created or deleted. The header could not describe its shards.
    if (!scope.shard)
        std::erase_if(shards, [&](ShardId id) { return placement_in(*before, id) == nullptr; });
    QD_TRY(add_archive_header(archive, head, shards));
    for (const auto id : shards) {
        QD_TRY(job_.check_cancelled());
        catch_up_for_snapshot(collection, id);
        QD_ASSIGN(const auto linked, link(collection, id));
        const auto prefix = scope.shard ? std::string() : fmt::format("{}/", id.value);
        QD_TRY(archive.add_bytes(prefix + std::string(shard::kSnapshotListFile),
                                 linked.list.encode()));
        auto files = linked.list.files;
        if (omitted != nullptr)
            std::erase_if(files, [omitted](const auto& file) { return !omitted->lacks(file); });
        LocalFileSource source(linked.directory.path(), files);
        QD_TRY(copy_to_archive(files, source, archive, prefix, {job_.check_cancelled}));
    }
    QD_ASSIGN(const auto after, job_.record_of(scope.collection));
    return check_not_resharded(*before, *after);
}

Status SnapshotPacker::add_collections(std::int64_t time_sec,
                                       storage::ArchiveWriter& archive) const {
    const auto table = job_.deps.registry->table();
    StorageSnapshotContents contents;
    contents.aliases = {table->aliases.begin(), table->aliases.end()};
    for (const auto& [name, collection] : table->collections) {
        const SnapshotScope scope{name, {}};
        QD_ASSIGN(const auto file, snapshot_name_at(scope, job_.deps.self, time_sec));
        const auto opened = check_open(scope, *collection);
        const auto packed =
            opened.ok() ? pack_collection(scope, *collection, nullptr) : opened.error();
        if (is_deleted(name, *collection)) {
            std::erase_if(contents.aliases,
                          [&scope](const auto& alias) { return alias.second == scope.collection; });
            continue;
        }
        QD_TRY(packed);
        LocalFileSource source(std::vector{packed->file.path()});
        QD_TRY(copy_to_archive({{file, packed->summary.bytes}}, source, archive, {},
                               {job_.check_cancelled}));
        contents.collections.emplace(name, file);
    }
    return archive.add_bytes("config.json", encode_storage_contents(contents));
}

std::vector<std::string> SnapshotPacker::warnings(const SnapshotScope& scope) const {
    constexpr std::size_t kWarningsMax = 20;
    std::vector<std::string> texts;
    if (scope.shard) return texts;
    const auto now = job_.deps.log->published();
    for (const auto& [name, record] : now->state.collections()) {
        if (!scope.collection.empty() && name != scope.collection) continue;
        std::set<ShardId> remote;
        for (const auto& placement : record->shards) {
            if (!placement.has(job_.deps.self)) remote.insert(placement.shard);
        }
        if (remote.empty()) continue;
        texts.push_back(fmt::format(
            "the snapshot lacks {} of collection `{}`, because a snapshot holds only "
            "the shards of one peer. Take snapshots on the other peers too, or use a backup",
            describe_shards(remote), name));
        if (texts.size() == kWarningsMax) break;
    }
    return texts;
}

}  // namespace qdrantd::cluster
