// SPDX-License-Identifier: Apache-2.0
// Shards that get their points from another one (spec cluster.md §4.5): how the copying begins,
// goes on and ends in the record of a collection. Thread safety: pure functions.
// Invariant: every change of a stage moves the record's keys_version.
#pragma once

#include <functional>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {

/// Null when there is no such shard.
ShardPlacement* placement_of(CollectionRecord& record, ShardId shard);

/// Points will be copied to `target`. One that is active stays so: it has points of its own.
void begin_point_migration(CollectionRecord& record, ShardPlacement& target);
/// The copying ended before it was complete.
void abort_point_migration(CollectionRecord& record, const Transfer& transfer);
/// After a change of a set: false when the copying cannot go on, and then it is given up.
bool reconcile_point_migration(CollectionRecord& record, const Transfer& transfer);
/// Takes the transfers off the list that `ended` names.
void end_transfers(CollectionRecord& record, const std::function<bool(const Transfer&)>& ended);

}  // namespace qdrantd::meta
