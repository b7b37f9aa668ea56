// SPDX-License-Identifier: Apache-2.0
// Waits until the other peers have reconciled the shards of a collection with this peer's metadata,
// so that a write through any peer sees the change. Unreachable and slow peers are skipped, because
// they reconcile before they serve again.
// Ownership: borrows `calls` until the function returns.
#pragma once

#include <cstdint>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

/// `calls` is null on a standalone node. Calls `done` once, on any thread.
void wait_reconciled_on_peers(PeerCalls* calls, PeerId self,
                              const consensus::MetaSnapshot& snapshot, std::uint64_t uid,
                              Deadline deadline, UniqueFunction<void()> done);

struct WaitReconciledRequest {
    std::uint64_t uid = 0;
    std::uint64_t index = 0;  // of the metadata
};
inline void serialize(WireCodec& codec, WaitReconciledRequest& request) {
    codec.constant(1);
    codec.varint(request.uid, request.index);
    codec.require_end();
}
inline constexpr PeerMethod<WaitReconciledRequest, NoFields> kWaitReconciledMethod{
    CallKind::kWaitReconciled};

}  // namespace qdrantd::cluster
