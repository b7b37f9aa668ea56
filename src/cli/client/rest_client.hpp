// SPDX-License-Identifier: Apache-2.0
// A client for the REST API of a running server.
// How to use: create one RestClient per thread. Paths begin with `/`, and names in them must go
// through url_encode().
// Thread safety: not thread-safe.
// Errors: kUnavailable, with a hint, if the server is unreachable; kPreconditionFailed if its
// certificate is rejected; otherwise the server's message, with a code for the HTTP status.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/net/http_session.hpp>

#include "cli/formats/json.hpp"

namespace qdrantd::cli {

struct ServerAddress {
    std::string url = "http://localhost:6333";
    std::string api_key;
    std::string ca_file;                // PEM; trusted in addition to the system's CAs
    std::chrono::seconds timeout{600};  // per request
};

/// Percent-encodes every character that is not unreserved.
std::string url_encode(std::string_view text);
/// Adds `http://` if the scheme is missing, and removes trailing slashes.
std::string normalize_url(std::string_view url);

class RestClient {
  public:
    explicit RestClient(ServerAddress address);

    /// These return the parsed response. Any status other than 2xx is an error.
    Result<Json> get(const std::string& path) { return call("GET", path, {}); }
    Result<Json> post(const std::string& path, std::string_view body = {}) {
        return call("POST", path, body);
    }
    Result<Json> put(const std::string& path, std::string_view body = {}) {
        return call("PUT", path, body);
    }
    Result<Json> remove(const std::string& path) { return call("DELETE", path, {}); }
    Result<Json> call(const std::string& method, const std::string& path, std::string_view body);
    /// Returns the raw response, whatever its status.
    Result<net::HttpResponse> send(const std::string& method, const std::string& path,
                                   std::string_view body);
    /// Retries with exponential backoff while the server is overloaded, restarts or disconnects.
    Result<net::HttpResponse> send_with_retries(const std::string& method, const std::string& path,
                                                std::string_view body);

    [[nodiscard]] const ServerAddress& address() const { return address_; }
    /// Returns the URL without credentials, for messages and files.
    [[nodiscard]] std::string display_url() const;

  private:
    ServerAddress address_;
    net::HttpSession session_;
};

/// Converts a response with a status other than 2xx into an error.
Status check_response(const net::HttpResponse& response);

}  // namespace qdrantd::cli
