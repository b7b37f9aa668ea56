// SPDX-License-Identifier: Apache-2.0
// Keeps the encoding of large responses off network threads. The last part of a read may arrive on
// the thread that polls all peer connections, where encoding and compressing megabytes would delay
// heartbeats and replication. Thread safety: free function. Ownership: borrows the executor.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/memory/response_budget.hpp>

namespace qdrantd {

/// A response of this size takes about a millisecond to encode as JSON.
inline constexpr std::size_t kInlineReplyBytesMax = std::size_t{128} << 10;

/// Returns a reply that calls `reply` on `workers` if `reservation` holds more than
/// kInlineReplyBytesMax, and directly otherwise. `reservation` may be null.
template <typename T>
Reply<T> offload_if_large(std::shared_ptr<const ResponseReservation> reservation, Executor& workers,
                          Reply<T> reply) {
    if (!reservation) return reply;
    return [reservation = std::move(reservation), &workers,
            reply = std::move(reply)](Result<T> result) mutable {
        const bool large = result.ok() && reservation->bytes() > kInlineReplyBytesMax;
        reservation.reset();
        if (!large) return reply(std::move(result));
        const auto held =
            std::make_shared<std::pair<Reply<T>, Result<T>>>(std::move(reply), std::move(result));
        const auto deliver = [held] { held->first(std::move(held->second)); };
        // The work is already done, so a full queue is no reason to fail the request.
        if (!workers.post(deliver).ok()) deliver();
    };
}

}  // namespace qdrantd
