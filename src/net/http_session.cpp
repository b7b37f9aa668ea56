// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/http_session.hpp>

#include <strings.h>

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/redaction.hpp>

#include "net/handle_pool.hpp"
#include "net/response_buffer.hpp"

namespace qdrantd::net {

namespace {

Result<HeaderList> headers_of(const HttpRequest& request, const HttpRequestOptions& options) {
    auto headers = make_headers();
    if (request.method != "GET")
        add_header(headers, fmt::format("content-type: {}", request.content_type));
    add_header(headers, "expect:");  // some services never send 100 Continue
    for (const auto& [name, value] : options.headers) {
        if (has_line_break(name) || has_line_break(value))
            return Error{ErrorCode::kBadInput,
                         fmt::format("the header {} contains a line break", name)};
        add_header(headers, fmt::format("{}: {}", name, value));
    }
    return headers;
}

void set_timeouts(CURL* curl, const HttpRequestOptions& options, Deadline deadline) {
    const auto milliseconds = [](Duration time) {
        return std::max(
            1L, static_cast<long>(std::chrono::ceil<std::chrono::milliseconds>(time).count()));
    };
    set_option(curl, CURLOPT_CONNECTTIMEOUT_MS, milliseconds(options.connect_timeout));
    set_option(curl, CURLOPT_TIMEOUT_MS, milliseconds(deadline.left()));
}

/// Empty if the URL is malformed.
std::string url_part(const std::string& url, CURLUPart part) {
    const std::unique_ptr<CURLU, void (*)(CURLU*)> parsed(curl_url(), curl_url_cleanup);
    char* text = nullptr;
    if (!parsed ||
        curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_GUESS_SCHEME) != CURLUE_OK ||
        curl_url_get(parsed.get(), part, &text, CURLU_DEFAULT_PORT) != CURLUE_OK)
        return {};
    const std::unique_ptr<char, void (*)(void*)> owned(text, curl_free);
    return owned.get();
}

/// Where the last response redirects to; empty if it does not, or if following is unsafe.
std::string safe_redirect(CURL* curl, const std::string& from, long status) {
    // 303 asks for a GET instead of the same request.
    if (status != 301 && status != 302 && status != 307 && status != 308) return {};
    const char* location = nullptr;
    if (curl_easy_getinfo(curl, CURLINFO_REDIRECT_URL, &location) != CURLE_OK ||
        location == nullptr)
        return {};
    const std::string to = location;
    const auto same = [&](CURLUPart part) {
        return ::strcasecmp(url_part(from, part).c_str(), url_part(to, part).c_str()) == 0;
    };
    const bool upgrade = !same(CURLUPART_SCHEME) && url_part(to, CURLUPART_SCHEME) == "https";
    const bool safe =
        same(CURLUPART_HOST) && (upgrade || (same(CURLUPART_SCHEME) && same(CURLUPART_PORT)));
    return safe ? to : std::string();
}

Result<HttpResponse> send_once(CURL* curl, const HttpRequest& request,
                               const HttpRequestOptions& options, Deadline deadline) {
    QD_ASSIGN(const auto headers, headers_of(request, options));
    ResponseBuffer received{options.response_bytes_max, options.check_cancelled, {}, {}};
    set_option(curl, CURLOPT_URL, request.url.c_str());
    set_option(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    set_option(curl, CURLOPT_NOSIGNAL, 1L);
    set_tls_options(curl, options.trust);
    set_timeouts(curl, options, deadline);
    receive_into(curl, received);
    set_option(curl, CURLOPT_USERAGENT, "qdrantd");
    set_option(curl, CURLOPT_HTTPHEADER, headers.get());
    if (request.method != "GET") {
        set_option(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
        set_option(curl, CURLOPT_POSTFIELDS, request.body.data());
        set_option(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
    }
    const auto code = curl_easy_perform(curl);
    if (received.error) return std::move(*received.error);
    const auto url = code == CURLE_OK ? std::string() : redact_credentials(request.url);
    if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT)
        return Error{ErrorCode::kBadInput, fmt::format("{} is not an http or https URL", url)};
    if (code == CURLE_OPERATION_TIMEDOUT)
        return Error{ErrorCode::kTimeout, fmt::format("{} did not respond in time", url)};
    if (code != CURLE_OK)
        return Error{
            is_certificate_error(code) ? ErrorCode::kPreconditionFailed : ErrorCode::kInternal,
            fmt::format("{}: {}", url, describe_curl_error(code, options.trust))};
    return completed_response(curl, received);
}

}  // namespace

HttpSession::HttpSession() : handles_(std::make_unique<HandlePool>()) {}
HttpSession::~HttpSession() = default;
HttpSession::HttpSession(HttpSession&&) noexcept = default;
HttpSession& HttpSession::operator=(HttpSession&&) noexcept = default;

Result<HttpResponse> HttpSession::send(const HttpRequest& request,
                                       const HttpRequestOptions& options) const {
    const auto deadline = Deadline::after(options.timeout);
    auto current = request;
    for (unsigned redirects = 0;; ++redirects) {
        const HandlePool::Lease handle(*handles_);
        if (handle.get() == nullptr)
            return Error{ErrorCode::kUnavailable, "out of memory while starting an HTTP request"};
        auto response = send_once(handle.get(), current, options, deadline);
        if (!response.ok() || redirects == options.redirects_max) return response;
        current.url = safe_redirect(handle.get(), current.url, response->status);
        if (current.url.empty()) return response;
    }
}

}  // namespace qdrantd::net
