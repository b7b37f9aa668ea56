// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/replicated_collections.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/placement/place_shards.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/config/collection_patch.hpp>
#include <qdrantd/model/validate.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint32_t kShardsMax = 1024;
/// How long a request for collection info waits for remote shards.
constexpr auto kInfoWait = std::chrono::seconds(2);
constexpr auto kMetadataReadWait = std::chrono::seconds(1);
constexpr std::size_t kWarningsMax = 20;

model::CollectionConfig config_of(const model::CreateCollection& request,
                                  const CollectionDefaults& defaults, std::size_t peers) {
    model::CollectionConfig config;
    auto& params = config.params;
    params.vectors = request.vectors;
    params.sparse_vectors = request.sparse_vectors;
    params.custom_sharding = request.custom_sharding;
    const auto automatic = request.custom_sharding
                               ? 1  // per shard key
                               : static_cast<std::uint32_t>(peers) * defaults.shard_number_per_node;
    params.shard_number = request.shard_number.value_or(defaults.shard_number.value_or(automatic));
    params.replication_factor = request.replication_factor.value_or(defaults.replication_factor);
    params.write_consistency_factor =
        request.write_consistency_factor.value_or(defaults.write_consistency_factor);
    params.on_disk_payload = request.on_disk_payload.value_or(defaults.on_disk_payload);
    params.payload_memory = request.payload_memory;
    if (!request.payload_memory && !request.on_disk_payload)
        params.payload_memory = defaults.payload_memory;
    params.id_tracker_memory = request.id_tracker_memory;
    config.hnsw = request.hnsw.applied_to(defaults.hnsw);
    config.optimizers = defaults.optimizers;
    request.optimizers.apply_to(config.optimizers);
    config.wal.wal_capacity_mb = request.wal_capacity_mb.value_or(defaults.wal.wal_capacity_mb);
    config.wal.wal_segments_ahead =
        request.wal_segments_ahead.value_or(defaults.wal.wal_segments_ahead);
    config.wal.wal_retain_closed =
        request.wal_retain_closed.value_or(defaults.wal.wal_retain_closed);
    for (auto& [name, vector] : params.vectors.by_name) {
        if (vector.on_disk || vector.memory) continue;
        vector.on_disk = defaults.vectors_on_disk;
        vector.memory = defaults.vectors_memory;
    }
    config.quantization = request.quantization ? request.quantization : defaults.quantization;
    config.strict_mode_json = defaults.strict_mode_json;
    config.metadata_json = request.metadata_json;
    return config;
}

CollectionInfo info_of(const meta::CollectionRecord& record, const shard::ShardInfo& state) {
    CollectionInfo info;
    info.config = record.config;
    info.points_count = state.points;
    info.indexed_vectors_count = state.indexed_vectors;
    info.segments_count = state.segments;
    info.update_queue_length = state.queue_length;
    info.last_operation = state.applied.value;
    if (record.config.optimizers.prevent_unoptimized.value_or(false))
        info.deferred_points = state.deferred_points;
    info.optimizer_error = state.failure;
    for (const auto& [path, reason] : state.failed_indexes) {
        if (!info.optimizer_error.empty()) break;
        info.optimizer_error =
            fmt::format("the payload index on `{}` was not built: {}", path.to_string(), reason);
    }
    if (!info.optimizer_error.empty()) {
        info.status = CollectionStatus::kRed;
    } else if (state.optimizing || state.pending_vectors > 0) {
        info.status = CollectionStatus::kYellow;
    }
    for (const auto& [path, schema] : record.schema) {
        const auto points = state.indexed_payloads.find(path);
        info.payload_schema[path] = {schema,
                                     points == state.indexed_payloads.end() ? 0 : points->second};
    }
    return info;
}

/// Clients wait for green, so a finding changes the status only if requests fail.
void add_findings(CollectionInfo& info, const std::vector<Finding>& findings) {
    for (const auto& finding : findings) {
        if (info.warnings.size() < kWarningsMax) info.warnings.push_back(finding.message);
        if (finding.severity != Severity::kUnavailable) continue;
        info.status = CollectionStatus::kRed;
        if (info.optimizer_error.empty()) info.optimizer_error = finding.message;
    }
}

