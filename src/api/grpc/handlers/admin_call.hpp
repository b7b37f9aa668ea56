// SPDX-License-Identifier: Apache-2.0
// The deadline of calls that change collections, and the response callbacks that handlers share.
#pragma once

#include <utility>

#include <qdrantd/base/concurrency/reply.hpp>

#include "api/grpc/handlers/contexts.hpp"

namespace qdrantd::grpc_api {

/// Returns the deadline that the `timeout` field of the request sets.
template <typename Request>
Result<Deadline> deadline_of(const CallContext& call, const Request& request) {
    return admin_deadline(call,
                          request.has_timeout() ? std::optional(request.timeout()) : std::nullopt);
}

/// Returns a callback that responds with the error, or with what `fill(value, response)` writes.
template <typename T, typename Response, typename Fill>
Reply<T> reply_with(Responder<Response> responder, Fill fill) {
    return [responder = std::move(responder), fill](Result<T> result) mutable {
        if (!result.ok()) return responder.error(std::move(result).error());
        responder.ok([&](Response& response) { return fill(*result, response); });
    };
}

/// Returns a callback that responds with a boolean `result`.
template <typename Response>
Reply<bool> reply_bool(Responder<Response> responder) {
    return reply_with<bool>(std::move(responder),
                            [](bool done, Response& response) { response.set_result(done); });
}

}  // namespace qdrantd::grpc_api
