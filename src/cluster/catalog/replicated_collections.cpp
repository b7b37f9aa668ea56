// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/replicated_collections.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/health/health_monitor.hpp>
#include <qdrantd/cluster/placement/place_shards.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/cluster/snapshots/partial_restore.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/config/collection_patch.hpp>
#include <qdrantd/model/validate.hpp>

#include "cluster/node/replication_subsystem.hpp"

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

meta::AliasAction to_meta(AliasAction action) {
    struct Convert {
        meta::AliasAction operator()(CreateAlias& create) const {
            return meta::PutAlias{std::move(create.alias_name), std::move(create.collection_name)};
        }
        meta::AliasAction operator()(DeleteAlias& removal) const {
            return meta::RemoveAlias{std::move(removal.alias_name)};
        }
        meta::AliasAction operator()(RenameAlias& rename) const {
            return meta::RenameAlias{std::move(rename.old_alias_name),
                                     std::move(rename.new_alias_name)};
        }
    };
    return std::visit(Convert{}, action);
}

/// The UUID is derived from the incarnation and the shard number, so that it is stable.
model::PointId uuid_of_shard(std::uint64_t incarnation, ShardId shard) {
    std::array<std::uint8_t, 16> bytes{};
    for (std::size_t i = 0; i < 8; ++i)
        bytes[i] = static_cast<std::uint8_t>(incarnation >> (56 - 8 * i));
    for (std::size_t i = 0; i < 4; ++i)
        bytes[12 + i] = static_cast<std::uint8_t>(shard.value >> (24 - 8 * i));
    return model::PointId::uuid(bytes);
}

}  // namespace

ReplicatedCollections::ReplicatedCollections(const Dependencies& deps)
    : deps_(deps),
      changes_(deps.cluster, *deps.control, *deps.reconciler,
               deps.replication != nullptr ? deps.replication->lease_remaining() : nullptr),
      schema_({deps.cluster, deps.registry, &changes_, deps.quota}),
      shards_({.cluster = deps.cluster,
               .registry = deps.registry,
               .changes = &changes_,
               .reports = deps.reports,
               .default_method =
                   deps.options->transfer_method.value_or(meta::TransferMethod::kSnapshot),
               .transfers_enabled = deps.replication != nullptr,
               .resharding_enabled = deps.options->resharding}),
      cluster_info_(deps.cluster, *deps.registry, deps.replication) {}

void ReplicatedCollections::create(std::string name, model::CreateCollection request,
                                   Deadline deadline, Reply<bool> reply) {
    changes_.run(deadline, std::move(reply),
                 [this, name = std::move(name), request = std::move(request),
                  deadline](Reply<bool> on_done) {
                     // No metadata makes an invalid request valid, so its rejection needs no
                     // quorum.
                     const auto draft = plan(name, request);
                     if (!draft.ok() && draft.error().code == ErrorCode::kValidation)
                         return on_done(draft.error());
                     changes_.after_read_barrier(
                         deadline, std::move(on_done),
                         std::bind_front(&ReplicatedCollections::propose_creation, this, name,
                                         request, deadline));
                 });
}

/// Replicated shards are pinned open, which limits how many this peer can host.
Status ReplicatedCollections::check_open_shard_capacity(
    const std::vector<meta::ShardPlacement>& shards) const {
    const auto replicated =
        std::count_if(shards.begin(), shards.end(), [this](const auto& placement) {
            return placement.has(deps_.cluster.self) && !placement.is_only_on(deps_.cluster.self);
        });
    if (replicated == 0 || deps_.open_shards == nullptr ||
        deps_.open_shards->could_keep_open(static_cast<std::size_t>(replicated)))
        return {};
    return Error{ErrorCode::kUnavailable,
                 fmt::format("this peer has too few file descriptors for {} more replicated shards",
                             replicated)};
}

Status ReplicatedCollections::check_new_name(const meta::State& state,
                                             const std::string& name) const {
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
    if (const auto limit = deps_.options->max_collections;
        limit != 0 && count_with(state, name) > limit) {
        return Error{
            ErrorCode::kBadRequest,
            fmt::format("Can't create collection with name {}. Max collections limit reached: {}",
                        name, limit)};
    }
    return {};
}

