// SPDX-License-Identifier: Apache-2.0
// Sends requests to an S3-compatible object store, signed by libcurl with AWS Signature Version 4.
// send() blocks and does not follow redirects. Connections stay open between requests.
// Thread safety: send() may be called concurrently.
// Errors: kBadInput for schemes other than http and https; kTimeout or kUnavailable if no complete
// response arrived; the error of `check_cancelled`. Messages name the host, but never keys or
// signatures.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/net/http_options.hpp>

namespace qdrantd::net {

class HandlePool;

struct SignedRequest {
    std::string method = "GET";
    std::string url;    // without a query; the path is already in canonical form
    std::string query;  // percent-encoded and sorted by name; may be empty
    std::string_view body;
    std::string body_sha256;  // 64 lower-case hex digits
    std::string region;
    std::string access_key, secret_key;
    std::string session_token;         // set only for temporary credentials
    std::vector<std::string> headers;  // additional `name: value` lines
};
struct SignedRequestOptions {
    TlsClientConfig trust;
    std::chrono::milliseconds connect_timeout{10'000};
    std::chrono::seconds stall_timeout{30};  // without a byte in either direction
    std::size_t response_bytes_max = std::size_t{256} << 20;
    std::function<Status()> check_cancelled;  // called several times a second
};

class SignedSession {
  public:
    SignedSession();
    ~SignedSession();
    SignedSession(const SignedSession&) = delete;
    SignedSession& operator=(const SignedSession&) = delete;

    /// Returns the response, whatever its status.
    Result<HttpResponse> send(const SignedRequest& request,
                              const SignedRequestOptions& options) const;

  private:
    const std::unique_ptr<HandlePool> handles_;
};

}  // namespace qdrantd::net
