// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/state.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/meta/feature_version.hpp>

#include "meta/rules/resharding_rules.hpp"
#include "meta/rules/shard_rules.hpp"
#include "meta/rules/point_migration_rules.hpp"

namespace qdrantd::meta {

namespace {

Error no_collection(std::string_view name) {
    return {ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)};
}
Error taken(std::string_view name) {
    return {ErrorCode::kAlreadyExists, fmt::format("Collection `{}` already exists!", name)};
}

bool is_meant(std::uint64_t incarnation, const CollectionRecord& record) {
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

/// One change; returns the answer and notes what changed.
struct State::Applier {
    State& state;
    std::vector<Delta>& deltas;
    std::uint64_t term;  // of the entry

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

    /// A copy of the record that is in the table from now on. REQUIRES: the collection is there.
    [[nodiscard]] CollectionRecord& edit(const std::string& name) const {
        auto& place = state.collections_.edit().at(name);
        auto copy = std::make_shared<CollectionRecord>(*place);
        auto& record = *copy;
        place = std::move(copy);
        return record;
    }

    Result<bool> operator()(const CreateCollection& change) const {
        if (state.collections_->contains(change.name)) return taken(change.name);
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
        // As if its keys had been made one after the other.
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
        if (found == state.collections_->end()) return no_collection(change.name);
        if (found->second->incarnation != change.incarnation ||
            found->second->config_version != change.expected_version) {
            return false;  // somebody was faster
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
            ++placement.set.version.value;  // peers take newer sets only
            sets_changed = true;
        }
        if (sets_changed) deltas.emplace_back(PlacementChanged{change.name});
        return true;
    }

    Result<bool> operator()(const RemoveCollection& change) const {
        const auto found = state.collections_->find(change.name);
        if (found == state.collections_->end()) return false;
        if (!is_meant(change.incarnation, *found->second)) return false;
        deltas.emplace_back(CollectionRemoved{change.name, found->second->uid});
        state.collections_.edit().erase(change.name);
        const auto names_it = [&change](const auto& alias) { return alias.second == change.name; };
        if (std::any_of(state.aliases_->begin(), state.aliases_->end(), names_it)) {
            std::erase_if(state.aliases_.edit(), names_it);
            deltas.emplace_back(AliasesChanged{});
        }
        return true;
    }

    Result<bool> operator()(const SetFieldIndex& change) const {
        const auto found = state.collections_->find(change.collection);
        if (found == state.collections_->end()) return no_collection(change.collection);
        if (!is_meant(change.incarnation, *found->second)) return false;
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
        Result<bool> answer = true;
        for (const auto& action : change.actions) {
            answer = std::visit(*this, action);
            if (!answer.ok()) break;
        }
        deltas.emplace_back(AliasesChanged{});
        return answer;
    }
    Result<bool> operator()(const PutAlias& action) const {
        if (!state.collections_->contains(action.collection))
            return no_collection(action.collection);
        if (state.collections_->contains(action.alias)) return taken(action.alias);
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
        if (state.collections_->contains(action.to)) return taken(action.to);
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
        for (const auto& one : change.changes) {
            auto set_change = one.change;
            if (term != change.lease_term) set_change.lease_ms = kLongestLeaseMs;
            if (!change_set(one, set_change)) continue;
            applied = true;
            const Delta delta = PlacementChanged{one.collection};
            if (std::find(deltas.begin(), deltas.end(), delta) == deltas.end())
                deltas.push_back(delta);
        }
        return applied;
    }

    /// False when the change is void.
    [[nodiscard]] bool change_set(const ReplicaChange& one,
                                  const replication::SetChange& change) const {
        const auto found = state.collections_->find(one.collection);
        if (found == state.collections_->end() || one.incarnation != found->second->incarnation)
            return false;
        const auto& shards = found->second->shards;
        const auto placed = std::find_if(shards.begin(), shards.end(), [&one](const auto& shard) {
            return shard.shard == one.shard;
        });
        if (placed == shards.end() || !may_have_copy(change)) return false;
        auto set = placed->set;
        const auto* before = set.find(change.peer);
        const bool was_dead = before != nullptr && before->state == replication::ReplicaState::kDead;
        if (!replication::apply(set, change)) return false;
        const auto at = static_cast<std::size_t>(placed - shards.begin());
        auto& record = edit(one.collection);
        auto& placement = record.shards[at];
        placement.set = std::move(set);
        const bool recovers = was_dead && change.kind == replication::ChangeKind::kSetState &&
                              change.state == replication::ReplicaState::kCatchingUp;
        if (recovers) add_recovery_transfer(record, placement, change.peer);
        reconcile_transfers(record, *state.starts_);
        return true;
    }

    Result<bool> operator()(const CreateShardKey& change) const { return by_rules(change); }
    Result<bool> operator()(const RemoveShardKey& change) const { return by_rules(change); }
    Result<bool> operator()(const StartTransfer& change) const { return by_rules(change); }
    Result<bool> operator()(const AbortTransfer& change) const { return by_rules(change); }
    Result<bool> operator()(const RestartTransfer& change) const { return by_rules(change); }
    Result<bool> operator()(const DropReplica& change) const { return by_rules(change); }
    Result<bool> operator()(const SetShardStage& change) const { return by_rules(change); }
    Result<bool> operator()(const MarkTransferFilled& change) const { return by_rules(change); }
    Result<bool> operator()(const StartResharding& change) const { return by_rules(change); }
    Result<bool> operator()(const StepResharding& change) const { return by_rules(change); }
    Result<bool> operator()(const AbortResharding& change) const { return by_rules(change); }

    /// A change of one record, all or nothing.
    template <typename RecordChange>
    Result<bool> by_rules(const RecordChange& change) const {
        const auto found = state.collections_->find(change.collection);
        if (found == state.collections_->end()) return no_collection(change.collection);
        if (!is_meant(change.incarnation, *found->second)) return false;
        auto record = std::make_shared<CollectionRecord>(*found->second);
        QD_ASSIGN(
            const bool changed,
            meta::apply(*record, change, {*state.peers_, *state.starts_, state.first_epoch_}));
        if (!changed) return false;
        state.collections_.edit()[change.collection] = std::move(record);
        deltas.emplace_back(PlacementChanged{change.collection});
        return true;
    }

    /// Nobody who is not a member of the cluster gets a copy, or the reign.
    [[nodiscard]] bool may_have_copy(const replication::SetChange& change) const {
        using replication::ChangeKind;
        if (change.kind == ChangeKind::kRemove) return true;
        if (change.kind == ChangeKind::kSetState && change.state == replication::ReplicaState::kDropped)
            return true;
        return state.peers_->contains(change.peer);
    }

    Result<bool> operator()(const RaiseFeatureVersion& change) const {
        const auto has_said = [&change](const auto& member) {
            return std::find(change.peers.begin(), change.peers.end(), member.first) !=
                   change.peers.end();
        };
        if (!std::all_of(state.peers_->begin(), state.peers_->end(), has_said)) return false;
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
                return taken(published);
        }
        return {};
    }

    /// The record keeps its uid, and with it its files and replicas. Aliases refer to names, so
    /// those of the replaced collection lead to the restored one.
    void publish_staged(const std::string& name, const CollectionRecord& record) const {
        const std::string published(published_name(name));
        auto& collections = state.collections_.edit();
        auto& place = collections[published];
        if (place) deltas.emplace_back(CollectionRemoved{published, place->uid});
        // Observers that cache the name notice a change by the address of the record.
        place = std::make_shared<const CollectionRecord>(record);
        collections.erase(name);
        for (auto& [alias, collection] : state.aliases_.edit()) {
            if (collection == name) collection = published;
        }
        deltas.emplace_back(CollectionCreated{published});
    }
};

Outcome State::apply(const Command& command, std::uint64_t term) {
    const bool named = command.id != ProposalId{};
    if (named) {
        if (const auto* earlier = proposal_results_.find(command.id)) return {earlier->result(), {}};
    }
    Outcome outcome;
    outcome.answer = std::visit(Applier{*this, outcome.deltas, term}, command.change);
    if (!named) return outcome;

    ProposalResult entry{command.id};
    if (outcome.answer.ok()) {
        entry.answer = *outcome.answer;
    } else {
        entry.error_code = static_cast<std::uint8_t>(outcome.answer.error().code);
        entry.error = outcome.answer.error().message;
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
    for (auto& [name, place] : collections_.edit()) {
        auto record = std::make_shared<CollectionRecord>(*place);
        for (auto& placement : record->shards)
            keep_only_replica(placement.set, self);
        end_transfers(*record, [](const Transfer&) { return true; });
        place = std::move(record);
    }
}

void State::become_standalone(PeerId self) {
    // Shards of collections that are older than the peer's admission are not made anew.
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
    for (auto& [name, place] : collections_.edit()) {
        auto record = std::make_shared<CollectionRecord>(*place);
        for (auto& placement : record->shards)
            placement.set.epoch = first_epoch_;
        place = std::move(record);
    }
}

/// Nobody reigns from then on.
void State::remove_other_peers(PeerId self, const std::string& uri) {
    peers_ = SharedTable(std::map<PeerId, std::string>{{self, uri}});
    removed_peers_ = {};
    const auto admitted = admitted_at(self);
    admitted_ = {};
    if (admitted != 0) admitted_.edit()[self] = admitted;
    starts_ = {};
    for (auto& [name, place] : collections_.edit()) {
        auto record = std::make_shared<CollectionRecord>(*place);
        for (auto& placement : record->shards)
            depose(placement.set);
        place = std::move(record);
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
