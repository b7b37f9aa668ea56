// SPDX-License-Identifier: Apache-2.0
// What is wrong with one copy of a replicated shard: its files do not open, a checksum failed, or
// it differs from the others. It leaves the set and is filled anew from the copy that reigns
// (docs/replication.md, damage). Thread safety: value.
#pragma once

#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/entry.hpp>

namespace qdrantd::shard {

struct ReplicaCorruption {
    Error reason;
    /// Names this damage in the removal by which the copy takes back all it promised
    /// (SetChange::start).
    replication::ProcessStart start;
    bool open = false;  // it still works with what it has
};

}  // namespace qdrantd::shard
