// SPDX-License-Identifier: Apache-2.0
// A bucket of an S3-compatible object store, and how to authenticate to it (docs/operations/s3.md).
// Thread safety: values. Invariants: exactly one source of credentials is set.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include <qdrantd/net/tls_client_config.hpp>

namespace qdrantd::cluster {

enum class S3Addressing : std::uint8_t {
    kPath,     // https://endpoint/bucket/key
    kVirtual,  // https://bucket.endpoint/key
};

struct S3Credentials {
    std::string access_key, secret_key;
    std::string session_token;  // empty for long-lived keys
    bool operator==(const S3Credentials&) const = default;
};

/// Exchanges an OpenID Connect token for temporary credentials (AssumeRoleWithWebIdentity).
struct S3WebIdentity {
    std::string token_file;  // empty: web identity is not used
    std::string role_arn;    // may be empty for stores that take the role from the token
    std::string sts_endpoint;
    bool operator==(const S3WebIdentity&) const = default;
};

struct S3Target {
    std::string bucket;
    std::string region = "us-east-1";
    std::string endpoint;  // a URL; empty: Amazon's endpoint for the region
    std::string prefix;    // prepended to all keys; may be empty
    S3Addressing addressing = S3Addressing::kPath;

    S3Credentials credentials;
    std::string credentials_file;  // in the format of ~/.aws/credentials
    std::string profile = "default";
    S3WebIdentity web_identity;

    std::chrono::seconds retry_timeout{120};
    net::TlsClientConfig trust;
    bool operator==(const S3Target&) const = default;
};

}  // namespace qdrantd::cluster
