// SPDX-License-Identifier: Apache-2.0
// Initializes a peer's Raft state for each kind of start, in one synced batch.
// Thread safety: none.
// Errors: kBadRequest if the stored state does not allow that start, and the store's errors.
#pragma once

#include <qdrantd/consensus/consensus.hpp>

#include "consensus/durable_meta.hpp"

namespace qdrantd::consensus {

Status prepare_start(DurableMeta& store, const Start& start);

/// Converts the metadata of a cluster's only member to standalone metadata, from which a cluster
/// may be bootstrapped again. Does nothing without Raft state. If there are other members, or a
/// shard has no in-sync replica here, it returns kBadRequest with a remedy and changes nothing.
Status leave_cluster(DurableMeta& store);

}  // namespace qdrantd::consensus
