// SPDX-License-Identifier: Apache-2.0
// Tracks the shards that are still missing from a collection that was created from the snapshot of
// one peer. The record lives in cluster keys, so every peer reports it, also after a restart. Each
// restoring peer writes a key of its own; a shard is missing while all of those keys list it.
// Thread safety: free functions. Errors: those of consensus::MetaLog::propose().
#pragma once

#include <set>
#include <string>
#include <vector>

#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::cluster {

/// Records that no shard of the newly created collection has been restored yet. Blocks.
Status begin_partial_restore(consensus::MetaLog& log, PeerId self,
                             const meta::CollectionRecord& collection);
/// Records restored shards, and removes the records of complete and deleted collections. Blocks.
Status record_restored_shards(consensus::MetaLog& log, PeerId self, const std::string& collection,
                              const std::set<ShardId>& restored);
/// One warning while shards are missing, and none otherwise.
[[nodiscard]] std::vector<std::string> partial_restore_warnings(
    const meta::State& state, const meta::CollectionRecord& collection);

/// Names the first few shards for a message: `shard 1` or `shards 1, 2`.
[[nodiscard]] std::string describe_shards(const std::set<ShardId>& shards);

}  // namespace qdrantd::cluster
