// SPDX-License-Identifier: Apache-2.0
// The alias and payload index operations of ReplicatedCollections.
#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/validate.hpp>

#include "cluster/catalog/replicated_collections.hpp"

namespace qdrantd::cluster {

namespace {

/// How long an index change waits for the build if the request has no timeout, and how long it
/// waits for the commit. The request's timeout applies only to the build.
constexpr Duration kIndexWait = std::chrono::seconds(60);
constexpr Duration kIndexCommitTimeout = std::chrono::seconds(10);

Deadline index_deadline(Deadline deadline) {
    return deadline.is_never() ? Deadline::after(kIndexWait) : deadline;
}

/// Index changes are not in the shard logs, so their operation id is their index in the metadata
/// log.
Reply<model::UpdateResult> with_operation_id(std::uint64_t operation_id,
                                             Reply<model::UpdateResult> reply) {
    return [operation_id, reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        if (result.ok()) result->operation_id = operation_id;
        reply(std::move(result));
    };
}

/// Returns a callback that replies with the state of the index once the change has been applied.
Reply<bool> when_built(const model::JsonPath& path, const std::optional<model::FieldSchema>& schema,
                       bool wait, Deadline deadline, CollectionRegistry::CollectionPtr target,
                       Reply<model::UpdateResult> reply) {
    return [schema, path, wait, deadline, target = std::move(target),
            reply = std::move(reply)](const Result<bool>& applied) mutable {
        if (!applied.ok()) {
            reply(applied.error());
        } else if (!wait) {
            reply(model::UpdateResult{std::nullopt, model::UpdateStatus::kAcknowledged});
        } else if (!schema) {
            reply(model::UpdateResult{std::nullopt, model::UpdateStatus::kCompleted});
        } else {
            const model::UpdateResult timed_out{std::nullopt, model::UpdateStatus::kWaitTimeout};
            target->when_indexed(
                path, *schema, deadline,
                TimedReply<model::UpdateResult>::make(std::move(reply), deadline, timed_out));
        }
    };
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

}  // namespace

void ReplicatedCollections::update_aliases(std::vector<AliasAction> actions, Deadline deadline,
                                           Reply<bool> reply) {
    strand_.run_async<bool>(
        deadline, std::move(reply),
        [this, actions = std::move(actions), deadline](Reply<bool> on_done) mutable {
            meta::ChangeAliases change;
            for (auto& action : actions)
                change.actions.push_back(to_meta(std::move(action)));
            deps_.log->propose(
                std::move(change), deadline,
                [this, deadline, on_done = std::move(on_done)](Result<bool> changed) mutable {
                    if (!changed.ok()) {
                        on_done(std::move(changed));
                        return;
                    }
                    others_->wait(*deps_.log->published(), deadline,
                                  [on_done = std::move(on_done)]() mutable { on_done(true); });
                });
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
    read_metadata([this, collection = std::move(collection), reply = std::move(reply)]() mutable {
        const auto table = deps_.registry->table();
        std::vector<AliasInfo> aliases;
        for (const auto& [alias, target] : table->aliases) {
            if (target == collection) aliases.push_back({alias, target});
        }
        reply(std::move(aliases));
    });
}

void ReplicatedCollections::create_field_index(std::string collection, model::JsonPath path,
                                               model::FieldSchema schema, bool wait,
                                               Deadline deadline,
                                               Reply<model::UpdateResult> reply) {
    auto validated = model::validate_field_index(path, std::move(schema));
    if (!validated.ok()) return reply(std::move(validated).error());
    change_field_index({std::move(collection), std::move(path), *std::move(validated), wait,
                        index_deadline(deadline)},
                       std::move(reply));
}

void ReplicatedCollections::delete_field_index(std::string collection, model::JsonPath path,
                                               bool wait, Deadline deadline,
                                               Reply<model::UpdateResult> reply) {
    change_field_index(
        {std::move(collection), std::move(path), std::nullopt, wait, index_deadline(deadline)},
        std::move(reply));
}

void ReplicatedCollections::change_field_index(IndexChange change,
                                               Reply<model::UpdateResult> reply) {
    after_read_barrier<model::UpdateResult>(
        Deadline::after(kIndexCommitTimeout), std::move(reply),
        [this, change = std::move(change)](Reply<model::UpdateResult> on_done) {
            propose_field_index(change, std::move(on_done));
        });
}

void ReplicatedCollections::propose_field_index(const IndexChange& change,
                                                Reply<model::UpdateResult> reply) {
    const auto target = deps_.registry->find(change.collection);
    const auto resolved_name = deps_.registry->resolve(change.collection);
    const auto record = deps_.log->published()->state.collection(resolved_name);
    const auto commit_deadline = Deadline::after(kIndexCommitTimeout);
    if (!target.ok() || !record) {
        reply(Error{ErrorCode::kNotFound,
                    fmt::format("Collection `{}` doesn't exist!", change.collection)});
        return;
    }
    if (change.schema) {
        if (auto supported = check_feature_version(meta::required_feature_version(*change.schema));
            !supported.ok()) {
            reply(std::move(supported).error());
            return;
        }
    }
    const auto existing = record->schema.find(change.path);
    const bool changes =
        change.schema && (existing == record->schema.end() || existing->second != *change.schema);
    if (const auto limits = (*target)->strict_mode(); limits && changes) {
        auto allowed = model::check_index_count(*limits, record->schema.size());
        if (!allowed.ok()) {
            reply(std::move(allowed).error());
            return;
        }
    }
    if (auto quota = changes ? check_quota() : Status(); !quota.ok())
        return reply(std::move(quota).error());
    deps_.log->propose(
        meta::SetFieldIndex{resolved_name, change.path, change.schema, record->incarnation},
        commit_deadline,
        [this, uid = record->uid, change = change, target = *target,
         reply = std::move(reply)](Result<bool> set) mutable {
            if (set.ok() && !*set) {
                // The name now refers to another collection.
                change_field_index(std::move(change), std::move(reply));
                return;
            }
            const auto metadata = deps_.log->published();
            auto built =
                when_built(change.path, change.schema, change.wait, change.deadline,
                           std::move(target), with_operation_id(metadata->index, std::move(reply)));
            if (set.ok()) {
                when_applied_on_peers(uid, metadata, change.deadline, std::move(built));
            } else {
                built(std::move(set));
            }
        });
}

}  // namespace qdrantd::cluster
