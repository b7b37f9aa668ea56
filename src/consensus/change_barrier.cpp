// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/consensus/change_barrier.hpp>

#include <qdrantd/base/clock.hpp>

#include "consensus/proposals.hpp"

namespace qdrantd::consensus {

void barrier_before_change(MetaLog& log, Deadline deadline, Reply<void> reply) {
    const auto seconds = seconds_until(deadline, SystemClock::instance().now());
    log.barrier(deadline,
                [seconds, reply = std::move(reply)](const Result<std::uint64_t>& index) mutable {
                    if (index.ok()) return reply(Status());
                    const bool timed_out = index.error().code == ErrorCode::kTimeout;
                    reply(timed_out ? not_committed_error(seconds) : index.error());
                });
}

}  // namespace qdrantd::consensus
