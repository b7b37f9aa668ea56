// SPDX-License-Identifier: Apache-2.0
#include "cluster/transfer/s3/s3_retry.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace qdrantd::cluster {

namespace {

constexpr Duration kS3PauseMax = std::chrono::seconds(10);
constexpr Duration kS3ShortBudgetUnreachable = std::chrono::seconds(6);
constexpr Duration kS3ShortBudgetTransient = std::chrono::seconds(30);

}  // namespace

S3Outcome classify_s3_response(long status, std::string_view code) {
    constexpr std::array<std::string_view, 3> kExpired{"ExpiredToken", "InvalidToken",
                                                       "TokenRefreshRequired"};
    constexpr std::array<std::string_view, 11> kTransient{"BadDigest",
                                                          "ConditionalRequestConflict",
                                                          "IDPCommunicationError",
                                                          "IncompleteBody",
                                                          "OperationAborted",
                                                          "PriorRequestNotComplete",
                                                          "RequestLimitExceeded",
                                                          "RequestTimeout",
                                                          "SlowDown",
                                                          "Throttling",
                                                          "ThrottlingException"};
    const auto among = [code](const auto& codes) {
        return std::find(codes.begin(), codes.end(), code) != codes.end();
    };
    if (among(kExpired)) return S3Outcome::kCredentialsExpired;
    // An unimplemented operation and a full disk do not go away by waiting.
    const bool server_error = status >= 500 && status != 501 && status != 505 && status != 507;
    return server_error || status == 408 || status == 429 || among(kTransient)
               ? S3Outcome::kTransient
               : S3Outcome::kFinal;
}

std::optional<Duration> S3Backoff::next_pause(S3Outcome outcome, Duration elapsed,
                                              Duration retry_after) {
    if (outcome == S3Outcome::kFinal) return std::nullopt;
    if (outcome == S3Outcome::kCredentialsExpired) {
        if (std::exchange(refreshed_credentials_, true)) return std::nullopt;
        return Duration::zero();
    }
    const auto short_budget =
        outcome == S3Outcome::kUnreachable ? kS3ShortBudgetUnreachable : kS3ShortBudgetTransient;
    const auto budget = recently_healthy_ ? timeout_ : std::min(timeout_, short_budget);
    if (elapsed >= budget) return std::nullopt;
    const Duration jittered(random_.between(ceiling_.count() / 2, ceiling_.count()));
    ceiling_ = std::min(ceiling_ * 2, kS3PauseMax);
    return std::min(std::max(jittered, retry_after), budget - elapsed);
}

}  // namespace qdrantd::cluster
