// SPDX-License-Identifier: Apache-2.0
// Reads what a shard that is open has on the disk, and finds out whether it is damaged: files that
// the last checkpoint covers, rows of the store. What is in memory, or in a cache, may be whole
// while the disk is not. Thread safety: beside everything else. Errors: kChecksum; those of
// `check_cancelled`, which is asked often.
#pragma once

#include <functional>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

Status verify_files(const ShardData& data, const std::function<Status()>& check_cancelled);

}  // namespace qdrantd::shard
