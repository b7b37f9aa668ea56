// SPDX-License-Identifier: Apache-2.0
// The corruption of one replica: its files do not open, a checksum failed, or it differs from the
// other replicas. The replica leaves the in-sync set and is resynced from the primary. See
// docs/internals/replication.md.
#pragma once

#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::shard {

struct ReplicaCorruption {
    Error reason;
    /// Identifies this incident in the self-removal (SetChange::start) by which the replica
    /// withdraws all its acknowledgements.
    replication::ProcessStart start;
    bool open = false;  // the replica is still running on the data that it has
};

}  // namespace qdrantd::shard
