// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/state.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/meta/feature_version.hpp>

#include "meta/rules/point_migration_rules.hpp"
#include "meta/rules/resharding_rules.hpp"
#include "meta/rules/shard_rules.hpp"

namespace qdrantd::meta {

namespace {

Error collection_not_found(std::string_view name) {
    return {ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)};
}
Error already_exists(std::string_view name) {
    return {ErrorCode::kAlreadyExists, fmt::format("Collection `{}` already exists!", name)};
}

bool matches_incarnation(std::uint64_t incarnation, const CollectionRecord& record) {
    return incarnation == 0 || incarnation == record.incarnation;
}

bool has_replica(const CollectionRecord& record, PeerId peer) {
    return std::any_of(record.shards.begin(), record.shards.end(),
                       [peer](const auto& placement) { return placement.has(peer); });
}

}  // namespace

model::ShardKeys CollectionRecord::keys() const {
    model::ShardKeys keys;
    for (const auto& placement : shards) {
        if (placement.key) keys.emplace(placement.shard, *placement.key);
    }
    return keys;
}

/// Applies one command, returns its result, and records the deltas.
struct State::Applier {
    State& state;
    std::vector<Delta>& deltas;
    std::uint64_t term;  // The term of the Raft entry.

    Result<bool> operator()(const NoOp&) const { return true; }

    Result<bool> operator()(const PutPeer& change) const {
        if (state.removed_peers_->contains(change.peer)) {
            return Error{
                ErrorCode::kBadRequest,
                fmt::format(
                    "peer {} was removed from the cluster and cannot come back under this id",
                    change.peer.value)};
        }
        const auto known = state.peers_->find(change.peer);
        if (known != state.peers_->end() && known->second == change.uri) return true;
        state.peers_.edit()[change.peer] = change.uri;
        deltas.emplace_back(PeersChanged{});
        return true;
    }

    Result<bool> operator()(const AdmitPeer& change) const {
        if (state.removed_peers_->contains(change.peer)) {
            state.removed_peers_.edit().erase(change.peer);
        }
        if (state.admitted_at(change.peer) != state.next_uid_)
            state.admitted_.edit()[change.peer] = state.next_uid_;
        return (*this)(PutPeer{change.peer, change.uri});
    }

    Result<bool> operator()(const RemovePeer& change) const {
        const bool known = state.peers_->contains(change.peer);
        if (!known && !state.has_replicas(change.peer)) return false;
        if (known) {
            state.peers_.edit().erase(change.peer);
            state.removed_peers_.edit().insert(change.peer);
        }
        if (state.admitted_->contains(change.peer)) state.admitted_.edit().erase(change.peer);
        if (state.starts_->contains(change.peer)) state.starts_.edit().erase(change.peer);
        deltas.emplace_back(PeersChanged{});
        for (const auto& [name, record] : *state.collections_) {
            if (has_replica(*record, change.peer)) deltas.emplace_back(PlacementChanged{name});
        }
        for (const auto& delta : deltas) {
            const auto* changed = std::get_if<PlacementChanged>(&delta);
            if (changed == nullptr) continue;
            auto& record = edit(changed->name);
            for (auto& placement : record.shards)
                (void)drop_replica_from_set(placement.set, change.peer, *state.starts_);
            end_transfers(record, [&change](const Transfer& transfer) {
                return transfer.key.from == change.peer || transfer.key.to == change.peer;
            });
            reconcile_transfers(record, *state.starts_);
        }
        return true;
    }

    /// Replaces the record with a private clone and returns that. REQUIRES: the collection exists.
    [[nodiscard]] CollectionRecord& edit(const std::string& name) const {
        auto& slot = state.collections_.edit().at(name);
        auto clone = std::make_shared<CollectionRecord>(*slot);
        auto& record = *clone;
        slot = std::move(clone);
        return record;
    }

