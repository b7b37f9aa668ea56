// SPDX-License-Identifier: Apache-2.0
#include "cluster/transfer/s3/s3_credentials.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/redaction.hpp>
#include <qdrantd/model/filter/datetime.hpp>
#include <qdrantd/net/http_session.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/transfer/s3/s3_responses.hpp"
#include "cluster/transfer/s3/s3_retry.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::chrono::seconds kStsTimeout{20};
constexpr std::chrono::seconds kStsRetryPause{30};
constexpr std::size_t kStsResponseBytesMax = std::size_t{1} << 20;
/// The expiry is compared with our wall clock, which may be wrong, so the lifetime is clamped.
constexpr std::chrono::microseconds kSessionLifetimeMin = std::chrono::seconds(2);
constexpr std::chrono::microseconds kSessionLifetimeMax = std::chrono::hours(12);

std::string_view strip_whitespace(std::string_view text) {
    constexpr std::string_view kWhitespace = " \t\r\n";
    text.remove_prefix(std::min(text.find_first_not_of(kWhitespace), text.size()));
    return text.substr(0, text.find_last_not_of(kWhitespace) + 1);
}

/// Failures count as transient, because another process may be replacing the file.
Result<std::string> read_secret_file(std::string_view what, const std::string& path) {
    auto text = storage::read_file(path);
    if (text.ok()) return text;
    return Error{ErrorCode::kUnavailable,
                 fmt::format("cannot read the {}: {}", what, text.error().message)};
}

}  // namespace

std::optional<S3Credentials> parse_aws_profile(std::string_view text, std::string_view profile) {
    S3Credentials found;
    bool in_profile = false;
    while (!text.empty()) {
        const auto line_end = std::min(text.find('\n'), text.size());
        const auto line = strip_whitespace(text.substr(0, line_end));
        text.remove_prefix(std::min(line_end + 1, text.size()));
        if (line.starts_with('['))
            in_profile = strip_whitespace(line.substr(1, line.find(']') - 1)) == profile;
        const auto equals = line.find('=');
        if (!in_profile || equals == std::string_view::npos) continue;
        const auto name = strip_whitespace(line.substr(0, equals));
        const auto value = strip_whitespace(line.substr(equals + 1));
        if (name == "aws_access_key_id") found.access_key = value;
        if (name == "aws_secret_access_key") found.secret_key = value;
        if (name == "aws_session_token") found.session_token = value;
    }
    if (found.access_key.empty() || found.secret_key.empty()) return std::nullopt;
    return found;
}

Result<std::string> assume_role_with_web_identity(const S3Target& target,
                                                  const std::function<Status()>& check_cancelled) {
    const auto& identity = target.web_identity;
    QD_ASSIGN(const auto token, read_secret_file("web identity token", identity.token_file));
    auto form = fmt::format(
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=qdrantd&"
        "WebIdentityToken={}",
        percent_encoded(strip_whitespace(token), false));
    if (!identity.role_arn.empty()) form += "&RoleArn=" + percent_encoded(identity.role_arn, false);
    net::HttpRequestOptions options;
    options.trust = target.trust;
    options.timeout = kStsTimeout;
    options.response_bytes_max = kStsResponseBytesMax;
    options.check_cancelled = check_cancelled;
    auto response = net::HttpSession().send(
        {"POST", identity.sts_endpoint, form, "application/x-www-form-urlencoded"}, options);
    if (!response.ok()) {
        auto error = std::move(response).error();
        if (error.code == ErrorCode::kInternal) error.code = ErrorCode::kUnavailable;
        error.message = "the STS request failed: " + error.message;
        return error;
    }
    if (response->status == 200) return std::move(response->body);
    const auto error = parse_s3_error(response->body);
    const bool transient =
        classify_s3_response(response->status, error.code) == S3Outcome::kTransient;
    return Error{transient ? ErrorCode::kUnavailable : ErrorCode::kInternal,
                 fmt::format("{} rejected the web identity token in {}: {}",
                             redact_credentials(identity.sts_endpoint), identity.token_file,
                             s3_failure_text(response->status, error))};
}

Result<S3Credentials> S3CredentialsProvider::current() {
    if (!target_.credentials_file.empty()) return from_file();
    if (!target_.web_identity.token_file.empty()) return from_web_identity();
    return target_.credentials;
}

void S3CredentialsProvider::invalidate() { session_.lock()->reset(); }

Result<S3Credentials> S3CredentialsProvider::from_file() const {
    QD_ASSIGN(const auto text, read_secret_file("S3 credentials file", target_.credentials_file));
    if (auto credentials = parse_aws_profile(text, target_.profile)) return *std::move(credentials);
    return Error{
        ErrorCode::kUnavailable,
        fmt::format("the S3 credentials file {} has no profile [{}] with aws_access_key_id and "
                    "aws_secret_access_key",
                    target_.credentials_file, target_.profile)};
}

Result<S3Credentials> S3CredentialsProvider::from_web_identity() {
    {
        const auto cached = session_.lock();
        auto& session = *cached;
        const auto now = clock_.now();
        if (session && now < session->refresh_at) return session->credentials;
        // Other requests keep using the session while this one refreshes it, or if that fails.
        if (session)
            session->refresh_at = std::min<TimePoint>(now + kStsRetryPause, session->expires_at);
    }
    auto fresh = new_session();
    if (fresh.ok()) {
        *session_.lock() = *fresh;
        return std::move(fresh->credentials);
    }
    const auto old = *session_.read();
    if (!old || clock_.now() >= old->expires_at) return std::move(fresh).error();
    log_warn("cluster", "s3_credentials_refresh_failed", "bucket={} error={:?}", target_.bucket,
             fresh.error().message);
    return old->credentials;
}

Result<S3CredentialsProvider::Session> S3CredentialsProvider::new_session() const {
    QD_ASSIGN(const auto xml, assume_role_());
    const auto field = [&xml](std::string_view name) {
        return std::string(strip_whitespace(xml_text(xml, name).value_or("")));
    };
    S3Credentials credentials{field("AccessKeyId"), field("SecretAccessKey"),
                              field("SessionToken")};
    const auto expiry_micros = model::parse_datetime(field("Expiration"));
    if (credentials.access_key.empty() || credentials.secret_key.empty() || !expiry_micros) {
        return Error{
            ErrorCode::kInternal,
            fmt::format(
                "the response of {} contains no credentials; check that it is an STS endpoint",
                redact_credentials(target_.web_identity.sts_endpoint))};
    }
    const auto lifetime =
        std::clamp(std::chrono::microseconds(*expiry_micros - clock_.wall_micros()),
                   kSessionLifetimeMin, kSessionLifetimeMax);
    const auto now = clock_.now();
    return Session{std::move(credentials), now + lifetime / 2, now + lifetime};
}

}  // namespace qdrantd::cluster
