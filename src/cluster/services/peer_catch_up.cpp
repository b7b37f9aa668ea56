// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/services/peer_catch_up.hpp>

#include <algorithm>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/replication/serving_lease.hpp>

namespace qdrantd::cluster {

namespace {

/// A healthy peer applies an entry within a few round trips.
constexpr Duration kCatchUpTimeout = std::chrono::seconds(3);

/// Replies once `peer` cannot hold a lease from before entry `index`: at `latest`, or sooner if the
/// leader has not granted the peer a lease recently.
void wait_for_lease_expiry(const PeerCatchUp::LeaseRemaining& lease_remaining, PeerId peer,
                           std::uint64_t index, Deadline latest, Reply<bool> reply) {
    if (!lease_remaining || latest.passed()) return reply(true);
    lease_remaining(
        peer, index, [latest, reply = std::move(reply)](const Result<Duration>& remaining) mutable {
            const auto wait = remaining.ok() ? std::min(*remaining, latest.left()) : latest.left();
            if (wait == Duration::zero()) return reply(true);
            Timer::instance().after(wait, [reply = std::move(reply)]() mutable { reply(true); });
        });
}

}  // namespace

void PeerCatchUp::wait(const consensus::MetaSnapshot& metadata, Deadline deadline,
                       UniqueFunction<void()> done) const {
    if (cluster_.is_standalone()) return done();
    const auto& peers = metadata.state.peers();
    auto gather = Gather<bool>::make(
        peers.size(),
        [done = std::move(done)](const Result<std::vector<bool>>&) mutable { done(); });
    const auto failures = cluster_.transport->send_failures();
    const auto until =
        Deadline::at(std::min(deadline.when(), Deadline::after(kCatchUpTimeout).when()));
    const auto leases_end = Deadline::after(replication::kLeaseDurationWithDrift);
    std::size_t part_index = 0;
    for (const auto& [peer, uri] : peers) {
        auto part = gather->part(part_index++);
        if (peer == cluster_.self) {
            part(true);
        } else if (failures.contains(uri)) {
            wait_for_lease_expiry(lease_remaining_, peer, metadata.index, leases_end,
                                  std::move(part));
        } else {
            cluster_.transport->wait_applied(
                peer, metadata.index, until,
                [lease_remaining = lease_remaining_, peer = peer, index = metadata.index,
                 leases_end, part = std::move(part)](const Result<std::uint64_t>& applied) mutable {
                    if (applied.ok()) return part(true);
                    log_warn("cluster", "peer_behind", "peer={} index={} error={:?}", peer.value,
                             index, describe(applied.error()));
                    wait_for_lease_expiry(lease_remaining, peer, index, leases_end,
                                          std::move(part));
                });
        }
    }
}

Reply<bool> PeerCatchUp::acknowledge(Deadline deadline, Reply<bool> reply) const {
    return [peers = *this, deadline = std::move(deadline),
            reply = std::move(reply)](Result<bool> proposed) mutable {
        if (!proposed.ok()) return reply(std::move(proposed));
        peers.wait(*peers.cluster_.log->published(), deadline,
                   [reply = std::move(reply)]() mutable { reply(true); });
    };
}

}  // namespace qdrantd::cluster