    Result<bool> operator()(const CreateCollection& change) const {
        if (state.collections_->contains(change.name)) return already_exists(change.name);
        if (is_staged(change.name) && !state.cluster_keys_->contains(restore_key_of(change.name))) {
            return Error{ErrorCode::kCancelled,
                         fmt::format("the restore of collection `{}` was rolled back",
                                     published_name(change.name))};
        }
        if (state.aliases_->contains(change.name)) {
            return Error{
                ErrorCode::kBadInput,
                fmt::format(
                    "Can't create collection with name {}. Alias with the same name already exists",
                    change.name)};
        }
        for (const auto& placement : change.shards) {
            for (const auto peer : placement.peers()) {
                if (state.removed_peers_->contains(peer)) {
                    return Error{ErrorCode::kPreconditionFailed,
                                 fmt::format("peer {}, which was to have shard {}, was removed",
                                             peer.value, placement.shard.value)};
                }
            }
        }
        CollectionRecord record;
        record.uid = state.next_uid_++;
        record.incarnation = change.incarnation;
        record.config = change.config;
        record.shards = change.shards;
        record.next_shard = next_shard_after(change.shards);
        // Match a collection whose keys were created after the collection itself.
        if (change.config.params.custom_sharding && !change.shards.empty()) record.keys_version = 1;
        for (auto& placement : record.shards)
            init_replica_set(placement.set, change.config,
                             {*state.peers_, *state.starts_, state.first_epoch_});
        state.collections_.edit()[change.name] =
            std::make_shared<const CollectionRecord>(std::move(record));
        deltas.emplace_back(CollectionCreated{change.name});
        return true;
    }

    Result<bool> operator()(const SetCollectionConfig& change) const {
        const auto found = state.collections_->find(change.name);
        if (found == state.collections_->end()) return collection_not_found(change.name);
        if (found->second->incarnation != change.incarnation ||
            found->second->config_version != change.expected_version) {
            return false;  // A concurrent change came first.
        }
        auto& record = edit(change.name);
        record.config = change.config;
        ++record.config_version;
        deltas.emplace_back(CollectionConfigChanged{change.name});
        const auto factor = change.config.params.write_consistency_factor;
        bool sets_changed = false;
        for (auto& placement : record.shards) {
            if (placement.set.write_consistency_factor == factor) continue;
            placement.set.write_consistency_factor = factor;
            ++placement.set.version.value;  // Replicas accept only newer versions.
            sets_changed = true;
        }
        if (sets_changed) deltas.emplace_back(PlacementChanged{change.name});
        return true;
    }

    Result<bool> operator()(const RemoveCollection& change) const {
        const auto found = state.collections_->find(change.name);
        if (found == state.collections_->end()) return false;
        if (!matches_incarnation(change.incarnation, *found->second)) return false;
        deltas.emplace_back(CollectionRemoved{change.name, found->second->uid});
        state.collections_.edit().erase(change.name);
        const auto refers_to_collection = [&change](const auto& alias) {
            return alias.second == change.name;
        };
        if (std::any_of(state.aliases_->begin(), state.aliases_->end(), refers_to_collection)) {
            std::erase_if(state.aliases_.edit(), refers_to_collection);
            deltas.emplace_back(AliasesChanged{});
        }
        return true;
    }

    Result<bool> operator()(const SetFieldIndex& change) const {
        const auto found = state.collections_->find(change.collection);
        if (found == state.collections_->end()) return collection_not_found(change.collection);
        if (!matches_incarnation(change.incarnation, *found->second)) return false;
        const auto& schema = found->second->schema;
        const auto known = schema.find(change.path);
        if (change.schema) {
            if (known != schema.end() && known->second == *change.schema) return true;
            edit(change.collection).schema.insert_or_assign(change.path, *change.schema);
        } else {
            if (known == schema.end()) return true;
            edit(change.collection).schema.erase(change.path);
        }
        deltas.emplace_back(FieldIndexChanged{change.collection, change.path});
        return true;
    }

