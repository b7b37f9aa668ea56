// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/linked_replicas.hpp"

#include <fmt/core.h>

#include <qdrantd/base/concurrency/bounded_tasks.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/concurrency/sync_wait.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kApplyLogTime = std::chrono::seconds(10);

Error not_on_peer(const ShardAddress& shard, PeerId peer) {
    return make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer,
                      fmt::format("shard {} is not on peer {}", shard.shard.value, peer.value));
}

/// Such entries may be acknowledged writes whose commit the replica has not heard of.
bool has_unapplied_entries(collection::ShardReplica* replica) {
    const auto report = replica != nullptr ? replica->report() : std::nullopt;
    return report && (report->divergence || report->appended.seq > report->applied);
}

}  // namespace

std::optional<ShardMetadata> shard_metadata_of(const meta::State& state,
                                               const ShardAddress& shard) {
    for (const auto& [name, record] : state.collections()) {
        if (record->uid != shard.uid || record->incarnation != shard.incarnation) continue;
        for (const auto& placement : record->shards) {
            if (placement.shard == shard.shard)
                return ShardMetadata{name, record->config_version, placement.set};
        }
    }
    return std::nullopt;
}

LinkedReplicas::Links& LinkedReplicas::links_of(const ShardAddress& shard) {
    auto& links = links_[{shard.uid, shard.shard}];
    links.directory = fmt::format("{}/{}-{}", directory_, shard.uid, shard.shard.value);
    return links;
}

Result<std::vector<ShardAddress>> LinkedReplicas::prepare(const std::vector<ShardAddress>& shards) {
    const std::lock_guard lock(mutex_);
    QD_TRY(storage::create_directories_durably(directory_));
    Guarded<std::vector<ShardAddress>> unusable;
    BoundedTasks tasks(queue_, kConcurrency);
    for (const auto& shard : shards) {
        tasks.start([this, shard, &links = links_of(shard), &unusable]() -> Status {
            QD_TRY(deps_.check_cancelled());
            const auto prepared = prepare_one(shard, links);
            if (prepared.ok()) return {};
            const auto metadata = shard_metadata_of(deps_.log->published()->state, shard);
            log_warn("cluster", "backup_replica_unusable",
                     "collection={:?} uid={} shard={} error={:?}",
                     metadata ? metadata->collection : std::string(), shard.uid, shard.shard.value,
                     describe(prepared.error()));
            unusable.lock()->push_back(shard);
            return {};
        });
        QD_TRY(tasks.error());
    }
    QD_TRY(tasks.wait());
    return std::vector<ShardAddress>(*unusable.lock());
}

Status LinkedReplicas::prepare_one(const ShardAddress& shard, Links& links) const {
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    const auto replica = collection ? collection->replica(shard.shard) : nullptr;
    if (!replica) return not_on_peer(shard, deps_.self);
    if (const auto corruption = replica->corruption()) return corruption->reason;
    const auto router = collection->shard(shard.shard);
    if (router && has_unapplied_entries(replica.get())) {
        // Without a quorum, a routed read makes the replica a degraded primary that applies them.
        collection::ReadOptions read;
        read.deadline = Deadline::after(kApplyLogTime);
        const auto counted = sync_wait<std::uint64_t>([&](Reply<std::uint64_t> reply) {
            router->count({std::nullopt, false}, read, std::move(reply));
        });
        ignore_result(counted, "the cut fails if entries are still unapplied");
    }
    QD_TRY(collection->checkpoint_for_snapshot(shard.shard));
    return link_if_changed(shard, links, {});
}

Status LinkedReplicas::cut(const std::vector<ShardAddress>& shards, Deadline deadline,
                           bool has_quorum) {
    const std::lock_guard lock(mutex_);
    cut_.clear();
    QD_TRY(storage::create_directories_durably(directory_));
    std::vector<LinkedReplica> linked;
    BoundedTasks tasks(queue_, kConcurrency);
    for (const auto& shard : shards) {
        auto& links = links_of(shard);
        linked.push_back({shard, links.directory});
        tasks.start([this, shard, &links, deadline, has_quorum] {
            return cut_one(shard, links, deadline, has_quorum);
        });
        QD_TRY(tasks.error());
    }
    QD_TRY(tasks.wait());
    cut_ = std::move(linked);
    return {};
}

Status LinkedReplicas::cut_one(const ShardAddress& shard, Links& links, Deadline deadline,
                               bool has_quorum) const {
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    const auto replica = collection ? collection->replica(shard.shard) : nullptr;
    collection::ReadOptions read;
    read.deadline = deadline;
    // A read barrier needs a lease, which takes a quorum, or a degraded primary.
    read.stale_allowed = !has_quorum && !(replica && replica->degraded_mode());
    if (read.stale_allowed && has_unapplied_entries(replica.get())) {
        return Error{ErrorCode::kUnavailable,
                     fmt::format("the replica of shard {} on peer {} has writes that it cannot "
                                 "apply without a quorum; start the missing peers",
                                 shard.shard.value, deps_.self.value)};
    }
    return link_if_changed(shard, links, read);
}

Status LinkedReplicas::link_if_changed(const ShardAddress& shard, Links& links,
                                       const collection::ReadOptions& read) const {
    const auto collection = deps_.registry->find(shard.uid, shard.incarnation);
    const auto replica = collection ? collection->here(shard.shard) : nullptr;
    const auto metadata = shard_metadata_of(deps_.log->published()->state, shard);
    if (!replica || !metadata) return not_on_peer(shard, deps_.self);
    QD_ASSIGN(const auto info, sync_wait<shard::ShardInfo>([&](Reply<shard::ShardInfo> reply) {
                  replica->info(read, std::move(reply));
              }));
    if (!info.failure.empty()) {
        // This call gives the typed error of a shard that is closed or has failed.
        QD_TRY(sync_wait<model::StoredSizes>(
            [&](Reply<model::StoredSizes> reply) { replica->sizes(read, std::move(reply)); }));
    }
    // The version is read before linking, so the links are at least as new as it says.
    const Version version{info.applied, metadata->set.epoch, metadata->config_version};
    if (links.version == version) return {};
    links.version.reset();
    QD_TRY(storage::remove_tree(links.directory));
    QD_TRY(collection->link_snapshot(shard.shard, links.directory, read.deadline));
    links.version = version;
    return {};
}

std::vector<LinkedReplica> LinkedReplicas::cut_replicas() {
    const std::lock_guard lock(mutex_);
    return cut_;
}

}  // namespace qdrantd::cluster
