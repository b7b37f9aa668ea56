// SPDX-License-Identifier: Apache-2.0
// Runs work that frees disk space but needs some first, such as a checkpoint. If the disk is full,
// it releases the write reserve and runs the work once more.
#pragma once

#include <qdrantd/storage/write_reserve.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

template <typename Work>
Status with_write_reserve(const ShardData& data, const Work& work) {
    const auto reserve = storage::write_reserve_of(data.shared());
    const auto releases = reserve ? reserve->release_count() : 0;
    auto status = work();
    const bool is_full = !status.ok() && status.error().code == ErrorCode::kInsufficientStorage;
    return is_full && reserve && reserve->release_space(releases) ? work() : status;
}

}  // namespace qdrantd::shard