    Result<bool> operator()(const ChangeAliases& change) const {
        Result<bool> result = true;
        for (const auto& action : change.actions) {
            result = std::visit(*this, action);
            if (!result.ok()) break;
        }
        deltas.emplace_back(AliasesChanged{});
        return result;
    }
    Result<bool> operator()(const PutAlias& action) const {
        if (!state.collections_->contains(action.collection))
            return collection_not_found(action.collection);
        if (state.collections_->contains(action.alias)) return already_exists(action.alias);
        state.aliases_.edit()[action.alias] = action.collection;
        return true;
    }
    Result<bool> operator()(const RemoveAlias& action) const {
        state.aliases_.edit().erase(action.alias);
        return true;
    }
    Result<bool> operator()(const RenameAlias& action) const {
        const auto found = state.aliases_->find(action.from);
        if (found == state.aliases_->end()) {
            return Error{ErrorCode::kNotFound,
                         fmt::format("Alias {} does not exists!", action.from)};
        }
        if (state.collections_->contains(action.to)) return already_exists(action.to);
        const auto target = found->second;
        auto& aliases = state.aliases_.edit();
        aliases.erase(action.from);
        aliases[action.to] = target;
        return true;
    }

    Result<bool> operator()(const PeerStarted& change) const {
        if (!state.peers_->contains(change.peer)) {
            return Error{ErrorCode::kPreconditionFailed,
                         fmt::format("peer {} is not a member of the cluster", change.peer.value)};
        }
        const auto known = start_of(*state.starts_, change.peer);
        if (known == change.start) return true;
        state.starts_.edit()[change.peer] = change.start;
        deltas.emplace_back(PeerStartsChanged{});
        return true;
    }

    Result<bool> operator()(const ChangeReplicas& change) const {
        bool applied = false;
        for (const auto& item : change.changes) {
            auto set_change = item.change;
            if (term != change.lease_term) set_change.lease_ms = kLongestLeaseMs;
            if (!change_set(item, set_change)) continue;
            applied = true;
            const Delta delta = PlacementChanged{item.collection};
            if (std::find(deltas.begin(), deltas.end(), delta) == deltas.end())
                deltas.push_back(delta);
        }
        return applied;
    }

    /// Returns false if the change is void.
    [[nodiscard]] bool change_set(const ReplicaChange& item,
                                  const replication::SetChange& change) const {
        const auto found = state.collections_->find(item.collection);
        if (found == state.collections_->end() || item.incarnation != found->second->incarnation)
            return false;
        const auto& shards = found->second->shards;
        const auto it = std::find_if(shards.begin(), shards.end(), [&item](const auto& shard) {
            return shard.shard == item.shard;
        });
        if (it == shards.end() || !may_have_replica(change)) return false;
        auto set = it->set;
        const auto* before = set.find(change.peer);
        const bool was_dead =
            before != nullptr && before->state == replication::ReplicaState::kDead;
        if (!replication::apply(set, change)) return false;
        const auto position = static_cast<std::size_t>(it - shards.begin());
        auto& record = edit(item.collection);
        auto& placement = record.shards[position];
        placement.set = std::move(set);
        const bool recovers = was_dead && change.kind == replication::ChangeKind::kSetState &&
                              change.state == replication::ReplicaState::kCatchingUp;
        if (recovers) add_recovery_transfer(record, placement, change.peer);
        reconcile_transfers(record, *state.starts_);
        return true;
    }

    Result<bool> operator()(const CreateShardKey& change) const { return apply_rules(change); }
    Result<bool> operator()(const RemoveShardKey& change) const { return apply_rules(change); }
    Result<bool> operator()(const StartTransfer& change) const { return apply_rules(change); }
    Result<bool> operator()(const AbortTransfer& change) const { return apply_rules(change); }
    Result<bool> operator()(const RestartTransfer& change) const { return apply_rules(change); }
    Result<bool> operator()(const DropReplica& change) const { return apply_rules(change); }
    Result<bool> operator()(const SetShardStage& change) const { return apply_rules(change); }
    Result<bool> operator()(const MarkTransferFilled& change) const { return apply_rules(change); }
    Result<bool> operator()(const StartResharding& change) const { return apply_rules(change); }
    Result<bool> operator()(const StepResharding& change) const { return apply_rules(change); }
    Result<bool> operator()(const AbortResharding& change) const { return apply_rules(change); }

