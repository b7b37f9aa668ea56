// SPDX-License-Identifier: Apache-2.0
// Applies the commands for shard keys, transfers and single replicas to a collection record. The
// result is false if nothing changed.
// Errors: the same as Qdrant's. After an error, the record may be partly modified and must be
// discarded.
#pragma once

#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/state.hpp>

#include "meta/rules/replica_set_rules.hpp"

namespace qdrantd::meta {

/// The state outside the record that the rules may read.
struct RuleContext {
    const std::map<PeerId, std::string>& peers;
    const StartTable& starts;
    Epoch first_epoch{1};  // The first epoch of new replica sets.
};

/// Initializes the replica set of a new shard.
void init_replica_set(replication::ReplicaSet& set, const model::CollectionConfig& config,
                      const RuleContext& context);

Result<bool> apply(CollectionRecord& record, const CreateShardKey& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const RemoveShardKey& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const StartTransfer& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const AbortTransfer& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const RestartTransfer& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const DropReplica& change, const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const SetShardStage& change,
                   const RuleContext& context);
Result<bool> apply(CollectionRecord& record, const MarkTransferFilled& change,
                   const RuleContext& context);

/// Ends the transfers whose target has become active (dropping the source of a move) or has failed.
/// A point migration ends if its source replica is dropped, and reopens for writes if that replica
/// falls out of sync. Call this after every replica set change.
void reconcile_transfers(CollectionRecord& record, const StartTable& starts);

/// Lists the recovery of a dead replica as a transfer, unless it is already listed.
void add_recovery_transfer(CollectionRecord& record, const ShardPlacement& placement,
                           PeerId target);

}  // namespace qdrantd::meta
