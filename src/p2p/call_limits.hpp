// SPDX-License-Identifier: Apache-2.0
// Limits on calls between peers. The client and the server use the same values.
#pragma once

#include <chrono>
#include <cstddef>

#include <qdrantd/cluster/calls/peer_calls.hpp>

namespace qdrantd::p2p {

/// The largest call or message. It is slightly below gRPC's receive limit.
inline constexpr std::size_t kRequestBytesMax = (64U << 20) - (64U << 10);
/// The largest response. Large responses are sent in chunks.
inline constexpr std::size_t kResponseBytesMax = 256U << 20;
inline constexpr std::size_t kResponseChunkBytes = 4U << 20;
/// New calls are rejected while this many bytes of responses are queued on their stream.
inline constexpr std::size_t kQueuedResponseBytesMax = 512U << 20;
/// The maximum number of calls in flight on one stream.
inline constexpr std::size_t kCallsMax = 4096;
/// Small calls that keep the cluster running. They go to the front of the queue and are never
/// rejected because of other traffic.
constexpr bool is_urgent(cluster::CallKind kind) {
    return kind == cluster::CallKind::kReport || kind == cluster::CallKind::kPropose;
}
/// Reads, which stop when the caller cancels them or its stream ends. Other calls run to their end.
constexpr bool is_cancellable(cluster::CallKind kind) {
    using enum cluster::CallKind;
    return kind == kQuery || kind == kRetrieve || kind == kScroll || kind == kCount ||
           kind == kFacet || kind == kTermStatistics || kind == kQueryWithStatistics;
}
/// The limits of a stream's send queue. Calls and one-way messages are counted separately.
inline constexpr std::size_t kWaitingBytesMax = 128U << 20;
inline constexpr std::size_t kMessagesMax = 4096;
/// The limits of one frame. A single larger item gets a frame of its own.
inline constexpr int kFrameItemsMax = 64;
inline constexpr std::size_t kFrameBytes = 1U << 20;
inline constexpr std::chrono::milliseconds kCallTimeoutMax = std::chrono::hours(24);

/// How long the calls of a peer that just joined wait while the called peer does not know it yet.
inline constexpr std::chrono::milliseconds kCallerUnknownWaitMax{2000};

}  // namespace qdrantd::p2p