    /// Applies a change to one record atomically.
    template <typename RecordChange>
    Result<bool> apply_rules(const RecordChange& change) const {
        const auto found = state.collections_->find(change.collection);
        if (found == state.collections_->end()) return collection_not_found(change.collection);
        if (!matches_incarnation(change.incarnation, *found->second)) return false;
        auto record = std::make_shared<CollectionRecord>(*found->second);
        QD_ASSIGN(
            const bool changed,
            meta::apply(*record, change, {*state.peers_, *state.starts_, state.first_epoch_}));
        if (!changed) return false;
        state.collections_.edit()[change.collection] = std::move(record);
        deltas.emplace_back(PlacementChanged{change.collection});
        return true;
    }

    /// Only a cluster member may get a replica or become primary.
    [[nodiscard]] bool may_have_replica(const replication::SetChange& change) const {
        using replication::ChangeKind;
        if (change.kind == ChangeKind::kRemove) return true;
        if (change.kind == ChangeKind::kSetState &&
            change.state == replication::ReplicaState::kDropped)
            return true;
        return state.peers_->contains(change.peer);
    }

    Result<bool> operator()(const RaiseFeatureVersion& change) const {
        const auto supports_version = [&change](const auto& member) {
            return std::find(change.peers.begin(), change.peers.end(), member.first) !=
                   change.peers.end();
        };
        if (!std::all_of(state.peers_->begin(), state.peers_->end(), supports_version))
            return false;
        if (change.feature_version <= state.feature_version_) return true;
        state.feature_version_ = change.feature_version;
        deltas.emplace_back(PeersChanged{});
        return true;
    }

    Result<bool> operator()(const SetClusterKey& change) const {
        if (change.value_json) {
            state.cluster_keys_.edit()[change.key] = *change.value_json;
        } else {
            if (!state.cluster_keys_->contains(change.key)) return false;
            state.cluster_keys_.edit().erase(change.key);
        }
        deltas.emplace_back(ClusterKeysChanged{});
        return true;
    }

    Result<bool> operator()(const FinishRestore& change) const {
        const auto key = restore_key(change.restore);
        if (!state.cluster_keys_->contains(key)) return false;
        std::map<std::string, CollectionPtr> staged;
        for (const auto& [name, record] : *state.collections_) {
            if (is_staged(name) && restore_key_of(name) == key) staged.emplace(name, record);
        }
        if (change.commit) QD_TRY(check_commit(change, staged));
        for (const auto& [name, record] : staged) {
            if (change.commit) {
                publish_staged(name, *record);
            } else {
                QD_TRY((*this)(RemoveCollection{name}));
            }
        }
        if (change.commit) {
            for (const auto& [alias, collection] : change.aliases)
                ignore_result((*this)(PutAlias{alias, collection}), "a collection keeps its name");
            deltas.emplace_back(AliasesChanged{});
            for (const auto& [other_key, value] : change.cluster_keys)
                state.cluster_keys_.edit()[other_key] = value;
        }
        return (*this)(SetClusterKey{key, std::nullopt});
    }

    [[nodiscard]] Status check_commit(const FinishRestore& change,
                                      const std::map<std::string, CollectionPtr>& staged) const {
        if (staged.size() != change.collections) {
            return Error{ErrorCode::kCancelled,
                         "a staged collection was deleted during the restore; restore again"};
        }
        for (const auto& [name, record] : staged) {
            const std::string published(published_name(name));
            const bool exists = state.collections_->contains(published);
            if (state.aliases_->contains(published) || (exists && !change.overwrite))
                return already_exists(published);
        }
        return {};
    }

    /// The record keeps its uid, and with it its files and replicas. Aliases refer to names, so
    /// those of the replaced collection lead to the restored one.
    void publish_staged(const std::string& name, const CollectionRecord& record) const {
        const std::string published(published_name(name));
        auto& collections = state.collections_.edit();
        auto& slot = collections[published];
        if (slot) deltas.emplace_back(CollectionRemoved{published, slot->uid});
        // Observers that cache the name detect a change by the address of the record.
        slot = std::make_shared<const CollectionRecord>(record);
        collections.erase(name);
        for (auto& [alias, collection] : state.aliases_.edit()) {
            if (collection == name) collection = published;
        }
        deltas.emplace_back(CollectionCreated{published});
    }
};

