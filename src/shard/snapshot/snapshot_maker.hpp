// SPDX-License-Identifier: Apache-2.0
// Makes the snapshot of an open shard. Thread safety: any thread, beside writers, readers and
// background work, which go on; checkpoints wait while files are linked. Errors: kIo,
// kInsufficientStorage; nothing is left behind then.
#pragma once

#include <string>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/shard/snapshot.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

/// Makes the folder, on the file system of the shard, and fills it. `check_cancelled` is asked between
/// blocks; its error ends the work.
Result<SnapshotFileList> make_snapshot(ShardData& data, const std::string& directory,
                                   std::uint64_t log_tail_bytes,
                                   const std::function<Status()>& check_cancelled);

/// The part of it that is short: the files as of one operation, in the new folder. kTimeout where a
/// checkpoint or rebuilding goes on until the deadline.
Status link_snapshot(ShardData& data, const std::string& directory, Deadline deadline);

}  // namespace qdrantd::shard