void add_warnings(CollectionInfo& info, const std::vector<std::string>& warnings) {
    for (const auto& warning : warnings) {
        if (info.warnings.size() < kWarningsMax) info.warnings.push_back(warning);
    }
}

/// The number of collections once `added` exists. A staged collection and the collection that it
/// will replace count as one.
std::size_t count_with(const meta::State& state, std::string_view added) {
    std::set<std::string_view> names{meta::published_name(added)};
    for (const auto& [name, record] : state.collections())
        names.insert(meta::published_name(name));
    return names.size();
}

bool all_on(PeerId peer, const meta::CollectionRecord& record) {
    for (const auto& placement : record.shards) {
        if (!placement.is_only_on(peer)) return false;
    }
    return true;
}

}  // namespace

ReplicatedCollections::ReplicatedCollections(const Dependencies& deps)
    : deps_(deps),
      strand_(*deps_.control),
      others_(std::make_shared<PeerCatchUp>(deps_.transport, deps_.self, deps_.lease_remaining)),
      shards_({deps_.self, deps_.log, deps_.registry, &strand_, deps_.transport,
               [this](std::uint64_t uid, const MetaSnapshotPtr& metadata, Deadline deadline,
                      Reply<bool> reply) {
                   when_applied_on_peers(uid, metadata, deadline, std::move(reply));
               },
               deps_.transfers_enabled, deps_.default_method, deps_.stage_of, deps_.points_stage_of,
               deps_.calls, deps_.scrub_result_of, deps_.reports, deps_.resharding_enabled,
               deps_.failed_transfers_of}) {}

void ReplicatedCollections::when_applied_on_peers(std::uint64_t uid,
                                                  const MetaSnapshotPtr& metadata,
                                                  Deadline deadline, Reply<bool> reply) {
    auto on_reconciled = [others = others_, metadata, deadline,
                          reply = std::move(reply)](Result<bool> reconciled) mutable {
        if (!reconciled.ok()) {
            reply(std::move(reconciled));
            return;
        }
        others->wait(*metadata, deadline, [reply = std::move(reply)]() mutable { reply(true); });
    };
    // The change is committed, so it succeeds even if reconciliation misses the deadline.
    deps_.reconciler->when_reconciled(
        uid, metadata->index, deadline,
        TimedReply<bool>::make(std::move(on_reconciled), deadline, true));
}

void ReplicatedCollections::create(std::string name, model::CreateCollection request,
                                   Deadline deadline, Reply<bool> reply) {
    strand_.run_async<bool>(
        deadline, std::move(reply),
        [this, name = std::move(name), request = std::move(request),
         deadline](Reply<bool> on_done) {
            // No metadata makes an invalid request valid, so its rejection needs no quorum.
            const auto draft = plan(name, request);
            if (!draft.ok() && draft.error().code == ErrorCode::kValidation)
                return on_done(draft.error());
            after_read_barrier<bool>(
                deadline, std::move(on_done), [this, name, request, deadline](Reply<bool> current) {
                    propose_creation(name, request, deadline, std::move(current));
                });
        });
}

/// Replicated shards are pinned open, which limits how many this peer can host.
Status ReplicatedCollections::check_open_shard_capacity(
    const std::vector<meta::ShardPlacement>& shards) const {
    const auto replicated =
        std::count_if(shards.begin(), shards.end(), [this](const auto& placement) {
            return placement.has(deps_.self) && !placement.is_only_on(deps_.self);
        });
    if (replicated == 0 || !deps_.open_shards ||
        deps_.open_shards->could_keep_open(static_cast<std::size_t>(replicated)))
        return {};
    return Error{ErrorCode::kUnavailable,
                 fmt::format("this peer has too few file descriptors for {} more replicated shards",
                             replicated)};
}

