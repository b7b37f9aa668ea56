// SPDX-License-Identifier: Apache-2.0
#include "collection/write/rerouted_write.hpp"

#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {

void write_with_rerouting(const WriteAttempt& attempt, Deadline deadline, Executor& executor,
                          Reply<model::UpdateResult> reply) {
    attempt([attempt, deadline, &executor,
             reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        if (result.ok() || !is_stale_routing(result.error())) return reply(std::move(result));
        if (deadline.passed()) {
            return reply(
                Error{ErrorCode::kTimeout,
                      "timed out waiting for a change of the collection's shard layout to finish"});
        }
        auto retry = [attempt, deadline, &executor,
                      reply = std::move(reply)](Status posted) mutable {
            if (!posted.ok()) return reply(std::move(posted).error());
            write_with_rerouting(attempt, deadline, executor, std::move(reply));
        };
        constexpr Duration kPause =
            std::chrono::milliseconds(10);  // a cutover is a few round trips
        Timer::instance().after(kPause, [&executor, retry = std::move(retry)]() mutable {
            resume_on(executor, std::move(retry));
        });
    });
}

}  // namespace qdrantd::collection
