// SPDX-License-Identifier: Apache-2.0
// Scrubs an open shard by reading the files of its last checkpoint and all rows of its store. They
// can be corrupt on disk while the data in memory is intact.
// Thread safety: may run concurrently with everything else.
// Errors: kChecksum, and any error of `check_cancelled`, which is called often.
#pragma once

#include <functional>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

Status verify_files(const ShardData& data, const std::function<Status()>& check_cancelled);

}  // namespace qdrantd::shard
