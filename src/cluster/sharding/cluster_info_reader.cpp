// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/cluster_info_reader.hpp"

#include <set>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>

#include "cluster/node/replication_subsystem.hpp"
#include "cluster/sharding/collection_cluster.hpp"
#include "cluster/sharding/resharding_steps.hpp"

namespace qdrantd::cluster {

namespace {

constexpr PeerMethod<CollectionIncarnation, ReplicaStatsReport> kReplicaStatsMethod{
    CallKind::kReplicaStats};

/// How long a count waits for the local replica to apply pending entries.
constexpr auto kInfoBarrierTimeout = std::chrono::seconds(1);

/// Replies with the replica's info after a read barrier, or else with possibly stale info. A shard
/// that fails to open yields an empty info.
void read_replica_info(const std::shared_ptr<collection::ShardClient>& replica, Deadline deadline,
                       Reply<shard::ShardInfo> reply) {
    if (!replica) return reply(shard::ShardInfo());
    collection::ReadOptions consistent;
    consistent.deadline = Deadline::after(std::min<Duration>(kInfoBarrierTimeout, deadline.left()));
    consistent.stale_allowed = false;
    replica->info(consistent, [replica, deadline,
                               reply = std::move(reply)](Result<shard::ShardInfo> current) mutable {
        if (current.ok()) return reply(std::move(current));
        replica->info({deadline},
                      [reply = std::move(reply)](Result<shard::ShardInfo> stale) mutable {
                          reply(stale.ok() ? *std::move(stale) : shard::ShardInfo());
                      });
    });
}

/// While a local replica is a degraded primary, the other replicas lack its writes, whatever the
/// metadata says.
void add_degraded_primaries(collection::Collection& collection, CollectionClusterInfo& info) {
    for (auto& replica : info.local) {
        const auto local = collection.replica(replica.shard);
        replica.degraded_primary = local ? local->degraded_mode() : std::nullopt;
        if (!replica.degraded_primary) continue;
        replica.primary = true;
        for (auto& other : info.remote) {
            if (other.shard != replica.shard) continue;
            other.state = "Dead";
            other.primary = false;
        }
    }
}

/// Returns what the metadata says about the shards.
CollectionClusterInfo list_replicas(const meta::CollectionRecord& record, PeerId self) {
    CollectionClusterInfo info;
    info.peer = self;
    info.shard_count = record.shards.size();
    for (const auto& placement : record.shards) {
        for (const auto& replica : placement.set.replicas) {
            if (replica.state == replication::ReplicaState::kDropped) continue;
            auto& list = replica.peer == self ? info.local : info.remote;
            list.push_back({placement.shard, placement.key, replica.peer,
                            replica_state_name(record, placement, replica)});
            list.back().primary = replica.in_sync && replica.peer == placement.set.primary;
        }
    }
    info.transfers = record.transfers;
    if (record.resharding && !record.resharding->over()) info.resharding = record.resharding;
    std::stable_sort(info.transfers.begin(), info.transfers.end(),
                     [](const auto& a, const auto& b) { return a.key.shard < b.key.shard; });
    return info;
}

void add_local_state(ShardReplicaInfo& replica, shard::ShardInfo state) {
    replica.points = state.points;
    replica.waiting = state.queue_length;
    replica.applied = state.applied;
    replica.deferred = state.deferred_points;
    replica.catching_up_replicas = std::move(state.catching_up_replicas);
    replica.vectors = std::move(state.vectors);
    replica.disk_bytes = state.disk_bytes;
    replica.optimizing = state.optimizing;
}

/// Returns the stage of a replica that is catching up from the log.
std::optional<TransferStage> catch_up_stage(const ShardReplicaInfo& source, PeerId to) {
    for (const auto& replica : source.catching_up_replicas) {
        if (replica.peer == to)
            return TransferStage{TransferStage::Kind::kSending, replica.since, replica.done,
                                 replica.all};
    }
    return std::nullopt;
}

std::string_view status_of(const shard::ShardInfo& info) {
    if (!info.failure.empty()) return "red";
    return info.optimizing ? "yellow" : "green";
}

/// Replies with a local replica and its statistics, which are unset if it is not available.
/// Estimates the number of vectors by assuming that every point has all dense vectors.
void collect_stats(const collection::Collection& local, ShardId shard, const Deadline& deadline,
                   Reply<ShardReplicaInfo> reply) {
    const auto client = local.here(shard);
    if (!client) return reply(ShardReplicaInfo{shard});
    client->info(
        {deadline}, [client, shard, vector_names = local.config()->params.vectors.by_name.size(),
                     deadline, reply = std::move(reply)](Result<shard::ShardInfo> info) mutable {
            ShardReplicaInfo replica{shard};
            if (!info.ok()) return reply(std::move(replica));
            replica.stats = {.points = info->points,
                             .vectors = info->points * vector_names,
                             .optimized = info->indexed_vectors,
                             .status = std::string(status_of(*info))};
            add_local_state(replica, *std::move(info));
            client->sizes({deadline}, [replica = std::move(replica), reply = std::move(reply)](
                                          const Result<model::StoredSizes>& sizes) mutable {
                if (sizes.ok()) {
                    replica.stats->vector_bytes = sizes->vector_bytes;
                    replica.stats->payload_bytes = sizes->payload_bytes;
                }
                reply(std::move(replica));
            });
        });
}

/// The replicas of a peer that does not respond stay without statistics.
void add_remote_stats(PeerCalls* calls, const CollectionIncarnation& id, CollectionClusterInfo info,
                      const Deadline& deadline, Reply<CollectionClusterInfo> reply) {
    if (calls == nullptr) return reply(std::move(info));
    std::set<PeerId> peers;
    for (const auto& replica : info.remote)
        peers.insert(replica.peer);
    kReplicaStatsMethod.broadcast(
        calls, std::vector<PeerId>(peers.begin(), peers.end()), id, deadline,
        [info = std::move(info), reply = std::move(reply)](const auto& responses) mutable {
            for (const auto& [peer, report] : responses) {
                if (report.ok()) merge_replica_stats(info, peer, *report);
            }
            reply(std::move(info));
        });
}

}  // namespace

std::string_view replica_state_name(const meta::CollectionRecord& record,
                                    const meta::ShardPlacement& placement,
                                    const replication::ReplicaRecord& replica) {
    using meta::ShardStage;
    using replication::ReplicaState;
    if (replica.in_sync && replica.state == ReplicaState::kActive) {
        if (const auto state = resharding_state(record, placement); !state.empty()) return state;
        if (placement.stage == ShardStage::kActive) return "Active";
        if (placement.stage == ShardStage::kActiveRead) return "ActiveRead";
        return placement.stage == ShardStage::kAbandoned ? "Dead" : "Partial";
    }
    if (replica.state == ReplicaState::kDead) return "Dead";
    if (replica.state == ReplicaState::kListener) return "Listener";
    const auto listed = std::find_if(
        record.transfers.begin(), record.transfers.end(), [&](const meta::Transfer& transfer) {
            const auto& key = transfer.key;
            return key.shard == placement.shard && key.to == replica.peer && !key.to_shard;
        });
    if (listed == record.transfers.end())
        return replica.incarnation == replication::Incarnation(1) ? "Initializing" : "Partial";
    const bool by_records = listed->method == meta::TransferMethod::kStreamRecords;
    return by_records || listed->filled ? "Partial" : "Recovery";
}

std::string transfer_comment(const TransferStage& stage, bool incoming, std::uint64_t points,
                             TimePoint now) {
    using Kind = TransferStage::Kind;
    const auto seconds = std::chrono::duration<double>(now - stage.since).count();
    const auto text = [&](std::string_view name) {
        return fmt::format("{} ({:.2f}s)", name, seconds);
    };
    if (incoming) return text(stage.kind == Kind::kSent ? "restoring" : "downloading");
    if (stage.kind == Kind::kPreparing) return text("creating snapshot");
    if (stage.kind == Kind::kSent) return text("recovering");
    auto comment = text("transferring");
    if (stage.all == 0) return comment;
    // For a file transfer, the number of records is estimated from the bytes.
    const auto done = std::min(stage.done, stage.all);
    const auto fraction = static_cast<double>(done) / static_cast<double>(stage.all);
    comment +=
        fmt::format(" | Transferring records ({}/{})",
                    static_cast<std::uint64_t>(fraction * static_cast<double>(points)), points);
    if (done > 0) comment += fmt::format(", ETA: {:.2f}s", seconds * (1 - fraction) / fraction);
    return comment;
}

std::string_view transfer_stage(const meta::Transfer& transfer, const replication::ReplicaSet& set,
                                bool is_primary) {
    if (set.in_sync(transfer.key.to)) return "finalizing";
    if (transfer.filled) return "syncing queued updates";
    const bool by_snapshot = transfer.method == meta::TransferMethod::kSnapshot;
    return by_snapshot && is_primary ? "creating snapshot" : "transferring";
}

std::string ClusterInfoReader::timed_comment(const GlobalShardId& shard, PeerId to,
                                             std::string_view stage, TimePoint now) {
    constexpr auto kStageExpiry = std::chrono::minutes(2);
    const auto seen = seen_stages_.lock();
    std::erase_if(*seen, [&](const auto& entry) { return now - entry.second.last > kStageExpiry; });
    auto& seen_stage = (*seen)[{shard, to}];
    if (seen_stage.name != stage) seen_stage = {stage, now, now};
    seen_stage.last = now;
    const auto elapsed = std::max(now - seen_stage.first, Duration::zero());
    return fmt::format("{} ({:.2f}s)", stage, std::chrono::duration<double>(elapsed).count());
}

void ClusterInfoReader::add_transfer_comments(const meta::CollectionRecord& record,
                                              CollectionClusterInfo& info) {
    if (replication_ == nullptr) return;
    const auto now = SystemClock::instance().now();
    for (const auto& transfer : info.transfers) {
        const auto& key = transfer.key;
        const GlobalShardId shard{record.uid, record.incarnation, key.shard};
        auto stage = replication_->stage_of(shard, key);
        const auto replica = std::find_if(
            info.local.begin(), info.local.end(),
            [&](const ShardReplicaInfo& candidate) { return candidate.shard == key.shard; });
        auto points = replica == info.local.end() ? 0 : replica->points;
        // The target is restoring the files until it reports that it has been filled.
        const bool transferring_files =
            stage && (stage->kind != TransferStage::Kind::kSent || !transfer.filled);
        if (!transferring_files && !key.to_shard && replica != info.local.end()) {
            if (key.to != cluster_.self) stage = catch_up_stage(*replica, key.to);
            // The log shows no progress while a snapshot transfer waits for its files.
            const bool by_snapshot = transfer.method == meta::TransferMethod::kSnapshot;
            if (stage && by_snapshot && stage->done == 0 && key.from == cluster_.self)
                stage.reset();
        }
        const auto* placed = find_shard(record, key.shard);
        if (!stage && !key.to_shard && key.from == cluster_.self && placed != nullptr) {
            const auto& set = placed->set;
            const auto name = transfer_stage(transfer, set, set.primary == cluster_.self);
            info.comments.push_back(timed_comment(shard, key.to, name, now));
            continue;
        }
        if (key.to_shard && stage) points = stage->all;
        const bool incoming = key.to == cluster_.self && !key.to_shard;
        info.comments.push_back(stage ? transfer_comment(*stage, incoming, points, now)
                                      : std::string());
    }
}

void ClusterInfoReader::read(const std::string& name, bool digests, const Deadline& deadline,
                             Reply<CollectionClusterInfo> reply) {
    const auto found = resolve_collection(*cluster_.log, registry_, name);
    if (!found.ok()) return reply(found.error());
    const auto listed = list_replicas(*found->record, cluster_.self);
    const auto gather = Gather<shard::ShardInfo>::make(
        listed.local.size(),
        [this, info = listed, target = *found, digests, deadline,
         reply = std::move(reply)](Result<std::vector<shard::ShardInfo>> states) mutable {
            for (std::size_t i = 0; i < states->size(); ++i)
                add_local_state(info.local[i], std::move((*states)[i]));
            if (replication_ != nullptr)
                info.failed_transfers = replication_->resyncs().failures(target.record->uid);
            add_degraded_primaries(*target.local, info);
            add_transfer_comments(*target.record, info);
            if (!digests) return reply(std::move(info));
            add_digests(*target.record, *target.local, std::move(info), deadline, std::move(reply));
        });
    for (std::size_t i = 0; i < listed.local.size(); ++i)
        read_replica_info(found->local->here(listed.local[i].shard), deadline, gather->part(i));
}

void ClusterInfoReader::add_digests(const meta::CollectionRecord& record,
                                    const collection::Collection& local, CollectionClusterInfo info,
                                    const Deadline& deadline,
                                    Reply<CollectionClusterInfo> reply) const {
    auto entries = std::move(info.local);
    const auto gather = Gather<ShardReplicaInfo>::make(
        entries.size(), [info = std::move(info), reply = std::move(reply)](
                            Result<std::vector<ShardReplicaInfo>> completed) mutable {
            info.local = *std::move(completed);
            reply(std::move(info));
        });
    for (std::size_t i = 0; i < entries.size(); ++i) {
        auto& entry = entries[i];
        if (replication_ != nullptr)
            entry.last_scrub =
                replication_->scrubber().last_of({record.uid, record.incarnation, entry.shard});
        const auto replica = local.replica(entry.shard);
        if (!replica) {
            gather->part(i)(std::move(entry));
            continue;
        }
        if (const auto corruption = replica->corruption())
            entry.corruption = corruption->reason.message;
        // The digest is omitted if the scan takes too long or writes disturb it.
        replica->digest(TimedReply<shard::StateDigest>::make(
            [entry = std::move(entry),
             part = gather->part(i)](Result<shard::StateDigest> digest) mutable {
                if (digest.ok()) entry.digest = *digest;
                part(std::move(entry));
            },
            deadline, Error{ErrorCode::kTimeout, "timed out computing the digest"}));
    }
}

void ClusterInfoReader::register_handlers(CallTable& table) {
    kReplicaStatsMethod.serve(
        table, [this](PeerId, const CollectionIncarnation& id, const Deadline& deadline,
                      Reply<ReplicaStatsReport> reply) {
            report_local_replicas(id, deadline, std::move(reply));
        });
}

void ClusterInfoReader::report_local_replicas(const CollectionIncarnation& id,
                                              const Deadline& deadline,
                                              Reply<ReplicaStatsReport> reply) {
    const auto metadata = cluster_.log->published();
    meta::CollectionPtr current;
    for (const auto& [name, record] : metadata->state.collections()) {
        if (record->uid == id.uid && record->incarnation == id.incarnation) current = record;
    }
    const auto local = registry_.find(id.uid, id.incarnation);
    if (!current || !local) return reply(ReplicaStatsReport());
    const auto shards = local->local_shards();
    const auto gather = Gather<ShardReplicaInfo>::make(
        shards.size(), [this, current, reply = std::move(reply)](
                           Result<std::vector<ShardReplicaInfo>> replicas) mutable {
            CollectionClusterInfo info;
            info.local = *std::move(replicas);
            info.transfers = current->transfers;
            add_transfer_comments(*current, info);
            ReplicaStatsReport report;
            for (const auto& replica : info.local) {
                if (replica.stats) report.replicas.emplace_back(replica.shard, *replica.stats);
            }
            for (std::size_t i = 0; i < info.comments.size(); ++i)
                report.comments.emplace_back(info.transfers[i].key, std::move(info.comments[i]));
            reply(std::move(report));
        });
    std::size_t index = 0;
    for (const auto shard : shards)
        collect_stats(*local, shard, deadline, gather->part(index++));
}

void ClusterInfoReader::read_from_all_peers(const std::string& name, const Deadline& deadline,
                                            Reply<CollectionClusterInfo> reply) {
    const auto found = resolve_collection(*cluster_.log, registry_, name);
    if (!found.ok()) return reply(found.error());
    const CollectionIncarnation id{found->record->uid, found->record->incarnation};
    read(
        name, false, deadline,
        [this, id, deadline, reply = std::move(reply)](Result<CollectionClusterInfo> info) mutable {
            if (!info.ok()) return reply(std::move(info));
            report_local_replicas(
                id, deadline,
                [this, id, deadline, info = *std::move(info),
                 reply = std::move(reply)](const Result<ReplicaStatsReport>& own) mutable {
                    info.comments.clear();  // the reports include them
                    merge_replica_stats(info, cluster_.self, *own);
                    add_remote_stats(cluster_.calls, id, std::move(info), deadline,
                                     std::move(reply));
                });
        });
}

}  // namespace qdrantd::cluster
