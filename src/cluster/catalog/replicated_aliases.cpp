// SPDX-License-Identifier: Apache-2.0
// Aliases and payload indexes of ReplicatedCollections.
#include <fmt/core.h>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/validate.hpp>

#include "cluster/catalog/replicated_collections.hpp"

namespace qdrantd::cluster {

namespace {

/// How long a change of an index waits for its building where the request does not say (spec
/// data.md §1.5), and for its agreement in any case: the request's timeout bounds the wait only.
constexpr Duration kIndexWait = std::chrono::seconds(60);
constexpr Duration kAgreementWait = std::chrono::seconds(10);

Deadline index_deadline(Deadline deadline) {
    return deadline.is_never() ? Deadline::after(kIndexWait) : deadline;
}

/// The logs of the shards say nothing of an index: its change goes by the number that it has in the
/// log of the metadata.
Reply<model::UpdateResult> numbered(std::uint64_t number, Reply<model::UpdateResult> reply) {
    return [number, reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        if (result.ok()) result->operation_id = number;
        reply(std::move(result));
    };
}

/// Answers with the state of the index once its change is shown.
Reply<bool> when_built(const model::JsonPath& path, const std::optional<model::FieldSchema>& schema,
                       bool wait, Deadline deadline, CollectionRegistry::CollectionPtr target,
                       Reply<model::UpdateResult> reply) {
    return [schema, path, wait, deadline, target = std::move(target),
            reply = std::move(reply)](const Result<bool>& shown) mutable {
        if (!shown.ok()) {
            reply(shown.error());
        } else if (!wait) {
            reply(model::UpdateResult{std::nullopt, model::UpdateStatus::kAcknowledged});
        } else if (!schema) {
            reply(model::UpdateResult{std::nullopt, model::UpdateStatus::kCompleted});
        } else {
            const model::UpdateResult late{std::nullopt, model::UpdateStatus::kWaitTimeout};
            target->when_indexed(
                path, *schema, deadline,
                TimedReply<model::UpdateResult>::make(std::move(reply), deadline, late));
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
    lane_.run_async<bool>(
        deadline, std::move(reply),
        [this, actions = std::move(actions), deadline](Reply<bool> answer) mutable {
            meta::ChangeAliases change;
            for (auto& action : actions)
                change.actions.push_back(to_meta(std::move(action)));
            deps_.log->propose(
                std::move(change), deadline,
                [this, deadline, answer = std::move(answer)](Result<bool> changed) mutable {
                    if (!changed.ok()) {
                        answer(std::move(changed));
                        return;
                    }
                    others_->wait(*deps_.log->published(), deadline,
                                  [answer = std::move(answer)]() mutable { answer(true); });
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
    auto kept = model::validate_field_index(path, std::move(schema));
    if (!kept.ok()) return reply(std::move(kept).error());
    change_field_index(
        {std::move(collection), std::move(path), *std::move(kept), wait, index_deadline(deadline)},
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
        Deadline::after(kAgreementWait), std::move(reply),
        [this, change = std::move(change)](Reply<model::UpdateResult> answer) {
            propose_field_index(change, std::move(answer));
        });
}

void ReplicatedCollections::propose_field_index(const IndexChange& change,
                                                Reply<model::UpdateResult> reply) {
    const auto target = deps_.registry->find(change.collection);
    const auto real = deps_.registry->resolve(change.collection);
    const auto record = deps_.log->published()->state.collection(real);
    const auto agreed_by = Deadline::after(kAgreementWait);
    if (!target.ok() || !record) {
        reply(Error{ErrorCode::kNotFound,
                    fmt::format("Collection `{}` doesn't exist!", change.collection)});
        return;
    }
    if (change.schema) {
        if (auto readable = check_feature_version(meta::required_feature_version(*change.schema)); !readable.ok()) {
            reply(std::move(readable).error());
            return;
        }
    }
    const auto known = record->schema.find(change.path);
    const bool changes =
        change.schema && (known == record->schema.end() || known->second != *change.schema);
    if (const auto limits = (*target)->strict_mode(); limits && changes) {
        auto allowed = model::check_index_count(*limits, record->schema.size());
        if (!allowed.ok()) {
            reply(std::move(allowed).error());
            return;
        }
    }
    if (auto room = changes ? check_quota() : Status(); !room.ok())
        return reply(std::move(room).error());
    deps_.log->propose(
        meta::SetFieldIndex{real, change.path, change.schema, record->incarnation}, agreed_by,
        [this, uid = record->uid, change = change, target = *target,
         reply = std::move(reply)](Result<bool> set) mutable {
            if (set.ok() && !*set) {
                // Another collection has the name by now.
                change_field_index(std::move(change), std::move(reply));
                return;
            }
            const auto now = deps_.log->published();
            auto built = when_built(change.path, change.schema, change.wait, change.deadline,
                                    std::move(target), numbered(now->index, std::move(reply)));
            if (set.ok()) {
                when_applied_on_peers(uid, now, change.deadline, std::move(built));
            } else {
                built(std::move(set));
            }
        });
}

}  // namespace qdrantd::cluster
