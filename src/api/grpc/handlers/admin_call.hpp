// SPDX-License-Identifier: Apache-2.0
// What calls that change collections have in common. Thread safety: free functions.
#pragma once

#include <utility>

#include <qdrantd/base/concurrency/reply.hpp>

#include "api/grpc/handlers/contexts.hpp"

namespace qdrantd::grpc_api {

/// Until when the change may take, by the `timeout` of the message.
template <typename Request>
Result<Deadline> deadline_of(const CallContext& head, const Request& request) {
    return admin_deadline(head,
                          request.has_timeout() ? std::optional(request.timeout()) : std::nullopt);
}

/// Answers with `fill(value, response)`, or with the error.
template <typename T, typename Response, typename Fill>
Reply<T> reply_with(Responder<Response> answer, Fill fill) {
    return [answer = std::move(answer), fill](Result<T> result) mutable {
        if (!result.ok()) return answer.error(std::move(result).error());
        answer.ok([&](Response& response) { return fill(*result, response); });
    };
}

/// Whether something was done.
template <typename Response>
Reply<bool> reply_bool(Responder<Response> answer) {
    return reply_with<bool>(std::move(answer),
                            [](bool done, Response& response) { response.set_result(done); });
}

}  // namespace qdrantd::rpc
