// SPDX-License-Identifier: Apache-2.0
// Response callbacks that several handlers share.
#pragma once

#include <utility>

#include <qdrantd/base/concurrency/reply.hpp>

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

inline Reply<bool> reply_bool(Responder responder) {
    return [responder = std::move(responder)](Result<bool> result) mutable {
        if (!result.ok()) return responder.error(result.error());
        responder.ok_with(*result);
    };
}

/// Returns a callback that responds with the error, or with the result as `append` writes it.
template <typename Value>
Reply<std::remove_cvref_t<Value>> reply_with(Responder responder,
                                             void (*append)(JsonWriter&, Value)) {
    return [responder = std::move(responder),
            append](Result<std::remove_cvref_t<Value>> result) mutable {
        if (!result.ok()) return responder.error(result.error());
        responder.ok([&](JsonWriter& out) { append(out, *std::move(result)); });
    };
}

}  // namespace qdrantd::rest
