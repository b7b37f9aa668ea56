// SPDX-License-Identifier: Apache-2.0
// A running server, asked over REST. How to use: one Server for each thread; paths begin with `/`,
// names in them go through url_encode(). Thread safety: none. Errors: kUnavailable where it cannot
// be reached, with what to try; kPreconditionFailed where its certificate is not accepted; else
// what the server says, with a code after its status.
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
    std::string ca_file;                // PEM; beside the authorities of the system
    std::chrono::seconds timeout{600};  // of one request
};

/// `text` with all that has a meaning in a path or a query encoded.
std::string url_encode(std::string_view text);
/// A URL as people type it: without a scheme it is http, a slash at the end goes.
std::string normalize_url(std::string_view url);

class RestClient {
  public:
    explicit RestClient(ServerAddress address);

    /// The answer, parsed. Anything but 2xx is an error.
    Result<Json> get(const std::string& path) { return call("GET", path, {}); }
    Result<Json> post(const std::string& path, std::string_view body = {}) {
        return call("POST", path, body);
    }
    Result<Json> put(const std::string& path, std::string_view body = {}) {
        return call("PUT", path, body);
    }
    Result<Json> remove(const std::string& path) { return call("DELETE", path, {}); }
    Result<Json> call(const std::string& method, const std::string& path, std::string_view body);
    /// The answer as it came, whatever its status.
    Result<net::HttpResponse> send(const std::string& method, const std::string& path,
                                 std::string_view body);
    /// Sent again, later and later, while the server is too busy, restarts, or hangs up.
    Result<net::HttpResponse> send_with_retries(const std::string& method, const std::string& path,
                                           std::string_view body);

    [[nodiscard]] const ServerAddress& address() const { return address_; }
    /// For people and files: without a password.
    [[nodiscard]] std::string display_url() const;

  private:
    ServerAddress address_;
    net::HttpSession session_;
};

/// What is wrong with an answer; no error where its status is 2xx.
Status check_response(const net::HttpResponse& answer);

}  // namespace qdrantd::cli
