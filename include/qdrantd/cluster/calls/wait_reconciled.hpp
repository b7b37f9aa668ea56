// SPDX-License-Identifier: Apache-2.0
// Waits until the other peers have reconciled the shards of a collection with this peer's metadata,
// so that a write through any peer sees the change. Unreachable and slow peers are skipped, because
// they reconcile before they serve again.
// Thread safety: free functions.
// Ownership: borrows `calls` until the function returns.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

/// `calls` is null on a standalone node. Calls `done` once, on any thread.
void wait_reconciled_on_peers(PeerCalls* calls, PeerId self,
                              const consensus::MetaSnapshot& snapshot, std::uint64_t uid,
                              Deadline deadline, UniqueFunction<void()> done);

/// The body of a kWaitReconciled call.
struct WaitReconciledRequest {
    std::uint64_t uid = 0;
    std::uint64_t index = 0;  // of the metadata
};
Result<WaitReconciledRequest> decode_wait_reconciled_request(std::string_view bytes);

}  // namespace qdrantd::cluster
