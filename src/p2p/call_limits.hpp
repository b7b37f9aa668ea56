// SPDX-License-Identifier: Apache-2.0
// Bounds of the calls between peers, the same on both sides.
#pragma once

#include <chrono>
#include <cstddef>

#include <qdrantd/cluster/calls/peer_calls.hpp>

namespace qdrantd::p2p {

/// Of one call or message; below what gRPC is told to take.
inline constexpr std::size_t kRequestBytesMax = (64U << 20) - (64U << 10);
/// Of one answer, which goes in parts where it is large.
inline constexpr std::size_t kResponseBytesMax = 256U << 20;
inline constexpr std::size_t kResponseChunkBytes = 4U << 20;
/// Of all answers that wait for one stream; calls are refused beyond it.
inline constexpr std::size_t kQueuedResponseBytesMax = 512U << 20;
/// Calls under way on one stream.
inline constexpr std::size_t kCallsMax = 4096;
/// Small ones by which the cluster lives: they go in front of all others, and are never refused for
/// the sake of those.
constexpr bool is_urgent(cluster::CallKind kind) {
    return kind == cluster::CallKind::kReport || kind == cluster::CallKind::kPropose;
}
/// Reads, which stop when the caller cancels them or its stream ends. Other calls run to their end.
constexpr bool is_cancellable(cluster::CallKind kind) {
    using enum cluster::CallKind;
    return kind == kQuery || kind == kRetrieve || kind == kScroll || kind == kCount ||
           kind == kFacet || kind == kTermStatistics || kind == kQueryWithStatistics;
}
/// Waiting to be written to one stream: calls, and messages apart from them.
inline constexpr std::size_t kWaitingBytesMax = 128U << 20;
inline constexpr std::size_t kMessagesMax = 4096;
/// What goes into one frame, unless a single item is larger.
inline constexpr int kFrameItemsMax = 64;
inline constexpr std::size_t kFrameBytes = 1U << 20;
inline constexpr std::chrono::milliseconds kCallTimeoutMax = std::chrono::hours(24);

/// How long the calls of a peer that just joined wait while the called peer does not know it yet.
inline constexpr std::chrono::milliseconds kCallerUnknownWaitMax{2000};

}  // namespace qdrantd::p2p
