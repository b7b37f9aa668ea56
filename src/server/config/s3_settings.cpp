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

void check_http_url(SettingsReader& in, const std::string& key, const std::string& url) {
    const auto scheme = url_scheme(url);
    if (scheme != "https" && scheme != "http")
        in.add_error(key, "must begin with https:// or http://");
}

void read_optional_url(SettingsReader& in, const std::string& key, std::string& out) {
    std::optional<std::string> url;
    in.read(key, url);
    if (!url) return;
    check_http_url(in, key, *url);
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

/// Reads the keys that the buckets of backups and snapshots have in common.
void read_s3_access(SettingsReader& in, const std::string& section, cluster::S3Target& target) {
    using cluster::S3Addressing;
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
}

/// HTTP clients resolve `..` in a path, so objects would be written outside the prefix.
void check_s3_prefix(SettingsReader& in, std::string_view key, const std::string& prefix) {
    if (("/" + prefix + "/").find("/../") != std::string::npos)
        in.add_error(key, "must not contain the path segment '..' in a bucket");
}

/// The variables supply credentials only if the settings name no source of their own.
void apply_aws_variables(const Environment& environment, cluster::S3Target& target) {
    const auto fall_back = [&](std::string& value, std::string_view name) {
        if (const auto* text = find_variable(environment, name); text != nullptr && value.empty())
            value = *text;
    };
    fall_back(target.region, "AWS_REGION");
    fall_back(target.region, "AWS_DEFAULT_REGION");
    for (const auto* name : {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"})
        fall_back(target.endpoint, name);
    if (!target.credentials_file.empty()) return;
    auto& keys = target.credentials;
    auto& identity = target.web_identity;
    if (identity == cluster::S3WebIdentity{}) {
        // A session token is valid only with the access key that it was issued for.
        if (keys.access_key.empty()) fall_back(keys.session_token, "AWS_SESSION_TOKEN");
        fall_back(keys.access_key, "AWS_ACCESS_KEY_ID");
        fall_back(keys.secret_key, "AWS_SECRET_ACCESS_KEY");
    }
    if (keys != cluster::S3Credentials{}) return;
    fall_back(identity.token_file, "AWS_WEB_IDENTITY_TOKEN_FILE");
    fall_back(identity.role_arn, "AWS_ROLE_ARN");
    if (!identity.token_file.empty()) fall_back(identity.sts_endpoint, "AWS_ENDPOINT_URL_STS");
}

}  // namespace

std::optional<cluster::S3Target> read_backup_bucket(SettingsReader& in) {
    const std::string section = "backups.s3";
    cluster::S3Target target;
    std::optional<std::string> bucket;
    in.read(section + ".bucket", bucket);
    in.read(section + ".region", target.region);
    read_optional_url(in, section + ".endpoint", target.endpoint);
    in.read(section + ".prefix", target.prefix);
    read_s3_access(in, section, target);
    if (!bucket) return std::nullopt;

    target.bucket = *bucket;
    if (bucket->empty()) in.add_error(section + ".bucket", "must not be empty");
    check_s3_prefix(in, section + ".prefix", target.prefix);
    check_s3_credentials(in, section, target);
    return target;
}

std::optional<cluster::S3Target> read_snapshot_bucket(SettingsReader& in,
                                                      const std::string& snapshots_path,
                                                      const Environment& environment) {
    bool is_used = false;
    in.read_enum("storage.snapshots_config.snapshots_storage", is_used,
                 {{"local", false}, {"s3", true}});
    const std::string section = "storage.snapshots_config.s3_config";
    const auto earlier_errors = in.errors().size();
    cluster::S3Target target;
    target.region.clear();
    read_optional_text(in, section + ".bucket", target.bucket);
    read_optional_text(in, section + ".region", target.region);
    read_optional_text(in, section + ".endpoint_url", target.endpoint);
    read_s3_access(in, section, target);
    if (!is_used) {
        // Deployment templates fill the unused section with placeholders.
        in.errors().resize(earlier_errors);
        return std::nullopt;
    }
    apply_aws_variables(environment, target);
    if (target.region.empty()) target.region = cluster::S3Target{}.region;
    target.prefix = snapshots_path;
    if (target.bucket.empty())
        in.add_error(section + ".bucket", "is required for snapshots_storage: s3");
    if (!target.endpoint.empty()) check_http_url(in, section + ".endpoint_url", target.endpoint);
    check_s3_prefix(in, "storage.snapshots_path", snapshots_path);
    check_s3_credentials(in, section, target);
    return target;
}

}  // namespace qdrantd
