// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/unmerged_writes.hpp>

#include <filesystem>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/storage/file.hpp>

#include "shard/degraded/divergent_log_reader.hpp"
#include "shard/shard_data.hpp"
#include "shard/shard_meta.hpp"

namespace qdrantd::shard {

namespace {

constexpr std::string_view kUnmergedMarkerFile = "unmerged-writes";

std::string unmerged_marker_path(const std::string& shard_directory) {
    return fmt::format("{}/{}", shard_directory, kUnmergedMarkerFile);
}

void unmerged_marker_fields(WireCodec& codec, UnmergedMarker& marker) {
    codec.u64(marker.divergence.applied, marker.divergence.forced_promotions);
    codec.list(marker.ring, [&](ShardId& shard) { codec.u32(shard); });
}

}  // namespace

bool has_unmerged_marker(const std::string& shard_directory) {
    return storage::file_exists(unmerged_marker_path(shard_directory));
}

Result<UnmergedMarker> read_unmerged_marker(const std::string& shard_directory) {
    const auto path = unmerged_marker_path(shard_directory);
    QD_ASSIGN(const auto bytes, storage::read_file(path));
    return decode_row(bytes, path, unmerged_marker_fields);
}

Status write_unmerged_marker(const std::string& shard_directory, const UnmergedMarker& marker) {
    return storage::write_file_durably(unmerged_marker_path(shard_directory),
                                       encode_row(marker, unmerged_marker_fields));
}

Status remove_unmerged_marker(const std::string& shard_directory) {
    QD_TRY(storage::remove_file(unmerged_marker_path(shard_directory)));
    return storage::sync_directory(shard_directory);
}

std::string quarantine_directory(const std::string& collections_directory) {
    return collections_directory + "/unmerged";
}

Status quarantine_shard(const std::string& collection_directory,
                        const std::string& shard_directory) {
    const std::filesystem::path collection(collection_directory);
    const auto quarantine = quarantine_directory(collection.parent_path().string());
    const auto target =
        fmt::format("{}/{}-{}-{}", quarantine, collection.filename().string(),
                    std::filesystem::path(shard_directory).filename().string(), Random::entropy());
    QD_TRY(storage::create_directories_durably(quarantine));
    QD_TRY(storage::rename_durably(shard_directory, target));
    log_warn("shard", "replica_quarantined",
             "from={} to={} reason=\"it holds writes that were acknowledged without quorum\"",
             shard_directory, target);
    return {};
}

Result<std::unique_ptr<DetachedReplica>> DetachedReplica::open(
    const std::string& directory, const model::CollectionConfig& config,
    storage::SharedResources& shared) {
    ShardData::Options options;
    options.directory = directory;
    options.must_exist = true;
    options.shared = &shared;
    options.schema = {config, {}};
    options.replicated = true;
    options.relocated = true;
    std::unique_ptr<DetachedReplica> replica(new DetachedReplica());
    QD_ASSIGN(replica->data_, ShardData::open(std::move(options)));
    QD_ASSIGN(const auto bytes, required_row(replica->data_->store(), kReplicaKey));
    QD_ASSIGN(const auto row, decode_replica_row(bytes));
    replica->divergence_ = row.hard.divergence;
    return replica;
}

OpSeq DetachedReplica::last() const { return data_->log().last().seq; }

Result<DivergentLogPage> DetachedReplica::read(DivergentLogCursor from,
                                               std::size_t bytes_max) const {
    return read_divergent_log_page(*data_, from, bytes_max);
}

Result<std::map<ShardId, std::vector<replication::Entry>>> route_entries(
    const std::vector<replication::Entry>& entries, ShardId source, const PointRouter& router) {
    std::map<ShardId, std::vector<replication::Entry>> routed;
    for (const auto& entry : entries) {
        QD_ASSIGN(auto mutation, segment::decode_mutation(*entry.mutation));
        const auto add = [&](ShardId target, const segment::Mutation& part) {
            const auto position = target == source ? entry.position : LogPosition();
            routed[target].push_back({position, entry.id, encode_shared(part), entry.time});
        };
        std::map<ShardId, segment::PutPoints> puts;
        std::map<ShardId, segment::RemovePoints> removals;
        if (auto* put = std::get_if<segment::PutPoints>(&mutation)) {
            for (auto& point : put->points) {
                if (const auto target = router(point.id))
                    puts[*target].points.push_back(std::move(point));
            }
        } else if (const auto* removal = std::get_if<segment::RemovePoints>(&mutation)) {
            for (const auto& id : removal->ids) {
                if (const auto target = router(id)) removals[*target].ids.push_back(id);
            }
        } else {
            return Error{ErrorCode::kInternal, "a merge entry is neither an upsert nor a delete"};
        }
        for (auto& [target, part] : puts)
            add(target, std::move(part));
        for (auto& [target, part] : removals)
            add(target, std::move(part));
    }
    return routed;
}

}  // namespace qdrantd::shard