Result<meta::CreateCollection> ReplicatedCollections::plan(
    const std::string& name, const model::CreateCollection& request) const {
    const auto metadata = deps_.cluster.log->published();
    const auto& state = metadata->state;
    QD_TRY(check_new_name(state, name));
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
    auto defaults = deps_.options->defaults;
    // A default that the request did not ask for must not make the entry unreadable for older
    // peers.
    const bool upgraded = deps_.cluster.supports(meta::kFeatureVersionAllDataTypes);
    if (!upgraded) defaults.quantization.reset();
    model::CollectionPatch limits;
    limits.strict_mode_json = request.strict_mode_json;
    QD_ASSIGN(change.config, model::apply_patch(config_of(request, defaults, peers), limits));
    QD_TRY(changes_.check_config(change.config));
    if (upgraded) change.config.created_at = SystemClock::instance().wall_micros();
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
    change.shards = place_shards(state, deps_.cluster.self, shards, params.replication_factor);
    exclude_unresponsive_peers(change.shards, unresponsive_peers(state, deps_.cluster.transport));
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
    if (!change.ok()) return reply(std::move(change).error());
    const auto incarnation = change->incarnation;
    deps_.cluster.log->propose(
        std::move(*change), deadline,
        [this, name, request, incarnation, deadline,
         reply = std::move(reply)](Result<bool> created) mutable {
            if (created.ok()) return finish_creation(name, incarnation, deadline, std::move(reply));
            // A peer that was to host shards has left, so place them again.
            if (created.error().code == ErrorCode::kPreconditionFailed && !deadline.passed())
                return create(name, request, deadline, std::move(reply));
            reply(std::move(created));
        });
}

void ReplicatedCollections::finish_creation(const std::string& name, std::uint64_t incarnation,
                                            Deadline deadline, Reply<bool> reply) {
    const auto metadata = deps_.cluster.log->published();
    const auto record = metadata->state.collection(name);
    if (!record || record->incarnation != incarnation) return reply(true);  // already deleted again
    const bool all_local = std::ranges::all_of(record->shards, [this](const auto& placement) {
        return placement.is_only_on(deps_.cluster.self);
    });
    changes_.when_applied(
        record->uid, metadata, deadline,
        [this, name, incarnation, all_local, deadline,
         reply = std::move(reply)](Result<bool> applied) mutable {
            // A shutdown needs no rollback, because the next start creates the shards.
            const bool failed = !applied.ok() && applied.error().code != ErrorCode::kUnavailable;
            if (!failed || !all_local) return reply(std::move(applied));
            undo_creation(name, incarnation, applied.error(), deadline, std::move(reply));
        });
}

