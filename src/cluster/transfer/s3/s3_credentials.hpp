// SPDX-License-Identifier: Apache-2.0
// Supplies the credentials for each S3 request: static keys, a profile of a credentials file, or
// temporary credentials that an STS endpoint issues for a web identity token.
// Thread safety: all methods; current() may block on a file or the network.
// Ownership: borrows the target and the clock.
// Errors: kUnavailable or kTimeout if a retry may succeed. Messages never contain a secret.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/transfer/s3_target.hpp>

namespace qdrantd::cluster {

/// Reads one profile of a file in the format of ~/.aws/credentials. Returns nothing unless the
/// profile has both keys.
std::optional<S3Credentials> parse_aws_profile(std::string_view text, std::string_view profile);

/// Returns the body of a successful AssumeRoleWithWebIdentity response.
using AssumeRole = std::function<Result<std::string>()>;
/// Reads the token file and calls the target's STS endpoint.
Result<std::string> assume_role_with_web_identity(const S3Target& target,
                                                  const std::function<Status()>& check_cancelled);

class S3CredentialsProvider {
  public:
    S3CredentialsProvider(const S3Target& target, AssumeRole assume_role, const Clock& clock)
        : target_(target), assume_role_(std::move(assume_role)), clock_(clock) {}

    Result<S3Credentials> current();
    /// Forgets cached credentials, after the store has rejected them as expired.
    void invalidate();

  private:
    struct Session {
        S3Credentials credentials;
        TimePoint refresh_at, expires_at;
    };

    [[nodiscard]] Result<S3Credentials> from_file() const;
    Result<S3Credentials> from_web_identity();
    [[nodiscard]] Result<Session> new_session() const;

    const S3Target& target_;
    const AssumeRole assume_role_;
    const Clock& clock_;
    Guarded<std::optional<Session>> session_;
};

}  // namespace qdrantd::cluster
