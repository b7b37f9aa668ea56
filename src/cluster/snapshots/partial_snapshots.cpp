// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/partial_snapshots.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/cluster/transfer/local_files.hpp>
#include <qdrantd/cluster/transfer/object_store.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/snapshots/snapshot_recovery.hpp"

namespace qdrantd::cluster {

namespace {

std::string origin_of(const meta::CollectionRecord& record, ShardId shard, PeerId peer) {
    return fmt::format("{:016x}-{}-{}", record.incarnation, shard.value, peer.value);
}

}  // namespace

std::string PartialSnapshots::url_at(std::string server) const {
    while (server.ends_with('/'))
        server.pop_back();
    return fmt::format("{}/collections/{}/shards/{}/snapshot/partial/create", server,
                       percent_encoded(scope_.collection, false), scope_.shard->value);
}

Result<LinkedShard> PartialSnapshots::link() const {
    const SnapshotPacker packer(job_);
    QD_ASSIGN(const auto collection, packer.open(scope_));
    return packer.link(*collection, *scope_.shard);
}

/// Returns nothing if continuous writes prevent a digest.
std::optional<shard::StateDigest> PartialSnapshots::digest() const {
    const auto collection = job_.deps.registry->find(scope_.collection);
    const auto replica = collection.ok() ? (*collection)->replica(*scope_.shard) : nullptr;
    if (replica == nullptr) return std::nullopt;
    auto state = sync_wait<shard::StateDigest>(
        [&](auto reply) { replica->digest(std::move(reply)); }, job_.check_cancelled);
    return state.ok() ? std::optional(*state) : std::nullopt;
}

Result<std::string> PartialSnapshots::manifest_of(const LinkedShard& linked) const {
    QD_ASSIGN(const auto record, job_.record_of(scope_.collection));
    return SnapshotManifest(linked.list, digest(),
                            origin_of(*record, *scope_.shard, job_.deps.self))
        .encode();
}

Result<bool> PartialSnapshots::is_needed_by(const SnapshotManifest& manifest) const {
    QD_ASSIGN(const auto collection, SnapshotPacker(job_).open(scope_));
    if (is_from_same_shard(manifest)) return false;
    catch_up_for_snapshot(*collection, *scope_.shard);
    return !manifest.has_state(digest());
}

/// Whether the manifest comes from another replica of this same shard, which replication already
/// keeps up to date. Recovering there would replace acknowledged writes with an older state.
bool PartialSnapshots::is_from_same_shard(const SnapshotManifest& manifest) const {
    const auto record = job_.deps.log->published()->state.collection(scope_.collection);
    const auto* placement = record ? placement_in(*record, *scope_.shard) : nullptr;
    if (placement == nullptr || placement->is_lost()) return false;
    const auto peers = placement->peers();
    return std::any_of(peers.begin(), peers.end(), [&](PeerId peer) {
        return peer != job_.deps.self &&
               manifest.origin() == origin_of(*record, placement->shard, peer);
    });
}

Status PartialSnapshots::recover(const std::string& path, const LinkedShard* local) const {
    const SnapshotRecovery recovery(job_);
    QD_ASSIGN(const auto staged, recovery.unpack(path, scope_.shard));
    const auto& directory = staged.archive.shards.at(*scope_.shard);
    if (local != nullptr) {
        QD_TRY(add_omitted_files(directory, *local));
    } else {
        QD_ASSIGN(const auto linked, link());
        QD_TRY(add_omitted_files(directory, linked));
    }
    // The source's state wins, regardless of what other replicas hold.
    return recovery.recover(scope_, staged.archive, SnapshotPriority::kNoSync);
}

/// The files are copied, not linked, because the live shard may append to them.
Status PartialSnapshots::add_omitted_files(const std::string& directory,
                                           const LinkedShard& local) const {
    QD_ASSIGN(const auto list, shard::read_snapshot_list(directory));
    std::map<std::string, std::string> paths_by_content;
    for (const auto& file : local.list.files)
        paths_by_content.emplace(content_key_of(file), local.directory.path() + "/" + file.name);
    FileSet omitted;
    std::vector<std::string> paths;
    for (const auto& file : list.files) {
        if (storage::file_exists(directory + "/" + file.name)) continue;
        const auto found = paths_by_content.find(content_key_of(file));
        if (found == paths_by_content.end()) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format("the local shard does not have {} as its manifest said; request a "
                            "partial snapshot with a new manifest",
                            file.name)};
        }
        omitted.push_back(file);
        paths.push_back(found->second);
    }
    LocalFileSource source(std::move(paths));
    return copy_to_directory(omitted, source, directory, {job_.check_cancelled});
}

}  // namespace qdrantd::cluster
