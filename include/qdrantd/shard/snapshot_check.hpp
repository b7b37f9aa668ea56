// SPDX-License-Identifier: Apache-2.0
// Verifies the files that Shard::link_snapshot() left in a directory against the checksums that the
// shard recorded when it wrote them. A checksum computed while copying cannot detect corruption
// that was already on the disk; this check can. Index files are not checked, because a shard
// rebuilds them if they are corrupt.
// Thread safety: thread-safe; blocks on the disk.
// Errors: kChecksum for corruption, and any error of `check_cancelled`, which is called often.
#pragma once

#include <functional>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

Status check_linked_snapshot(const std::string& directory,
                             const std::function<Status()>& check_cancelled);

}  // namespace qdrantd::shard
