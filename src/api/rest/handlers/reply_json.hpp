// SPDX-License-Identifier: Apache-2.0
// Replies that several families write alike. Thread safety: free functions.
#pragma once

#include <utility>

#include <qdrantd/base/concurrency/reply.hpp>

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

inline Reply<bool> reply_bool(Responder responder) {
    return [responder = std::move(responder)](Result<bool> result) mutable {
        if (!result.ok()) return responder.error(result.error());
        responder.ok([&](std::string& out) { out += *result ? "true" : "false"; });
    };
}

}  // namespace qdrantd::rest
