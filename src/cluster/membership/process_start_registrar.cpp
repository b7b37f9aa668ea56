// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/process_start_registrar.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

namespace {

/// A proposal has no outcome until then where there is no leader; it may be repeated.
constexpr Duration kPatience = std::chrono::seconds(10);

}  // namespace

void ProcessStartRegistrar::reconcile() {
    const auto pass = gate_.enter();
    if (!pass) return;
    const auto now = log_.published();
    if (!now->state.peers().contains(self_) || now->state.started(self_) == start_) {
        schedule_reconcile();
        return;
    }
    log_.propose(meta::PeerStarted{self_, start_}, Deadline::after(kPatience),
                 [held = weak_from_this()](const Result<bool>& told) {
                     if (!told.ok())
                         log_info("cluster", "start_not_told", "error={:?}",
                                  describe(told.error()));
                     if (const auto keeper = held.lock()) keeper->schedule_reconcile();
                 });
}

void ProcessStartRegistrar::schedule_reconcile() {
    Timer::instance().after(interval_, [held = weak_from_this()] {
        if (const auto keeper = held.lock()) keeper->reconcile();
    });
}

}  // namespace qdrantd::cluster
