// SPDX-License-Identifier: Apache-2.0
// The encoding of replica sets and their changes in commands, stored records and messages.
// Errors: kFormat for an unknown enum value. Reading past the end clears the reader's ok().
// Format: docs/formats/meta-command.md.
#pragma once

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/replication/replica_set.hpp>

namespace qdrantd::meta {

void write_replica_set(ByteWriter& out, const replication::ReplicaSet& set);
Result<replication::ReplicaSet> read_replica_set(ByteReader& in);
void write_set_change(ByteWriter& out, const replication::SetChange& change);
Result<replication::SetChange> read_set_change(ByteReader& in);

}  // namespace qdrantd::meta
