// SPDX-License-Identifier: Apache-2.0
// Maps error codes to HTTP statuses and response texts.
#pragma once

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

Response error_response(const Error& error, double seconds);
/// Returns 404 with an empty body, the response to an unknown path or a wrong method.
Response empty_not_found();

}  // namespace qdrantd::rest
