// SPDX-License-Identifier: Apache-2.0
#include "shard/write/durable_write.hpp"

#include <qdrantd/base/fault_point.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::shard {

Status write_durably(ShardData& data, storage::WriteBatch& batch, storage::Sync sync,
                     LogPosition logged) {
    if (fault_point("shard.batch.before")) return Error{ErrorCode::kIo, "fault: before batch"};
    // It may have been made from vectors that were read.
    QD_TRY(data.segment()->mapping_status());
    QD_TRY(data.store().write(batch, sync));
    if (fault_point("shard.batch.after")) return Error{ErrorCode::kIo, "fault: after batch"};
    if (sync == storage::Sync::kSync) {
        const auto marked = data.mark().advance(logged);
        // Without it damage may be found later than it could be, and no write is worse off.
        if (!marked.ok()) log_warn("shard", "mark", "error={:?}", describe(marked.error()));
    }
    return {};
}

}  // namespace qdrantd::shard
