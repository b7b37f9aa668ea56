// SPDX-License-Identifier: Apache-2.0
// The operations of ReplicatedCollections that add and remove named vectors.
#include <fmt/core.h>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/calls/wait_reconciled.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/validate.hpp>

#include "cluster/catalog/replicated_collections.hpp"

namespace qdrantd::cluster {

namespace {

/// The timeout for requests that specify none.
constexpr Duration kVectorWait = std::chrono::seconds(60);

Deadline vector_deadline(Deadline deadline) {
    return deadline.is_never() ? Deadline::after(kVectorWait) : deadline;
}

/// Returns whether `params` changed.
Result<bool> apply_change(model::CollectionParams& params, const std::string& name,
                          const std::optional<model::NewVector>& vector) {
    if (vector) return model::add_named_vector(params, name, *vector);
    return model::remove_vector(params, name);
}

}  // namespace

void ReplicatedCollections::create_vector(std::string collection, std::string name,
                                          model::NewVector vector, bool wait, Deadline deadline,
                                          Reply<model::UpdateResult> reply) {
    change_vector({std::move(collection), std::move(name), std::move(vector), wait,
                   vector_deadline(deadline)},
                  std::move(reply));
}

void ReplicatedCollections::delete_vector(std::string collection, std::string name, bool wait,
                                          Deadline deadline, Reply<model::UpdateResult> reply) {
    change_vector(
        {std::move(collection), std::move(name), std::nullopt, wait, vector_deadline(deadline)},
        std::move(reply));
}

void ReplicatedCollections::change_vector(VectorChange change, Reply<model::UpdateResult> reply) {
    const auto deadline = change.deadline;
    after_read_barrier<model::UpdateResult>(
        deadline, std::move(reply),
        [this, change = std::move(change)](Reply<model::UpdateResult> on_done) {
            propose_vector(change, std::move(on_done));
        });
}

void ReplicatedCollections::propose_vector(const VectorChange& change,
                                           Reply<model::UpdateResult> reply) {
    const auto resolved_name = deps_.registry->resolve(change.collection);
    const auto record = deps_.log->published()->state.collection(resolved_name);
    auto config = record ? record->config : model::CollectionConfig();
    auto changed = record ? apply_change(config.params, change.name, change.vector)
                          : Error{ErrorCode::kNotFound,
                                  fmt::format("Collection `{}` doesn't exist!", change.collection)};
    if (!changed.ok()) return reply(std::move(changed).error());
    const auto uid = record->uid;
    if (!*changed) return when_reconciled_everywhere(uid, change, std::move(reply));
    auto allowed = model::validate_config(config);
    if (allowed.ok()) allowed = check_feature_version(meta::required_feature_version(config));
    if (allowed.ok() && change.vector) allowed = check_quota();
    if (!allowed.ok()) return reply(std::move(allowed).error());
    deps_.log->propose(
        meta::SetCollectionConfig{resolved_name, record->config_version, std::move(config),
                                  record->incarnation},
        change.deadline,
        [this, uid, change, reply = std::move(reply)](const Result<bool>& set) mutable {
            if (!set.ok()) {
                reply(set.error());
            } else if (*set) {
                when_reconciled_everywhere(uid, change, std::move(reply));
            } else {
                // A concurrent change won, so retry with the new configuration.
                change_vector(change, std::move(reply));
            }
        });
}

void ReplicatedCollections::when_reconciled_everywhere(std::uint64_t uid,
                                                       const VectorChange& change,
                                                       Reply<model::UpdateResult> reply) {
    const auto metadata = deps_.log->published();
    const auto final_status =
        change.wait ? model::UpdateStatus::kCompleted : model::UpdateStatus::kAcknowledged;
    auto on_done = TimedReply<model::UpdateResult>::make(
        std::move(reply), change.deadline,
        model::UpdateResult{metadata->index, model::UpdateStatus::kWaitTimeout});
    when_applied_on_peers(uid, metadata, change.deadline,
                          [calls = deps_.calls, self = deps_.self, uid, metadata, final_status,
                           deadline = change.deadline,
                           on_done = std::move(on_done)](const Result<bool>& applied) mutable {
                              if (!applied.ok()) return on_done(applied.error());
                              wait_reconciled_on_peers(
                                  calls, self, *metadata, uid, deadline,
                                  [metadata, final_status, on_done = std::move(on_done)]() mutable {
                                      on_done(model::UpdateResult{metadata->index, final_status});
                                  });
                          });
}

}  // namespace qdrantd::cluster
