// SPDX-License-Identifier: Apache-2.0
#include "cli/client/rest_client.hpp"

#include <algorithm>
#include <array>
#include <thread>

#include <fmt/format.h>

#include <qdrantd/base/redaction.hpp>

namespace qdrantd::cli {

namespace {

constexpr std::chrono::milliseconds kInitialBackoff{200};
constexpr std::chrono::seconds kBackoffMax{30};
/// This is long enough for a large server to restart after a crash.
constexpr std::chrono::minutes kRetryTimeout{5};
constexpr std::size_t kResponseBytesMax = std::size_t{1} << 30;

bool is_unreserved(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("-._~").find(c) != std::string_view::npos;
}

ErrorCode code_of(long status) {
    switch (status) {
        case 400:
        case 422:
            return ErrorCode::kBadInput;
        case 401:
            return ErrorCode::kUnauthenticated;
        case 403:
            return ErrorCode::kForbidden;
        case 404:
            return ErrorCode::kNotFound;
        case 409:
            return ErrorCode::kAlreadyExists;
        case 429:
            return ErrorCode::kRateLimited;
        case 503:
            return ErrorCode::kUnavailable;
        default:
            return ErrorCode::kInternal;
    }
}

/// The server is overloaded or restarting, possibly behind a proxy.
bool is_transient(long status) { return status == 429 || (status >= 502 && status <= 504); }

}  // namespace

std::string url_encode(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (is_unreserved(c)) {
            out.push_back(c);
        } else {
            out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
        }
    }
    return out;
}

std::string normalize_url(std::string_view url) {
    while (url.ends_with('/'))
        url.remove_suffix(1);
    if (url.find("://") != std::string_view::npos) return std::string(url);
    return fmt::format("http://{}", url);
}

Status check_response(const net::HttpResponse& response) {
    if (response.status >= 200 && response.status <= 299) return {};
    const auto json = Json::parse(response.body);
    auto text = json.ok() ? (*json)["status"]["error"].text() : std::string();
    if (text.empty()) text = response.body.substr(0, 300);
    const auto code = code_of(response.status);
    if (code == ErrorCode::kForbidden) text += "\n  The API key does not permit this operation.";
    if (code == ErrorCode::kUnauthenticated)
        text += "\n  Set QDRANTD_API_KEY, or pass --api-key-file.";
    return Error{code, text.empty() ? fmt::format("the server responded with HTTP status {}",
                                                  response.status)
                                    : std::move(text)};
}

RestClient::RestClient(ServerAddress address) : address_(std::move(address)) {
    address_.url = normalize_url(address_.url);
}

std::string RestClient::display_url() const { return redact_credentials(address_.url); }

Result<net::HttpResponse> RestClient::send(const std::string& method, const std::string& path,
                                           std::string_view body) {
    net::HttpRequestOptions options;
    options.trust.ca_certificates = address_.ca_file;
    options.timeout = address_.timeout;
    options.response_bytes_max = kResponseBytesMax;
    if (!address_.api_key.empty()) options.headers.emplace_back("api-key", address_.api_key);
    auto response = session_.send({method, address_.url + path, body}, options);
    if (response.ok() || response.error().code == ErrorCode::kBadInput) return response;
    if (response.error().code == ErrorCode::kPreconditionFailed) {
        return Error{
            ErrorCode::kPreconditionFailed,
            fmt::format(
                "{}\n  Use --ca-file or QDRANTD_CA_FILE to trust a CA in addition to the system's.",
                response.error().message)};
    }
    return Error{ErrorCode::kUnavailable,
                 fmt::format("{}\n  Is the server running, and is this its address? It is set by "
                             "--url or QDRANTD_URL.",
                             response.error().message)};
}

Result<net::HttpResponse> RestClient::send_with_retries(const std::string& method,
                                                        const std::string& path,
                                                        std::string_view body) {
    const auto started = std::chrono::steady_clock::now();
    auto backoff = kInitialBackoff;
    for (;;) {
        auto response = send(method, path, body);
        const bool transient = response.ok() ? is_transient(response->status)
                                             : response.error().code == ErrorCode::kUnavailable;
        if (!transient || std::chrono::steady_clock::now() - started > kRetryTimeout)
            return response;
        std::chrono::milliseconds wait = backoff;
        if (response.ok()) wait = std::max<std::chrono::milliseconds>(wait, response->retry_after);
        std::this_thread::sleep_for(std::min<std::chrono::milliseconds>(wait, kBackoffMax));
        backoff = std::min<std::chrono::milliseconds>(backoff * 2, kBackoffMax);
    }
}

Result<Json> RestClient::call(const std::string& method, const std::string& path,
                              std::string_view body) {
    QD_ASSIGN(const auto response, send(method, path, body));
    QD_TRY(check_response(response));
    auto json = Json::parse(response.body);
    if (json.ok()) return json;
    return Error{ErrorCode::kInternal, fmt::format("{}{} did not return valid JSON: {}",
                                                   display_url(), path, json.error().message)};
}

}  // namespace qdrantd::cli
