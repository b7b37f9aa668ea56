// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/signed_request.hpp>

#include <openssl/evp.h>

#include <array>

#include <fmt/format.h>

#include "net/handle_pool.hpp"
#include "net/response_buffer.hpp"

namespace qdrantd::net {

namespace {

std::string host_of(const std::string& url) {
    const auto scheme = url.find("://");
    const auto begin = scheme == std::string::npos ? 0 : scheme + 3;
    return url.substr(begin, url.find('/', begin) - begin);
}

/// S3 requires Content-MD5 for buckets with Object Lock retention. The digest is not used for
/// security, so it is taken from outside the FIPS provider. Empty if OpenSSL offers no MD5 at all.
std::string content_md5(std::string_view body) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    std::size_t size = 0;
    if (EVP_Q_digest(nullptr, "MD5", "-fips", body.data(), body.size(), digest.data(), &size) != 1)
        return {};
    std::array<unsigned char, 2 * std::size_t{EVP_MAX_MD_SIZE}> base64{};
    const int length = EVP_EncodeBlock(base64.data(), digest.data(), static_cast<int>(size));
    return {base64.begin(), base64.begin() + length};
}

Result<HeaderList> signed_headers(const SignedRequest& request) {
    if (has_line_break(request.access_key) || has_line_break(request.session_token))
        return Error{ErrorCode::kBadInput,
                     "the S3 access key or session token contains a line break"};
    auto headers = make_headers();
    add_header(headers, "x-amz-content-sha256: " + request.body_sha256);
    add_header(headers, "content-type: application/octet-stream");
    if (!request.session_token.empty())
        add_header(headers, "x-amz-security-token: " + request.session_token);
    if (const auto md5 = request.method == "PUT" ? content_md5(request.body) : std::string();
        !md5.empty())
        add_header(headers, "content-md5: " + md5);
    for (const auto& line : request.headers)
        add_header(headers, line);
    return headers;
}

}  // namespace

SignedSession::SignedSession() : handles_(std::make_unique<HandlePool>()) {}
SignedSession::~SignedSession() = default;

Result<HttpResponse> SignedSession::send(const SignedRequest& request,
                                         const SignedRequestOptions& options) const {
    QD_ASSIGN(const auto headers, signed_headers(request));
    const HandlePool::Lease handle(*handles_);
    if (handle.get() == nullptr)
        return Error{ErrorCode::kUnavailable, "out of memory while starting an HTTP request"};
    ResponseBuffer received{options.response_bytes_max, options.check_cancelled, {}, {}};
    auto* curl = handle.get();
    const auto url =
        request.query.empty() ? request.url : fmt::format("{}?{}", request.url, request.query);
    const auto signer = fmt::format("aws:amz:{}:s3", request.region);
    set_option(curl, CURLOPT_URL, url.c_str());
    set_option(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    set_option(curl, CURLOPT_NOSIGNAL, 1L);
    set_tls_options(curl, options.trust);
    set_option(curl, CURLOPT_AWS_SIGV4, signer.c_str());
    set_option(curl, CURLOPT_USERNAME, request.access_key.c_str());
    set_option(curl, CURLOPT_PASSWORD, request.secret_key.c_str());
    set_option(curl, CURLOPT_CONNECTTIMEOUT_MS,
               std::max(1L, static_cast<long>(options.connect_timeout.count())));
    set_option(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    set_option(curl, CURLOPT_LOW_SPEED_TIME, static_cast<long>(options.stall_timeout.count()));
    receive_into(curl, received);
    set_option(curl, CURLOPT_USERAGENT, "qdrantd");
    set_option(curl, CURLOPT_HTTPHEADER, headers.get());
    if (request.method == "PUT" || request.method == "POST") {
        set_option(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
        set_option(curl, CURLOPT_POSTFIELDS, request.body.data());
    }
    set_option(curl, CURLOPT_CUSTOMREQUEST, request.method.c_str());
    const auto code = curl_easy_perform(curl);
    if (received.error) return std::move(*received.error);
    const auto host = host_of(request.url);
    if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT)
        return Error{ErrorCode::kBadInput, fmt::format("{} is not an http or https URL", host)};
    if (code == CURLE_OPERATION_TIMEDOUT)
        return Error{ErrorCode::kTimeout, fmt::format("{} did not respond in time", host)};
    if (code != CURLE_OK)
        return Error{ErrorCode::kUnavailable,
                     fmt::format("{}: {}", host, describe_curl_error(code, options.trust))};
    auto response = completed_response(curl, received);
    if (curl_header* etag = nullptr;
        curl_easy_header(curl, "etag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK)
        response.etag = etag->value;
    return response;
}

}  // namespace qdrantd::net
