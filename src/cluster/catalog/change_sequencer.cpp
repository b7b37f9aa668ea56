// SPDX-License-Identifier: Apache-2.0
#include "cluster/catalog/change_sequencer.hpp"

#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/model/validate.hpp>

namespace qdrantd::cluster {

Result<ResolvedCollection> resolve_collection(const consensus::MetaLog& log,
                                              const CollectionRegistry& registry,
                                              const std::string& name) {
    ResolvedCollection found;
    QD_ASSIGN(found.local, registry.find(name));
    found.name = registry.resolve(name);
    found.metadata = log.published();
    found.record = found.metadata->state.collection(found.name);
    if (!found.record) return collection_not_found(name);
    return found;
}

Status ChangeSequencer::check_feature_version(std::uint32_t needed) const {
    if (cluster_.supports(needed)) return {};
    return Error{ErrorCode::kPreconditionFailed,
                 "some peers of this cluster run a version that does not support this feature yet; "
                 "it can be used as soon as all of them have been upgraded and are reachable"};
}

Status ChangeSequencer::check_config(const model::CollectionConfig& config) const {
    QD_TRY(model::validate_config(config));
    return check_feature_version(meta::required_feature_version(config));
}

void ChangeSequencer::when_applied(std::uint64_t uid, const Reconciler::MetaSnapshotPtr& metadata,
                                   const Deadline& deadline, Reply<bool> reply) {
    auto on_reconciled = [peers = peers_, metadata, deadline,
                          reply = std::move(reply)](Result<bool> reconciled) mutable {
        if (!reconciled.ok()) return reply(std::move(reconciled));
        peers.wait(*metadata, deadline, [reply = std::move(reply)]() mutable { reply(true); });
    };
    // The change is committed, so it succeeds even if reconciliation misses the deadline.
    reconciler_.when_reconciled(uid, metadata->index, deadline,
                                TimedReply<bool>::make(std::move(on_reconciled), deadline, true));
}

}  // namespace qdrantd::cluster