Result<meta::CreateCollection> ReplicatedCollections::plan(
    const std::string& name, const model::CreateCollection& request) const {
    const auto metadata = deps_.log->published();
    const auto& state = metadata->state;
    const bool staged =
        meta::is_staged(name) && state.cluster_keys().contains(meta::restore_key_of(name));
    QD_TRY(model::validate_collection_name(staged ? meta::published_name(name) : name));
    if (state.collections().contains(name)) {
        return Error{ErrorCode::kAlreadyExists,
                     fmt::format("Collection `{}` already exists!", name)};
    }
    if (state.aliases().contains(name)) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format(
                "Can't create collection with name {}. Alias with the same name already exists",
                name)};
    }
    if (deps_.max_collections != 0 && count_with(state, name) > deps_.max_collections) {
        return Error{
            ErrorCode::kBadRequest,
            fmt::format("Can't create collection with name {}. Max collections limit reached: {}",
                        name, deps_.max_collections)};
    }
    const auto labels = PlacementLabels::of(state);
    const auto data_peers =
        std::count_if(state.peers().begin(), state.peers().end(),
                      [&](const auto& peer) { return !labels.witnesses.contains(peer.first); });
    if (data_peers == 0 && !state.peers().empty()) {
        return Error{ErrorCode::kBadRequest,
                     fmt::format("Can't create collection with name {}. Every peer is a witness, "
                                 "which has no replicas",
                                 name)};
    }
    const auto peers = std::max<std::size_t>(static_cast<std::size_t>(data_peers), 1);
    meta::CreateCollection change;
    change.name = name;
    change.incarnation = std::max<std::uint64_t>(Random::entropy(), 1);
    auto defaults = deps_.defaults;
    // A default that the request did not ask for must not make the entry unreadable for older
    // peers.
    if (!check_feature_version(meta::kFeatureVersionAllDataTypes).ok())
        defaults.quantization.reset();
    model::CollectionPatch limits;
    limits.strict_mode_json = request.strict_mode_json;
    QD_ASSIGN(change.config, model::apply_patch(config_of(request, defaults, peers), limits));
    QD_TRY(model::validate_config(change.config));
    QD_TRY(check_feature_version(meta::required_feature_version(change.config)));
    if (check_feature_version(meta::kFeatureVersionAllDataTypes).ok())
        change.config.created_at = SystemClock::instance().wall_micros();
    const auto& params = change.config.params;
    if (params.shard_number > kShardsMax) {
        return Error{ErrorCode::kBadInput, fmt::format("shard_number {} is above the limit of {}",
                                                       params.shard_number, kShardsMax)};
    }
    const auto keys = params.custom_sharding ? request.keys : model::ShardKeys();
    if (keys.size() > kShardsMax)
        return Error{ErrorCode::kBadInput, fmt::format("more than {} shards", kShardsMax)};
    const auto shards =
        params.custom_sharding ? static_cast<std::uint32_t>(keys.size()) : params.shard_number;
    change.shards = place_shards(state, deps_.self, shards, params.replication_factor);
    exclude_unresponsive_peers(change.shards, unresponsive_peers(state, deps_.transport));
    auto placement = change.shards.begin();
    if (request.numbers.size() == change.shards.size()) {
        for (const auto number : request.numbers)
            (placement++)->shard = number;
        placement = change.shards.begin();
    }
    for (const auto& [shard, key] : keys) {
        placement->shard = shard;
        placement->key = key;
        ++placement;
    }
    QD_TRY(check_open_shard_capacity(change.shards));
    return change;
}

void ReplicatedCollections::propose_creation(const std::string& name,
                                             const model::CreateCollection& request,
                                             Deadline deadline, Reply<bool> reply) {
    auto change = plan(name, request);
    if (!change.ok()) {
        reply(std::move(change).error());
        return;
    }
    const auto incarnation = change->incarnation;
    deps_.log->propose(std::move(*change), deadline,
                       [this, name = name, request = request, incarnation, deadline,
                        reply = std::move(reply)](Result<bool> created) mutable {
                           if (created.ok()) {
                               finish_creation(name, incarnation, deadline, std::move(reply));
                           } else if (created.error().code == ErrorCode::kPreconditionFailed &&
                                      !deadline.passed()) {
                               // A peer that was to host shards has left, so place them again.
                               create(std::move(name), std::move(request), deadline,
                                      std::move(reply));
                           } else {
                               reply(std::move(created));
                           }
                       });
}

