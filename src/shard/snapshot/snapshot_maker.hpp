// SPDX-License-Identifier: Apache-2.0
// Creates the snapshot of an open shard.
// Thread safety: may run concurrently with writes, reads and background work. Checkpoints wait
// while the files are being linked.
// Errors: kIo and kInsufficientStorage, after which make_snapshot() leaves nothing behind.
#pragma once

#include <string>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/shard/snapshot.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

/// Creates and fills `directory`, which must be on the shard's file system. `check_cancelled` is
/// called between blocks, and its error aborts the work.
Result<SnapshotFileList> make_snapshot(ShardData& data, const std::string& directory,
                                       std::uint64_t log_tail_bytes,
                                       const std::function<Status()>& check_cancelled);

/// The quick part of make_snapshot(), which hard-links the files into the new directory. Returns
/// kTimeout if a checkpoint or a vacuum holds them until the deadline.
Status link_snapshot(ShardData& data, const std::string& directory, Deadline deadline);

}  // namespace qdrantd::shard
