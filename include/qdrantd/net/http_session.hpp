// SPDX-License-Identifier: Apache-2.0
// An HTTP client that keeps its connections open between requests, built on libcurl. send() blocks.
// Thread safety: send() may be called concurrently; each concurrent call uses its own connection.
// Errors: kBadInput for schemes other than http and https; kTimeout; kPreconditionFailed if a
// certificate is rejected; kInternal for an incomplete or oversized response; that of
// `check_cancelled`.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/net/http_options.hpp>

namespace qdrantd::net {

class HandlePool;

struct HttpRequest {
    std::string method = "GET";
    std::string url;
    std::string_view body;  // not sent with GET
    std::string_view content_type = "application/json";
};

class HttpSession {
  public:
    HttpSession();
    ~HttpSession();
    HttpSession(HttpSession&&) noexcept;
    HttpSession& operator=(HttpSession&&) noexcept;

    /// Returns the response, whatever its status.
    Result<HttpResponse> send(const HttpRequest& request, const HttpRequestOptions& options) const;

  private:
    std::unique_ptr<HandlePool> handles_;
};

}  // namespace qdrantd::net
