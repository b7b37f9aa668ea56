// SPDX-License-Identifier: Apache-2.0
// The body of an answer that libcurl hands over in parts, within its limit, and why the transfer
// was ended. How to use: receive_into() before the transfer. Thread safety: one user. Ownership:
// borrows `check_cancelled`; both live as long as the transfer.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/net/http_options.hpp>

#include "net/curl_easy.hpp"

namespace qdrantd::net {

struct ResponseBuffer {
    std::size_t bytes_max;
    const std::function<Status()>& check_cancelled;  // may be empty
    std::string body;
    std::optional<Error> error;
};

void receive_into(CURL* curl, ResponseBuffer& answer);
/// The response of a transfer that succeeded. Moves the body out of `received`.
HttpResponse completed_response(CURL* curl, ResponseBuffer& received);

}  // namespace qdrantd::net
