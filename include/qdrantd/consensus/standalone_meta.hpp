// SPDX-License-Identifier: Apache-2.0
// The MetaLog of a standalone process, which applies each change immediately in one synced batch.
// Errors: those of the store. After an error, nothing is applied until the process restarts.
#pragma once

#include <memory>

#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/meta_store.hpp>

namespace qdrantd::consensus {

/// If the store belongs to the only member of a cluster, its Raft state is dropped and its
/// collections and keys are kept. If there are other members or a shard is missing, the result is
/// kBadRequest with a remedy. The observer is notified of changes only, not of the initial state.
/// Changes run on the caller's thread, one at a time.
Result<std::unique_ptr<MetaLog>> make_standalone_meta(std::unique_ptr<MetaStore> store,
                                                      MetaObserver& observer);

}  // namespace qdrantd::consensus
