// SPDX-License-Identifier: Apache-2.0
// The options and the response of an outgoing HTTP request (see http_session.hpp).
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/net/tls_client_config.hpp>

namespace qdrantd::net {

struct HttpRequestOptions {
    std::vector<std::pair<std::string, std::string>> headers;
    TlsClientConfig trust;
    std::chrono::milliseconds connect_timeout{10'000};
    std::chrono::milliseconds timeout{60'000};  // for the whole request
    std::size_t response_bytes_max = std::size_t{256} << 20;
    std::function<Status()> check_cancelled;  // called several times a second
    /// Headers and bodies carry keys, so a redirect is followed only within the same origin, or
    /// from HTTP to HTTPS on the same host. Any other redirect is returned as the response.
    unsigned redirects_max = 0;
};
struct HttpResponse {
    long status = 0;
    std::string body;
    std::chrono::seconds retry_after{0};  // from the Retry-After header; 0 if it is absent
    std::string etag = {};                // set only by SignedSession
};

}  // namespace qdrantd::net
