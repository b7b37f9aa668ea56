// SPDX-License-Identifier: Apache-2.0
// Implements the qdrantd extension `linearizable=true` for reads of replicated metadata. With it,
// the response reflects every change that any peer acknowledged before the request arrived. Without
// it, a peer responds from the state that it has applied.
#pragma once

#include <qdrantd/base/unique_function.hpp>

#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

/// Runs `read`, after a read barrier if the request asks for one. Responds with an error instead if
/// the query string is malformed or the barrier is not reached within `timeout`.
void read_metadata(const Services& services, const Request& request, Responder responder,
                   UniqueFunction<void(Responder)> read);

}  // namespace qdrantd::rest
