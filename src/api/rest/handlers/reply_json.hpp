// SPDX-License-Identifier: Apache-2.0
// Response callbacks that several handlers share.
// Thread safety: all functions are stateless.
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
