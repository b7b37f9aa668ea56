// SPDX-License-Identifier: Apache-2.0
// Waits until the shards of a collection on the other peers match the metadata as it is here, for
// what writes through any peer rest on. Peers that cannot be reached are passed over, and so are
// those that take too long: they match before they serve again. Thread safety: free functions.
// Ownership: borrows the calls for the time of the call.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

/// `calls`: null in a process that stands alone. Calls `done` once, on any thread.
void wait_reconciled_on_peers(PeerCalls* calls, PeerId self, const consensus::MetaSnapshot& now,
                            std::uint64_t uid, Deadline deadline, UniqueFunction<void()> done);

/// What a call of kind kWaitReconciled asks for.
struct WaitReconciledRequest {
    std::uint64_t uid = 0;
    std::uint64_t index = 0;  // of the metadata
};
Result<WaitReconciledRequest> decode_wait_reconciled_request(std::string_view bytes);

}  // namespace qdrantd::cluster
