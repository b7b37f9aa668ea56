// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/wait_reconciled.hpp>

#include <algorithm>
#include <vector>

#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Reconciling shards takes milliseconds, unless one of them is being opened.
constexpr Duration kWaitReconciledTimeout = std::chrono::seconds(5);

}  // namespace

void wait_reconciled_on_peers(PeerCalls* calls, PeerId self,
                              const consensus::MetaSnapshot& snapshot, std::uint64_t uid,
                              Deadline deadline, UniqueFunction<void()> done) {
    std::vector<PeerId> peers;
    if (calls != nullptr) {
        for (const auto& [peer, uri] : snapshot.state.peers()) {
            if (peer != self && !calls->connection_refused(peer) && !calls->unresponsive(peer))
                peers.push_back(peer);
        }
    }
    const auto until =
        Deadline::at(std::min(deadline.when(), Deadline::after(kWaitReconciledTimeout).when()));
    kWaitReconciledMethod.broadcast(
        calls, peers, {uid, snapshot.index}, until,
        [done = std::move(done)](const std::vector<PeerResponse<NoFields>>& responses) mutable {
            for (const auto& [peer, result] : responses) {
                if (result.ok()) continue;
                log_warn("cluster", "peer_apply_timeout", "peer={} error={:?}", peer.value,
                         describe(result.error()));
            }
            done();
        });
}

}  // namespace qdrantd::cluster
