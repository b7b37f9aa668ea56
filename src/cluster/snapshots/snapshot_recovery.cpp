// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/snapshot_recovery.hpp"

#include <cctype>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/snapshots/metadata_steps.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>

#include "cluster/snapshots/joined_replicas.hpp"
#include "cluster/snapshots/shard_replacement.hpp"

namespace qdrantd::cluster {

namespace {

std::string normalize_checksum(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::isspace(static_cast<unsigned char>(c)) == 0)
            out.push_back(static_cast<char>(std::tolower(static_cast<unsigned char>(c))));
    }
    return out;
}

}  // namespace

Status SnapshotRecovery::check_checksum(const std::string& path,
                                        const SnapshotRecoveryOptions& options,
                                        bool is_upload) const {
    if (!options.checksum) return {};
    const auto& given = *options.checksum;
    QD_ASSIGN(const auto computed, storage::sha256_of_file(path, job_.check_cancelled));
    if (computed == normalize_checksum(given)) return {};
    if (is_upload) {
        return Error{ErrorCode::kFormat,
                     fmt::format("Format error: Checksum mismatch: expected {}, actual {}",
                                 computed, given)};
    }
    return Error{ErrorCode::kBadInput,
                 fmt::format("Snapshot checksum mismatch: expected {}, got {}", given, computed)};
}

Result<StagedArchive> SnapshotRecovery::unpack(const std::string& path,
                                               std::optional<ShardId> shard) const {
    QD_ASSIGN(auto directory, TempPath::in(job_.workspace.shards_temp()));
    QD_TRY(storage::extract_archive(path, directory.path(), {}, job_.check_cancelled));
    QD_ASSIGN(auto archive, read_unpacked_archive(directory.path(), shard));
    return StagedArchive{std::move(directory), std::move(archive)};
}

Status SnapshotRecovery::recover_file(SnapshotScope scope, const std::string& path,
                                      const SnapshotRecoveryOptions& options,
                                      bool is_upload) const {
    if (scope.shard) {
        QD_ASSIGN(scope, job_.resolve(scope));
    }
    QD_TRY(check_checksum(path, options, is_upload));
    QD_ASSIGN(const auto staged, unpack(path, scope.shard));
    const auto& archive = staged.archive;
    if (archive.shards.empty() && !archive.head.config.params.custom_sharding) {
        return Error{ErrorCode::kInternal,
                     "No shard found: the snapshot was made on a peer without shards of the "
                     "collection"};
    }
    QD_TRY(recover(scope, archive, options.priority));
    const auto absent = archive.absent_shards();
    if (options.warnings && !scope.shard && !absent.empty()) {
        options.warnings->push_back(fmt::format(
            "the snapshot holds only {} of the {} shards of collection `{}`, and lacks {}. "
            "Restore the snapshots of the other peers too",
            archive.shards.size(), archive.shards.size() + absent.size(), scope.collection,
            describe_shards(absent)));
    }
    return {};
}

Status SnapshotRecovery::recover(const SnapshotScope& scope, const UnpackedArchive& archive,
                                 SnapshotPriority priority) const {
    const auto existing = job_.deps.registry->resolve(scope.collection);
    if (existing.empty() && scope.shard) return collection_not_found(scope.collection);
    const auto& name = existing.empty() ? scope.collection : existing;
    QD_TRY(existing.empty() ? create_and_recover(name, archive, priority)
                            : recover_into(name, archive, priority));
    log_info("cluster", "snapshot_recovered", "collection={:?} shards={}", name,
             archive.shards.size());
    if (const auto absent = archive.absent_shards(); !scope.shard && !absent.empty()) {
        log_warn("cluster", "snapshot_lacks_shards", "collection={:?} missing={:?}", name,
                 describe_shards(absent));
    }
    // The data is in place, so a failure only leaves a stale warning on the collection.
    const auto recorded =
        record_restored_shards(*job_.deps.log, job_.deps.self, name, archive.shard_ids());
    if (!recorded.ok()) {
        log_warn("cluster", "restored_shards_not_recorded", "collection={:?} error={:?}", name,
                 describe(recorded.error()));
    }
    return {};
}

Status SnapshotRecovery::create_and_recover(const std::string& name, const UnpackedArchive& archive,
                                            SnapshotPriority priority) const {
    // Verify first, so that no collection is created for a snapshot that cannot be restored.
    QD_TRY(job_.verify(archive));
    QD_TRY(create_collection_from(*job_.deps.collections, name, archive.head));
    QD_ASSIGN(const auto created, job_.record_of(name));
    auto status = create_payload_indexes_from(*job_.deps.collections, name, archive.head);
    if (status.ok() && !archive.absent_shards().empty())
        status = begin_partial_restore(*job_.deps.log, job_.deps.self, *created);
    if (status.ok()) status = recover_into(name, archive, priority);
    if (!status.ok()) undo_creation(name, *created);
    return status;
}

Status SnapshotRecovery::recover_into(const std::string& name, const UnpackedArchive& archive,
                                      SnapshotPriority priority) const {
    QD_ASSIGN(const auto collection, job_.deps.registry->find(name));
    QD_TRY(check_compatible(archive.head.config, *collection->config()));
    QD_ASSIGN(const auto record, job_.record_of(name));
    QD_TRY(check_keys(archive, record->keys()));
    JoinedReplicas replicas(job_, name, priority);
    auto status = replicas.join(archive);
    if (status.ok()) status = ShardReplacement(job_, name, *collection, priority).run(archive);
    if (!status.ok()) {
        replicas.leave();
    } else if (priority == SnapshotPriority::kSnapshot) {
        replicas.remove_surplus();
    }
    return status;
}

/// Another peer may have restored its own snapshot into it, or a client written to it.
bool SnapshotRecovery::may_hold_points(const std::string& name) const {
    const auto collection = job_.deps.registry->find(name);
    if (!collection.ok()) return false;
    collection::ReadOptions read;
    read.deadline = Deadline::after(kMetadataChangeTimeout);
    read.stale_allowed = false;
    const auto count = sync_wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
        (*collection)->count({std::nullopt, true}, read, std::move(reply));
    });
    return !count.ok() || *count > 0;
}

/// Removes only the incarnation that this recovery created, not a later collection of the same
/// name.
void SnapshotRecovery::undo_creation(const std::string& name,
                                     const meta::CollectionRecord& created) const {
    if (may_hold_points(name)) {
        log_warn("cluster", "snapshot_rollback_failed",
                 "collection={:?} error=\"it may hold points\"", name);
        return;
    }
    const auto undone =
        propose_and_wait(*job_.deps.log, meta::RemoveCollection{name, created.incarnation});
    if (undone.ok()) return;
    log_warn("cluster", "snapshot_rollback_failed", "collection={:?} error={:?}", name,
             describe(undone.error()));
}

}  // namespace qdrantd::cluster
