// SPDX-License-Identifier: Apache-2.0
#include "cluster/membership/process_start_registrar.hpp"

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Without a leader a proposal times out after this long. Repeating it is harmless.
constexpr Duration kRegistrationTimeout = std::chrono::seconds(10);

}  // namespace

void ProcessStartRegistrar::reconcile() {
    const auto self = cluster_.self;
    const auto metadata = cluster_.log->published();
    if (!metadata->state.peers().contains(self) || metadata->state.started(self) == start_) return;
    const auto registered = loop_.wait<bool>([&](Reply<bool> reply) {
        cluster_.log->propose(meta::PeerStarted{self, start_},
                              Deadline::after(kRegistrationTimeout), std::move(reply));
    });
    if (!registered.ok())
        log_info("cluster", "peer_start_not_recorded", "error={:?}", describe(registered.error()));
}

}  // namespace qdrantd::cluster
