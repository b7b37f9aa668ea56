// SPDX-License-Identifier: Apache-2.0
// Reads of replicated metadata with `linearizable=true` (ours): the answer shows every change that
// was acknowledged anywhere in the cluster before the request came. Without it a peer answers with
// what it has applied. Thread safety: free functions.
#pragma once

#include <qdrantd/base/unique_function.hpp>

#include "api/rest/http/message.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

/// Runs `read`, after a barrier where the request asks for one; refuses a malformed query, and
/// answers with the error of a barrier that was not reached within `timeout`.
void read_metadata(const Services& services, const Request& request, Responder responder,
                   UniqueFunction<void(Responder)> read);

}  // namespace qdrantd::rest
