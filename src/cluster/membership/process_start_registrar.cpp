// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/process_start_registrar.hpp"

#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Without a leader a proposal times out after this long. Repeating it is harmless.
constexpr Duration kRegistrationTimeout = std::chrono::seconds(10);

}  // namespace

void ProcessStartRegistrar::reconcile() {
    const auto pass = gate_.enter();
    if (!pass) return;
    const auto metadata = log_.published();
    if (!metadata->state.peers().contains(self_) || metadata->state.started(self_) == start_) {
        schedule_reconcile();
        return;
    }
    log_.propose(meta::PeerStarted{self_, start_}, Deadline::after(kRegistrationTimeout),
                 [weak = weak_from_this()](const Result<bool>& registered) {
                     if (!registered.ok())
                         log_info("cluster", "peer_start_not_recorded", "error={:?}",
                                  describe(registered.error()));
                     if (const auto self = weak.lock()) self->schedule_reconcile();
                 });
}

void ProcessStartRegistrar::schedule_reconcile() {
    Timer::instance().after(interval_, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->reconcile();
    });
}

}  // namespace qdrantd::cluster