void ReplicatedCollections::finish_creation(const std::string& name, std::uint64_t incarnation,
                                            Deadline deadline, Reply<bool> reply) {
    const auto metadata = deps_.log->published();
    const auto record = metadata->state.collection(name);
    if (!record || record->incarnation != incarnation) {  // already deleted again
        reply(true);
        return;
    }
    const bool all_local = all_on(deps_.self, *record);
    when_applied_on_peers(
        record->uid, metadata, deadline,
        [this, name, incarnation, all_local, deadline,
         reply = std::move(reply)](Result<bool> applied) mutable {
            // A shutdown needs no rollback, because the next start creates the shards.
            const bool failed = !applied.ok() && applied.error().code != ErrorCode::kUnavailable;
            if (!failed || !all_local) {
                reply(std::move(applied));
            } else {
                undo_creation(name, incarnation, applied.error(), deadline, std::move(reply));
            }
        });
}

/// Deletes a collection whose only replicas could not be created, unless its name has been reused.
void ReplicatedCollections::undo_creation(const std::string& name, std::uint64_t incarnation,
                                          const Error& reason, Deadline deadline,
                                          Reply<bool> reply) {
    strand_.run_async<bool>(
        Deadline::never(), std::move(reply),
        [this, name, incarnation, reason, deadline](Reply<bool> on_done) mutable {
            deps_.log->propose(
                meta::RemoveCollection{name, incarnation}, deadline,
                [name, reason, on_done = std::move(on_done)](const Result<bool>& removed) mutable {
                    if (!removed.ok()) {
                        log_warn("cluster", "collection_rollback_failed",
                                 "collection={} error={:?}", name, describe(removed.error()));
                    }
                    on_done(reason);
                });
        });
}

void ReplicatedCollections::patch(std::string name, model::CollectionPatch patch, Deadline deadline,
                                  Reply<bool> reply) {
    after_read_barrier<bool>(
        deadline, std::move(reply),
        [this, name = std::move(name), patch = std::move(patch), deadline](Reply<bool> on_done) {
            propose_patch(name, patch, deadline, std::move(on_done));
        });
}

Status ReplicatedCollections::check_feature_version(std::uint32_t needed) const {
    const bool standalone = deps_.transport == nullptr;
    if (standalone || needed <= deps_.log->published()->state.feature_version()) return {};
    return Error{ErrorCode::kPreconditionFailed,
                 "some peers of this cluster run a version that does not support this feature yet; "
                 "it can be used as soon as all of them have been upgraded and are reachable"};
}

void ReplicatedCollections::propose_patch(const std::string& name,
                                          const model::CollectionPatch& patch, Deadline deadline,
                                          Reply<bool> reply) {
    const auto resolved_name = deps_.registry->resolve(name);
    const auto record = deps_.log->published()->state.collection(resolved_name);
    auto config = record ? model::apply_patch(record->config, patch) : collection_not_found(name);
    if (!config.ok()) {
        reply(std::move(config).error());
        return;
    }
    if (auto valid = model::validate_config(*config); !valid.ok()) {
        reply(std::move(valid).error());
        return;
    }
    if (auto supported = check_feature_version(meta::required_feature_version(*config));
        !supported.ok()) {
        reply(std::move(supported).error());
        return;
    }
    deps_.log->propose(
        meta::SetCollectionConfig{resolved_name, record->config_version, std::move(*config),
                                  record->incarnation},
        deadline,
        [this, name = name, uid = record->uid, patch = patch, deadline,
         reply = std::move(reply)](Result<bool> set) mutable {
            if (!set.ok()) {
                reply(std::move(set));
            } else if (*set) {
                when_applied_on_peers(uid, deps_.log->published(), deadline, std::move(reply));
            } else {
                // A concurrent change won, so apply the patch to the new configuration.
                this->patch(std::move(name), std::move(patch), deadline, std::move(reply));
            }
        });
}

