// SPDX-License-Identifier: Apache-2.0
#include "collection/write/rerouted_write.hpp"

#include <qdrantd/base/concurrency/timer.hpp>

#include "collection/local/write_fence.hpp"

namespace qdrantd::collection {

namespace {

/// A cutover lasts a few round trips.
constexpr Duration kReroutePause = std::chrono::milliseconds(10);

}  // namespace

void ReroutedWrite::start(Options options, Reply<model::UpdateResult> reply) {
    const std::shared_ptr<ReroutedWrite> write(
        new ReroutedWrite(std::move(options), std::move(reply)));
    write->run();
}

void ReroutedWrite::run() {
    if (options_.is_held(options_.keys)) return run_later();
    options_.write(options_.operation, options_.keys, options_.write_options,
                   [self = shared_from_this()](Result<model::UpdateResult> result) {
                       if (!result.ok() && is_stale_routing(result.error()))
                           return self->run_later();
                       self->reply_(std::move(result));
                   });
}

void ReroutedWrite::run_later() {
    if (options_.write_options.deadline.passed()) {
        return reply_(
            Error{ErrorCode::kTimeout,
                  "timed out waiting for a change of the collection's shard layout to finish"});
    }
    Timer::instance().after(kReroutePause, [self = shared_from_this()] {
        auto posted = self->options_.executor->post([self] { self->run(); });
        if (!posted.ok()) self->reply_(std::move(posted).error());
    });
}

}  // namespace qdrantd::collection
