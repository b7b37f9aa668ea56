// SPDX-License-Identifier: Apache-2.0
// Writes one batch of a shard's writer and, if it is synced, advances the durable watermark.
// Thread safety: only the shard's writer may call it.
// Errors: those of the store. kInsufficientStorage means that nothing was written.
#pragma once

#include <qdrantd/storage/kv_store.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

/// `logged` is the end of the log once the batch is written.
Status write_durably(ShardData& data, storage::WriteBatch& batch, storage::Sync sync,
                     LogPosition logged);

}  // namespace qdrantd::shard
