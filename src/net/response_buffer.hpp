// SPDX-License-Identifier: Apache-2.0
// Collects a response body from libcurl up to a size limit, and records why the transfer was
// aborted. Call receive_into() before the transfer.
// Thread safety: none.
// Ownership: borrows `check_cancelled`. It and the buffer must outlive the transfer.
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

void receive_into(CURL* curl, ResponseBuffer& buffer);
/// The response of a transfer that succeeded. Moves the body out of `received`.
HttpResponse completed_response(CURL* curl, ResponseBuffer& received);

}  // namespace qdrantd::net
