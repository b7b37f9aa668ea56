// SPDX-License-Identifier: Apache-2.0
#include "server/config/s3_settings.hpp"

#include <qdrantd/base/url_scheme.hpp>

namespace qdrantd {

namespace {

/// A request that is being retried occupies a thread and delays the report of the failure.
constexpr std::uint32_t kS3RetryTimeoutSecMax = 300;

/// Null and empty text both keep the default.
void read_optional_text(SettingsReader& in, const std::string& key, std::string& out) {
    std::optional<std::string> text;
    in.read(key, text);
    if (text && !text->empty()) out = *text;
}

void read_optional_url(SettingsReader& in, const std::string& key, std::string& out) {
    std::optional<std::string> url;
    in.read(key, url);
    if (!url) return;
    const auto scheme = url_scheme(*url);
    if (scheme != "https" && scheme != "http")
        in.add_error(key, "must begin with https:// or http://");
    out = *url;
}

void check_s3_credentials(SettingsReader& in, const std::string& section,
                          const cluster::S3Target& target) {
    const auto& keys = target.credentials;
    const auto& identity = target.web_identity;
    const bool has_keys = keys != cluster::S3Credentials{};
    const bool has_file = !target.credentials_file.empty();
    const bool has_identity = identity != cluster::S3WebIdentity{};
    if (int{has_keys} + int{has_file} + int{has_identity} > 1) {
        in.add_error(section + ".bucket",
                     "has several sources of credentials; set only one of access_key, "
                     "credentials_file and web_identity");
    } else if (has_identity) {
        if (identity.token_file.empty())
            in.add_error(section + ".web_identity.token_file", "is required for web identity");
        if (identity.sts_endpoint.empty()) {
            in.add_error(
                section + ".web_identity.sts_endpoint",
                "is required for web identity, for example https://sts.REGION.amazonaws.com");
        }
    } else if (!has_file && (keys.access_key.empty() || keys.secret_key.empty())) {
        in.add_error(section + ".access_key",
                     fmt::format("is required, together with {0}.secret_key, unless "
                                 "{0}.credentials_file or {0}.web_identity is set",
                                 section));
    }
    if (!has_file && target.profile != cluster::S3Target{}.profile)
        in.add_error(section + ".profile", fmt::format("requires {}.credentials_file", section));
}

}  // namespace

std::optional<cluster::S3Target> read_s3_target(SettingsReader& in, const std::string& section) {
    using cluster::S3Addressing;
    cluster::S3Target target;
    std::optional<std::string> bucket;
    in.read(section + ".bucket", bucket);
    in.read(section + ".region", target.region);
    read_optional_url(in, section + ".endpoint", target.endpoint);
    in.read(section + ".prefix", target.prefix);
    in.read_enum(section + ".addressing_style", target.addressing,
                 {{"path", S3Addressing::kPath}, {"virtual", S3Addressing::kVirtual}});
    read_optional_text(in, section + ".access_key", target.credentials.access_key);
    read_optional_text(in, section + ".secret_key", target.credentials.secret_key);
    read_optional_text(in, section + ".session_token", target.credentials.session_token);
    read_optional_text(in, section + ".credentials_file", target.credentials_file);
    read_optional_text(in, section + ".profile", target.profile);
    read_optional_text(in, section + ".web_identity.token_file", target.web_identity.token_file);
    read_optional_text(in, section + ".web_identity.role_arn", target.web_identity.role_arn);
    read_optional_url(in, section + ".web_identity.sts_endpoint", target.web_identity.sts_endpoint);
    auto retry_sec = static_cast<std::uint32_t>(target.retry_timeout.count());
    in.read(section + ".retry_timeout_sec", retry_sec, 0U, kS3RetryTimeoutSecMax);
    target.retry_timeout = std::chrono::seconds(retry_sec);
    if (!bucket) return std::nullopt;

    target.bucket = *bucket;
    if (bucket->empty()) in.add_error(section + ".bucket", "must not be empty");
    // HTTP clients resolve `..` in a path, so objects would be written outside the prefix.
    if (("/" + target.prefix + "/").find("/../") != std::string::npos)
        in.add_error(section + ".prefix", "must not contain the path segment '..'");
    check_s3_credentials(in, section, target);
    return target;
}

}  // namespace qdrantd
