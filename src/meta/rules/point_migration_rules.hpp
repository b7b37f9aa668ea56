// SPDX-License-Identifier: Apache-2.0
// How a point migration from one shard to another starts, advances and ends in a collection record.
// Invariants: every stage change advances the record's keys_version.
#pragma once

#include <functional>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {

/// Returns null if the shard does not exist.
ShardPlacement* placement_of(CollectionRecord& record, ShardId shard);

/// Prepares `target` to receive points. An active shard stays active, because it has its own
/// points.
void begin_point_migration(CollectionRecord& record, ShardPlacement& target);
/// Marks the target of an incomplete migration as abandoned, unless it is active.
void abort_point_migration(CollectionRecord& record, const Transfer& transfer);
/// Call this after a replica set change. Aborts the migration and returns false if it cannot
/// continue.
bool reconcile_point_migration(CollectionRecord& record, const Transfer& transfer);
/// Removes the transfers for which `ended` returns true.
void end_transfers(CollectionRecord& record, const std::function<bool(const Transfer&)>& ended);

}  // namespace qdrantd::meta
