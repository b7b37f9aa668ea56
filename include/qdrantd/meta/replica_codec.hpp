// SPDX-License-Identifier: Apache-2.0
// Bytes of replica sets and of their changes, shared by commands, stored records and messages.
// Thread safety: free functions. Errors: kFormat for a word that is not known; a reader that runs
// past its end turns false. Format: docs/formats/meta-command.md.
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
