// SPDX-License-Identifier: Apache-2.0
#include "shard/write/durable_write.hpp"

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::shard {

Status write_durably(ShardData& data, storage::WriteBatch& batch, storage::Sync sync,
                     LogPosition logged) {
    if (fault_point("shard.batch.before")) return Error{ErrorCode::kIo, "fault: before batch"};
    // The batch may contain vectors that were read from a lost page.
    QD_TRY(data.segment()->mapping_status());
    QD_TRY(data.store().write(batch, sync));
    if (fault_point("shard.batch.after")) return Error{ErrorCode::kIo, "fault: after batch"};
    if (sync == storage::Sync::kSync) {
        const auto advanced = data.watermark().advance(logged);
        // A stale watermark only weakens corruption detection, so the write still succeeds.
        if (!advanced.ok())
            log_warn("shard", "shard_watermark_not_saved", "directory={} error={:?}",
                     data.directory(), describe(advanced.error()));
    }
    return {};
}

}  // namespace qdrantd::shard
