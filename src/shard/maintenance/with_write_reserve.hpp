// SPDX-License-Identifier: Apache-2.0
// What gives room on the disk back, as a checkpoint, and needs some for it: done again with the
// peer's reserve where there was none. Thread safety: that of the work. Errors: those of the work.
#pragma once

#include <qdrantd/storage/write_reserve.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

template <typename Work>
Status with_write_reserve(const ShardData& data, const Work& work) {
    const auto reserve = storage::write_reserve_of(data.shared());
    const auto made = reserve ? reserve->release_count() : 0;
    auto done = work();
    const bool is_full = !done.ok() && done.error().code == ErrorCode::kInsufficientStorage;
    return is_full && reserve && reserve->release_space(made) ? work() : done;
}

}  // namespace qdrantd::shard
