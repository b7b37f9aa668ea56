// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/snapshot_job.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

/// This is not a valid collection name, so it cannot clash with a collection's directory.
constexpr const char* kTempDirectoryName = "/work:tmp";

}  // namespace

SnapshotWorkspace::SnapshotWorkspace(const std::string& storage_path,
                                     const SnapshotOptions& options)
    : storage_path_(storage_path),
      options_(options),
      root_(options.path.empty() ? storage_path + "/snapshots" : options.path) {}

std::string SnapshotWorkspace::archives_temp() const {
    if (!options_.s3) return root_ + kTempDirectoryName;
    // With a bucket, the snapshot directory need not be writable.
    return options_.temp_path.empty() ? shards_temp() : options_.temp_path + kTempDirectoryName;
}

std::string SnapshotWorkspace::incoming_temp() const {
    return options_.temp_path.empty() ? archives_temp() : options_.temp_path + kTempDirectoryName;
}

Status SnapshotWorkspace::remove_leftovers() const {
    for (const auto& directory : {shards_temp(), archives_temp(), incoming_temp()})
        QD_TRY(storage::remove_tree(directory));
    return {};
}

Status SnapshotWorkspace::check_running() const {
    if (!stopping_.load()) return {};
    return Error{ErrorCode::kUnavailable, "the server is stopping"};
}

Status SnapshotWorkspace::check_free_space() const {
    for (const auto& directory :
         {storage_path_, options_.s3 ? std::string() : root_, options_.temp_path}) {
        if (directory.empty() || storage::free_bytes(directory) >= options_.free_bytes_min)
            continue;
        return Error{ErrorCode::kInsufficientStorage,
                     fmt::format("less than {} bytes are free on the disk of {}",
                                 options_.free_bytes_min, directory)};
    }
    return {};
}

Status SnapshotWorkspace::check_cancelled(const Deadline& deadline) const {
    QD_TRY(check_running());
    if (!deadline.passed()) return check_free_space();
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(options_.time_max);
    return Error{ErrorCode::kTimeout,
                 fmt::format("the snapshot operation timed out after {} s", seconds.count())};
}

Result<SnapshotScope> SnapshotJob::resolve(SnapshotScope scope) const {
    if (scope.collection.empty()) return scope;
    const auto name = deps.registry->resolve(scope.collection);
    if (name.empty()) return collection_not_found(scope.collection);
    scope.collection = name;
    if (!scope.shard) return scope;
    QD_ASSIGN(const auto record, record_of(name));
    if (placement_in(*record, *scope.shard) != nullptr) return scope;
    return Error{ErrorCode::kNotFound, fmt::format("Shard {} not found", scope.shard->value)};
}

Result<meta::CollectionPtr> SnapshotJob::record_of(const std::string& name,
                                                   std::optional<std::uint64_t> incarnation) const {
    auto record = deps.log->published()->state.collection(name);
    if (!record || (incarnation && record->incarnation != *incarnation))
        return collection_not_found(name);
    return record;
}

Status SnapshotJob::verify(const std::string& directory) const {
    QD_ASSIGN(const auto list, shard::read_snapshot_list(directory));
    return shard::verify_snapshot(directory, list, check_cancelled);
}

Status SnapshotJob::verify(const UnpackedArchive& archive) const {
    for (const auto& [id, directory] : archive.shards)
        QD_TRY(verify(directory));
    return {};
}

const meta::ShardPlacement* placement_in(const meta::CollectionRecord& record, ShardId shard) {
    const auto found =
        std::find_if(record.shards.begin(), record.shards.end(),
                     [shard](const auto& placement) { return placement.shard == shard; });
    return found == record.shards.end() ? nullptr : &*found;
}

}  // namespace qdrantd::cluster
