// SPDX-License-Identifier: Apache-2.0
#include "shard/write/update_waiter.hpp"

#include "shard/write/visibility_waiters.hpp"

namespace qdrantd::shard {

void UpdateWaiter::respond_done(OpSeq seq, const std::optional<Error>& client_error) {
    if (!wait_) return respond(model::UpdateResult{seq.value, model::UpdateStatus::kAcknowledged});
    if (client_error) return respond(*client_error);
    if (visibility_waiters_ &&
        visibility_waiters_->keep(std::static_pointer_cast<UpdateWaiter>(shared_from_this()), seq))
        return;
    respond(model::UpdateResult{seq.value, model::UpdateStatus::kCompleted});
}

}  // namespace qdrantd::shard
