// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/wait_reconciled.hpp>

#include <algorithm>
#include <vector>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kWaitReconciledVersion = 1;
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
    auto gather = Gather<bool>::make(
        peers.size(),
        [done = std::move(done)](const Result<std::vector<bool>>&) mutable { done(); });
    std::string request;
    ByteWriter out(request);
    out.u8(kWaitReconciledVersion);
    out.varint(uid);
    out.varint(snapshot.index);
    const auto until =
        Deadline::at(std::min(deadline.when(), Deadline::after(kWaitReconciledTimeout).when()));
    for (std::size_t i = 0; i < peers.size(); ++i) {
        calls->call(
            peers[i], CallKind::kWaitReconciled, request, until,
            [peer = peers[i], part = gather->part(i)](const Result<std::string>& response) mutable {
                if (!response.ok()) {
                    log_warn("cluster", "peer_apply_timeout", "peer={} error={:?}", peer.value,
                             describe(response.error()));
                }
                part(true);
            });
    }
}

Result<WaitReconciledRequest> decode_wait_reconciled_request(std::string_view bytes) {
    ByteReader in(bytes);
    WaitReconciledRequest request;
    const bool known_version = in.u8() == kWaitReconciledVersion;
    request.uid = in.varint();
    request.index = in.varint();
    if (known_version && in.ok() && in.at_end()) return request;
    return Error{ErrorCode::kFormat, "malformed request from another peer to wait for metadata"};
}

}  // namespace qdrantd::cluster