Outcome State::apply(const Command& command, std::uint64_t term) {
    const bool has_id = command.id != ProposalId{};
    if (has_id) {
        if (const auto* earlier = proposal_results_.find(command.id))
            return {earlier->result(), {}};
    }
    Outcome outcome;
    outcome.result = std::visit(Applier{*this, outcome.deltas, term}, command.change);
    if (!has_id) return outcome;

    ProposalResult entry{command.id};
    if (outcome.result.ok()) {
        entry.changed = *outcome.result;
    } else {
        entry.error_code = static_cast<std::uint8_t>(outcome.result.error().code);
        entry.error = outcome.result.error().message;
    }
    proposal_results_.add(std::move(entry));
    return outcome;
}

CollectionPtr State::collection(const std::string& name) const {
    const auto found = collections_->find(name);
    return found == collections_->end() ? nullptr : found->second;
}

std::uint64_t State::admitted_at(PeerId peer) const {
    const auto found = admitted_->find(peer);
    return found == admitted_->end() ? 0 : found->second;
}

replication::ProcessStart State::started(PeerId peer) const { return start_of(*starts_, peer); }

bool State::has_replicas(PeerId peer) const {
    return std::any_of(collections_->begin(), collections_->end(),
                       [peer](const auto& item) { return has_replica(*item.second, peer); });
}

void State::found_cluster(PeerId self, const std::string& uri) {
    remove_other_peers(self, uri);
    feature_version_ = kCurrentFeatureVersion;
    admitted_ = {};
    for (auto& [name, slot] : collections_.edit()) {
        auto record = std::make_shared<CollectionRecord>(*slot);
        for (auto& placement : record->shards)
            keep_only_replica(placement.set, self);
        end_transfers(*record, [](const Transfer&) { return true; });
        slot = std::move(record);
    }
}

void State::become_standalone(PeerId self) {
    // Keep the admission, so that shards of older collections are not recreated empty.
    const auto admitted = admitted_at(self);
    found_cluster(self, "");
    if (admitted != 0) admitted_.edit()[self] = admitted;
    peers_ = {};
}

void State::become_only_peer(PeerId self, const std::string& uri) {
    remove_other_peers(self, uri);
    feature_version_ = kCurrentFeatureVersion;
    for (const auto& [name, record] : *collections_) {
        for (const auto& placement : record->shards)
            first_epoch_ = std::max(first_epoch_, placement.set.epoch);
    }
    first_epoch_ = first_epoch_after_reinit(first_epoch_, self);
    for (auto& [name, slot] : collections_.edit()) {
        auto record = std::make_shared<CollectionRecord>(*slot);
        for (auto& placement : record->shards)
            placement.set.epoch = first_epoch_;
        slot = std::move(record);
    }
}

/// Afterwards, no shard has an active primary.
void State::remove_other_peers(PeerId self, const std::string& uri) {
    peers_ = SharedTable(std::map<PeerId, std::string>{{self, uri}});
    removed_peers_ = {};
    const auto admitted = admitted_at(self);
    admitted_ = {};
    if (admitted != 0) admitted_.edit()[self] = admitted;
    starts_ = {};
    for (auto& [name, slot] : collections_.edit()) {
        auto record = std::make_shared<CollectionRecord>(*slot);
        for (auto& placement : record->shards)
            depose(placement.set);
        slot = std::move(record);
    }
}

bool State::operator==(const State& other) const {
    const auto same_collection = [](const auto& a, const auto& b) {
        return a.first == b.first && (a.second == b.second || *a.second == *b.second);
    };
    return peers_ == other.peers_ && removed_peers_ == other.removed_peers_ &&
           admitted_ == other.admitted_ && starts_ == other.starts_ && aliases_ == other.aliases_ &&
           cluster_keys_ == other.cluster_keys_ && next_uid_ == other.next_uid_ &&
           first_epoch_ == other.first_epoch_ && feature_version_ == other.feature_version_ &&
           proposal_results_ == other.proposal_results_ &&
           std::equal(collections_->begin(), collections_->end(), other.collections_->begin(),
                      other.collections_->end(), same_collection);
}

}  // namespace qdrantd::meta
