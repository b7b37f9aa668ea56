// SPDX-License-Identifier: Apache-2.0
// What the commands about shard keys, transfers and single copies do to the record of a collection.
// Thread safety: pure functions. Errors: those of spec cluster.md §2.6; the record may then be
// changed in part and must be dropped. Answers: false where nothing was changed.
#pragma once

#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/state.hpp>

#include "meta/rules/replica_set_rules.hpp"

namespace qdrantd::meta {

/// What a record's rules may look at besides it.
struct RuleContext {
    const std::map<PeerId, std::string>& peers;
    const StartTable& starts;
    Epoch first_epoch{1};  // of new sets
};

/// What a new shard's set begins with.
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

/// Ends the transfers whose target is active by now (a moved source goes), and those whose target
/// is given up. A copying of points ends where its source lost the copy that it comes from, and is
/// opened again where that copy fell behind. Call it after every change of a set.
void reconcile_transfers(CollectionRecord& record, const StartTable& starts);

/// Lists that a dead copy catches up now; nothing if it is listed already.
void add_recovery_transfer(CollectionRecord& record, const ShardPlacement& placement, PeerId target);

}  // namespace qdrantd::meta
