// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/schema_changes.hpp"

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/calls/wait_reconciled.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/validate.hpp>

namespace qdrantd::cluster {

namespace {

/// The timeout for requests that specify none.
constexpr Duration kSchemaChangeWait = std::chrono::seconds(60);
/// The request's timeout applies only to the build of an index, and this one to the commit.
constexpr Duration kIndexCommitTimeout = std::chrono::seconds(10);

/// Returns a callback that replies with the state of the index once the change has been applied.
/// Index changes are not in the shard logs, so their operation id is their `metadata_index`.
Reply<bool> when_built(SchemaChanges::IndexChange change, CollectionRegistry::CollectionPtr target,
                       std::uint64_t metadata_index, Reply<model::UpdateResult> reply) {
    using model::UpdateResult, model::UpdateStatus;
    Reply<UpdateResult> respond = [metadata_index,
                                   reply = std::move(reply)](Result<UpdateResult> result) mutable {
        if (result.ok()) result->operation_id = metadata_index;
        reply(std::move(result));
    };
    return [change = std::move(change), target = std::move(target),
            respond = std::move(respond)](const Result<bool>& applied) mutable {
        if (!applied.ok()) return respond(applied.error());
        if (!change.wait) return respond(UpdateResult{std::nullopt, UpdateStatus::kAcknowledged});
        if (!change.schema) return respond(UpdateResult{std::nullopt, UpdateStatus::kCompleted});
        const UpdateResult timed_out{std::nullopt, UpdateStatus::kWaitTimeout};
        target->when_indexed(
            change.path, *change.schema, change.deadline,
            TimedReply<UpdateResult>::make(std::move(respond), change.deadline, timed_out));
    };
}

}  // namespace

void SchemaChanges::change_index(IndexChange change, Reply<model::UpdateResult> reply) {
    if (change.deadline.is_never()) change.deadline = Deadline::after(kSchemaChangeWait);
    deps_.changes->after_read_barrier(
        Deadline::after(kIndexCommitTimeout), std::move(reply),
        std::bind_front(&SchemaChanges::propose_index, this, std::move(change)));
}

Result<ResolvedCollection> SchemaChanges::check_index(const IndexChange& change) const {
    QD_ASSIGN(auto target,
              resolve_collection(*deps_.cluster.log, *deps_.registry, change.collection));
    if (!change.schema) return target;
    QD_TRY(deps_.changes->check_feature_version(meta::required_feature_version(*change.schema)));
    const auto& indexes = target.record->schema;
    const auto existing = indexes.find(change.path);
    if (existing != indexes.end() && existing->second == *change.schema) return target;
    if (const auto limits = target.local->strict_mode())
        QD_TRY(model::check_index_count(*limits, indexes.size()));
    QD_TRY(check_quota());
    return target;
}

void SchemaChanges::propose_index(const IndexChange& change, Reply<model::UpdateResult> reply) {
    const auto target = check_index(change);
    if (!target.ok()) return reply(target.error());
    deps_.cluster.log->propose(
        meta::SetFieldIndex{target->name, change.path, change.schema, target->record->incarnation},
        Deadline::after(kIndexCommitTimeout),
        [this, uid = target->record->uid, change, local = target->local,
         reply = std::move(reply)](const Result<bool>& set) mutable {
            if (!set.ok()) return reply(set.error());
            // The name now refers to another collection.
            if (!*set) return change_index(change, std::move(reply));
            const auto metadata = deps_.cluster.log->published();
            deps_.changes->when_applied(
                uid, metadata, change.deadline,
                when_built(change, local, metadata->index, std::move(reply)));
        });
}

void SchemaChanges::change_vector(VectorChange change, Reply<model::UpdateResult> reply) {
    if (change.deadline.is_never()) change.deadline = Deadline::after(kSchemaChangeWait);
    const auto deadline = change.deadline;
    deps_.changes->after_read_barrier(
        deadline, std::move(reply),
        std::bind_front(&SchemaChanges::propose_vector, this, std::move(change)));
}

void SchemaChanges::propose_vector(const VectorChange& change, Reply<model::UpdateResult> reply) {
    const auto target = resolve_collection(*deps_.cluster.log, *deps_.registry, change.collection);
    if (!target.ok()) return reply(target.error());
    const auto& record = *target->record;
    auto config = record.config;
    auto changed = change.vector
                       ? model::add_named_vector(config.params, change.name, *change.vector)
                       : Result<bool>(model::remove_vector(config.params, change.name));
    if (!changed.ok()) return reply(std::move(changed).error());
    if (!*changed) return when_reconciled_everywhere(record.uid, change, std::move(reply));
    auto allowed = deps_.changes->check_config(config);
    if (allowed.ok() && change.vector) allowed = check_quota();
    if (!allowed.ok()) return reply(std::move(allowed).error());
    deps_.cluster.log->propose(meta::SetCollectionConfig{target->name, record.config_version,
                                                         std::move(config), record.incarnation},
                               change.deadline,
                               [this, uid = record.uid, change,
                                reply = std::move(reply)](const Result<bool>& set) mutable {
                                   if (!set.ok()) return reply(set.error());
                                   // A concurrent change won, so retry with the new configuration.
                                   if (!*set) return change_vector(change, std::move(reply));
                                   when_reconciled_everywhere(uid, change, std::move(reply));
                               });
}

void SchemaChanges::when_reconciled_everywhere(std::uint64_t uid, const VectorChange& change,
                                               Reply<model::UpdateResult> reply) const {
    using model::UpdateResult, model::UpdateStatus;
    const auto metadata = deps_.cluster.log->published();
    const UpdateResult done{metadata->index,
                            change.wait ? UpdateStatus::kCompleted : UpdateStatus::kAcknowledged};
    auto respond =
        TimedReply<UpdateResult>::make(std::move(reply), change.deadline,
                                       UpdateResult{metadata->index, UpdateStatus::kWaitTimeout});
    deps_.changes->when_applied(
        uid, metadata, change.deadline,
        [cluster = deps_.cluster, uid, metadata, done, deadline = change.deadline,
         respond = std::move(respond)](const Result<bool>& applied) mutable {
            if (!applied.ok()) return respond(applied.error());
            wait_reconciled_on_peers(
                cluster.calls, cluster.self, *metadata, uid, deadline,
                [done, respond = std::move(respond)]() mutable { respond(done); });
        });
}

}  // namespace qdrantd::cluster