void ReplicatedCollections::remove(std::string name, Deadline deadline, Reply<bool> reply) {
    strand_.run_async<bool>(deadline, std::move(reply),
                            [this, name = std::move(name), deadline](Reply<bool> on_done) {
                                propose_removal(name, deadline, std::move(on_done));
                            });
}

void ReplicatedCollections::propose_removal(const std::string& name, Deadline deadline,
                                            Reply<bool> reply) {
    const auto record = deps_.log->published()->state.collection(name);
    // Even if the collection is unknown here, another peer may just have created it, so the log
    // decides.
    const auto uid = record ? record->uid : 0;
    deps_.log->propose(
        meta::RemoveCollection{name}, deadline,
        [this, uid, deadline, reply = std::move(reply)](Result<bool> removed) mutable {
            if (removed.ok() && *removed) {
                when_applied_on_peers(uid, deps_.log->published(), deadline, std::move(reply));
            } else {
                reply(std::move(removed));
            }
        });
}

void ReplicatedCollections::change_cluster(std::string name, CollectionClusterOperation operation,
                                           Deadline deadline, Reply<bool> reply) {
    after_read_barrier<bool>(deadline, std::move(reply),
                             [this, name = std::move(name), operation = std::move(operation),
                              deadline](Reply<bool> on_done) {
                                 shards_.change(name, operation, deadline, std::move(on_done));
                             });
}

void ReplicatedCollections::read_metadata(Task read) const {
    if (deps_.fence == nullptr || deps_.fence->is_open(MetadataFence::kAllCollections))
        return read();
    deps_.fence->wait(MetadataFence::kAllCollections, Deadline::after(kMetadataReadWait),
                      [read = std::move(read)](const Status& /*current*/) mutable { read(); });
}

void ReplicatedCollections::get(std::string name, Reply<CollectionInfo> reply) {
    read_metadata([this, name = std::move(name), reply = std::move(reply)]() mutable {
        describe_collection(name, std::move(reply));
    });
}

void ReplicatedCollections::describe_collection(const std::string& name,
                                                Reply<CollectionInfo> reply) {
    auto target = deps_.registry->find(name);
    const auto resolved_name = deps_.registry->resolve(name);
    const auto record = deps_.log->published()->state.collection(resolved_name);
    if (!target.ok() || !record) {
        reply(collection_not_found(name));
        return;
    }
    (*target)->info(Deadline::after(kInfoWait), [this, resolved_name, record, target = *target,
                                                 reply = std::move(reply)](
                                                    const Result<shard::ShardInfo>& state) mutable {
        if (!state.ok()) return reply(state.error());
        auto info = info_of(*record, *state);
        info.init_time_ms = static_cast<std::uint64_t>(deps_.reconciler->open_time(record->uid) /
                                                       std::chrono::milliseconds(1));
        add_warnings(info, partial_restore_warnings(deps_.log->published()->state, *record));
        if (deps_.findings_of) add_findings(info, deps_.findings_of(resolved_name));
        if (deps_.warnings_of) add_warnings(info, deps_.warnings_of(record->uid));
        reply(std::move(info));
    });
}

void ReplicatedCollections::list(Reply<std::vector<std::string>> reply) {
    read_metadata([this, reply = std::move(reply)]() mutable {
        const auto table = deps_.registry->table();
        std::vector<std::string> names;
        for (const auto& [name, target] : table->collections)
            names.push_back(name);
        reply(std::move(names));
    });
}

void ReplicatedCollections::exists(std::string name, Reply<bool> reply) {
    read_metadata([this, name = std::move(name), reply = std::move(reply)]() mutable {
        reply(!deps_.registry->resolve(name).empty());
    });
}

}  // namespace qdrantd::cluster
