// SPDX-License-Identifier: Apache-2.0
#include "cli/client/rest_client.hpp"

#include <algorithm>
#include <array>
#include <thread>

#include <fmt/format.h>

#include <qdrantd/base/redaction.hpp>

namespace qdrantd::cli {

namespace {

constexpr std::chrono::milliseconds kFirstPause{200};
constexpr std::chrono::seconds kLongestPause{30};
/// A server that restarts after a crash of a large one is back by then.
constexpr std::chrono::minutes kPatience{5};
constexpr std::size_t kAnswerBytesMax = std::size_t{1} << 30;

bool is_plain(char c) {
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

/// Busy, restarting, or a proxy whose server is.
bool is_passing(long status) { return status == 429 || (status >= 502 && status <= 504); }

}  // namespace

std::string url_encode(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (is_plain(c)) {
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

Status check_response(const net::HttpResponse& answer) {
    if (answer.status >= 200 && answer.status <= 299) return {};
    const auto json = Json::parse(answer.body);
    auto text = json.ok() ? (*json)["status"]["error"].text() : std::string();
    if (text.empty()) text = answer.body.substr(0, 300);
    const auto code = code_of(answer.status);
    if (code == ErrorCode::kForbidden) text += "\n  The key that is used may not do this.";
    if (code == ErrorCode::kUnauthenticated)
        text += "\n  Set the key in QDRANTD_API_KEY, or name its file with --api-key-file.";
    return Error{
        code, text.empty() ? fmt::format("the server answers {}", answer.status) : std::move(text)};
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
    options.response_bytes_max = kAnswerBytesMax;
    if (!address_.api_key.empty()) options.headers.emplace_back("api-key", address_.api_key);
    auto answer = session_.send({method, address_.url + path, body}, options);
    if (answer.ok() || answer.error().code == ErrorCode::kBadInput) return answer;
    if (answer.error().code == ErrorCode::kPreconditionFailed) {
        return Error{ErrorCode::kPreconditionFailed,
                     fmt::format("{}\n  --ca-file or QDRANTD_CA_FILE names an authority to trust "
                                 "beside those of the system.",
                                 answer.error().message)};
    }
    return Error{ErrorCode::kUnavailable,
                 fmt::format("{}\n  Is the server running, and is this its address? It is set by "
                             "--url or QDRANTD_URL.",
                             answer.error().message)};
}

Result<net::HttpResponse> RestClient::send_with_retries(const std::string& method, const std::string& path,
                                               std::string_view body) {
    const auto begun = std::chrono::steady_clock::now();
    auto pause = kFirstPause;
    for (;;) {
        auto answer = send(method, path, body);
        const bool passing = answer.ok() ? is_passing(answer->status)
                                         : answer.error().code == ErrorCode::kUnavailable;
        if (!passing || std::chrono::steady_clock::now() - begun > kPatience) return answer;
        std::chrono::milliseconds wait = pause;
        if (answer.ok()) wait = std::max<std::chrono::milliseconds>(wait, answer->retry_after);
        std::this_thread::sleep_for(std::min<std::chrono::milliseconds>(wait, kLongestPause));
        pause = std::min<std::chrono::milliseconds>(pause * 2, kLongestPause);
    }
}

Result<Json> RestClient::call(const std::string& method, const std::string& path,
                         std::string_view body) {
    QD_ASSIGN(const auto answer, send(method, path, body));
    QD_TRY(check_response(answer));
    auto json = Json::parse(answer.body);
    if (json.ok()) return json;
    return Error{ErrorCode::kInternal, fmt::format("{}{} does not answer as this API does: {}",
                                                   display_url(), path, json.error().message)};
}

}  // namespace qdrantd::cli