/// Deletes a collection whose only replicas could not be created, unless its name has been reused.
void ReplicatedCollections::undo_creation(const std::string& name, std::uint64_t incarnation,
                                          const Error& reason, Deadline deadline,
                                          Reply<bool> reply) {
    changes_.run(
        Deadline::never(), std::move(reply),
        [this, name, incarnation, reason, deadline](Reply<bool> on_done) mutable {
            deps_.cluster.log->propose(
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
    changes_.after_read_barrier(deadline, std::move(reply),
                                std::bind_front(&ReplicatedCollections::propose_patch, this,
                                                std::move(name), std::move(patch), deadline));
}

void ReplicatedCollections::propose_patch(const std::string& name,
                                          const model::CollectionPatch& patch, Deadline deadline,
                                          Reply<bool> reply) {
    const auto target = find(name);
    if (!target.ok()) return reply(target.error());
    const auto& record = *target->record;
    auto config = model::apply_patch(record.config, patch);
    if (!config.ok()) return reply(std::move(config).error());
    if (auto valid = changes_.check_config(*config); !valid.ok())
        return reply(std::move(valid).error());
    deps_.cluster.log->propose(meta::SetCollectionConfig{target->name, record.config_version,
                                                         std::move(*config), record.incarnation},
                               deadline,
                               [this, name, uid = record.uid, patch, deadline,
                                reply = std::move(reply)](Result<bool> set) mutable {
                                   if (!set.ok()) return reply(std::move(set));
                                   // A concurrent change won, so apply the patch to the new
                                   // configuration.
                                   if (!*set)
                                       return this->patch(name, patch, deadline, std::move(reply));
                                   changes_.when_applied(uid, deps_.cluster.log->published(),
                                                         deadline, std::move(reply));
                               });
}

void ReplicatedCollections::remove(std::string name, Deadline deadline, Reply<bool> reply) {
    changes_.run(
        deadline, std::move(reply),
        std::bind_front(&ReplicatedCollections::propose_removal, this, std::move(name), deadline));
}

void ReplicatedCollections::propose_removal(const std::string& name, Deadline deadline,
                                            Reply<bool> reply) {
    const auto record = deps_.cluster.log->published()->state.collection(name);
    // Even if the collection is unknown here, another peer may just have created it, so the log
    // decides.
    const auto uid = record ? record->uid : 0;
    deps_.cluster.log->propose(
        meta::RemoveCollection{name}, deadline,
        [this, uid, deadline, reply = std::move(reply)](Result<bool> removed) mutable {
            if (!removed.ok() || !*removed) return reply(std::move(removed));
            changes_.when_applied(uid, deps_.cluster.log->published(), deadline, std::move(reply));
        });
}

void ReplicatedCollections::update_aliases(std::vector<AliasAction> actions, Deadline deadline,
                                           Reply<bool> reply) {
    meta::ChangeAliases change;
    for (auto& action : actions)
        change.actions.push_back(to_meta(std::move(action)));
    changes_.run(deadline, std::move(reply),
                 [this, change = std::move(change), deadline](Reply<bool> on_done) {
                     deps_.cluster.log->propose(
                         change, deadline,
                         changes_.peers().acknowledge(deadline, std::move(on_done)));
                 });
}

void ReplicatedCollections::create_field_index(std::string collection, model::JsonPath path,
                                               model::FieldSchema schema, bool wait,
                                               Deadline deadline,
                                               Reply<model::UpdateResult> reply) {
    auto validated = model::validate_field_index(path, std::move(schema));
    if (!validated.ok()) return reply(std::move(validated).error());
    schema_.change_index(
        {std::move(collection), std::move(path), *std::move(validated), wait, deadline},
        std::move(reply));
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
    const auto found = find(name);
    if (!found.ok()) return reply(found.error());
    found->local->info(
        Deadline::after(kInfoWait), [this, target = *found, reply = std::move(reply)](
                                        const Result<shard::ShardInfo>& state) mutable {
            if (!state.ok()) return reply(state.error());
            const auto& record = *target.record;
            auto info = info_of(record, *state);
            info.init_time_ms = static_cast<std::uint64_t>(deps_.reconciler->open_time(record.uid) /
                                                           std::chrono::milliseconds(1));
            add_warnings(info,
                         partial_restore_warnings(deps_.cluster.log->published()->state, record));
            if (deps_.health != nullptr)
                add_findings(info, deps_.health->collection_findings(target.name));
            if (deps_.replication != nullptr)
                add_warnings(info, deps_.replication->log_merger().status_messages(record.uid));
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

void ReplicatedCollections::list_aliases(Reply<std::vector<AliasInfo>> reply) {
    read_metadata([this, reply = std::move(reply)]() mutable {
        const auto table = deps_.registry->table();
        std::vector<AliasInfo> aliases;
        for (const auto& [alias, target] : table->aliases)
            aliases.push_back({alias, target});
        reply(std::move(aliases));
    });
}

void ReplicatedCollections::list_collection_aliases(std::string collection,
                                                    Reply<std::vector<AliasInfo>> reply) {
    list_aliases([collection = std::move(collection),
                  reply = std::move(reply)](Result<std::vector<AliasInfo>> aliases) mutable {
        std::erase_if(*aliases,
                      [&](const AliasInfo& alias) { return alias.collection_name != collection; });
        reply(std::move(aliases));
    });
}

void ReplicatedCollections::shard_keys(std::string name,
                                       Reply<std::optional<std::vector<model::ShardKey>>> reply) {
    read_metadata([this, name = std::move(name), reply = std::move(reply)]() mutable {
        const auto target = find(name);
        if (!target.ok()) return reply(target.error());
        std::set<model::ShardKey> sorted;
        for (const auto& placement : target->record->shards) {
            if (placement.key) sorted.insert(*placement.key);
        }
        std::optional<std::vector<model::ShardKey>> keys;
        if (target->record->config.params.custom_sharding)
            keys.emplace(sorted.begin(), sorted.end());
        reply(std::move(keys));
    });
}

void ReplicatedCollections::shard_optimizations(std::string name, Deadline deadline,
                                                Reply<std::vector<ShardOptimizationInfo>> reply) {
    const auto target = find(name);
    if (!target.ok()) return reply(target.error());
    const auto local_ids = target->local->local_shards();
    auto gather = Gather<ShardOptimizationInfo>::make(local_ids.size(), std::move(reply));
    std::size_t part_index = 0;
    for (const auto shard : local_ids) {
        auto part = gather->part(part_index++);
        const auto id = uuid_of_shard(target->record->incarnation, shard);
        const auto replica = target->local->here(shard);
        if (!replica) {  // the shard has just been moved away
            part(ShardOptimizationInfo{id, shard});
            continue;
        }
        replica->info({deadline}, [id, shard, replica, part = std::move(part)](
                                      const Result<shard::ShardInfo>& info) mutable {
            if (!info.ok()) return part(info.error());
            part(ShardOptimizationInfo{id, shard, *info});
        });
    }
}

void ReplicatedCollections::memory(std::string name, Deadline deadline,
                                   Reply<model::MemoryReport> reply) {
    const auto target = deps_.registry->find(name);
    if (!target.ok()) return reply(target.error());
    (*target)->local_memory_usage(deadline, std::move(reply));
}

}  // namespace qdrantd::cluster
