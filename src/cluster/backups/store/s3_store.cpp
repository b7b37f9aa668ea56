// SPDX-License-Identifier: Apache-2.0
// Stores backups in a bucket of an S3-compatible object store. Every value is small enough for a
// single request.
#include <algorithm>
#include <atomic>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/net/signed_request.hpp>
#include <qdrantd/storage/archive.hpp>

#include "cluster/backups/store/backup_store.hpp"
#include "cluster/backups/store/s3_address.hpp"
#include "cluster/backups/store/s3_credentials.hpp"
#include "cluster/backups/store/s3_responses.hpp"
#include "cluster/backups/store/s3_retry.hpp"

namespace qdrantd::cluster {

namespace {

/// The store counts as recently healthy for this long after a response.
constexpr Duration kS3HealthyFor = std::chrono::minutes(1);
constexpr Duration kPauseStep = std::chrono::milliseconds(50);

class S3Store final : public BackupStore {
  public:
    S3Store(S3Target target, std::function<Status()> check_cancelled)
        : target_(std::move(target)),
          check_cancelled_(std::move(check_cancelled)),
          url_(s3_bucket_url(target_)),
          prefix_(s3_key_prefix(target_.prefix)),
          credentials_(
              target_, [this] { return assume_role_with_web_identity(target_, check_cancelled_); },
              SystemClock::instance()) {}

    Status put(const std::string& key, std::string_view bytes) override {
        QD_ASSIGN(const auto response, send_with_retries("PUT", key, {}, bytes));
        return response.status == 200 ? Status() : Status(rejection(response, "write"));
    }

    Result<std::string> get(const std::string& key) override {
        QD_ASSIGN(auto response, send_with_retries("GET", key, {}, {}));
        if (response.status == 200) return std::move(response.body);
        const auto code = parse_s3_error(response.body).code;
        if (response.status == 404 && code != "NoSuchBucket")
            return Error{ErrorCode::kNotFound, fmt::format("no {} in {}", key, name())};
        if (code == "InvalidObjectState") {
            return Error{
                ErrorCode::kInternal,
                fmt::format("{}{} is in an archive storage class and cannot be read "
                            "(InvalidObjectState); restore it in the object store, and exclude "
                            "the prefix from lifecycle rules",
                            name(), key)};
        }
        return rejection(response, "read");
    }

    Status remove(const std::string& key) override {
        QD_ASSIGN(const auto response, send_with_retries("DELETE", key, {}, {}));
        const bool removed =
            response.status == 200 || response.status == 204 ||
            (response.status == 404 && parse_s3_error(response.body).code != "NoSuchBucket");
        return removed ? Status() : Status(rejection(response, "remove"));
    }

    Result<std::map<std::string, std::uint64_t>> list(const std::string& prefix) override {
        std::map<std::string, std::uint64_t> sizes;
        std::string next;
        do {
            // The signature requires the parameters to be sorted by name.
            auto query = next.empty()
                             ? std::string()
                             : fmt::format("continuation-token={}&", percent_encoded(next, false));
            query += fmt::format("list-type=2&prefix={}", percent_encoded(prefix_ + prefix, false));
            QD_ASSIGN(auto page, readable_objects(query, prefix_ + prefix));
            for (const auto& [key, bytes] : page.sizes)
                sizes.emplace(key.substr(prefix_.size()), bytes);
            if (!next.empty() && page.next == next)
                return Error{ErrorCode::kFormat,
                             "the object store repeated a continuation token in its listing"};
            next = std::move(page.next);
        } while (!next.empty());
        return sizes;
    }

    std::string name() const override { return fmt::format("s3://{}/{}", target_.bucket, prefix_); }

  private:
    Result<S3ListPage> list_page(const std::string& query, const std::string& prefix,
                                 std::vector<std::string> headers) {
        QD_ASSIGN(const auto response, send_with_retries("GET", {}, query, {}, std::move(headers)));
        if (response.status != 200) return rejection(response, "list");
        return parse_s3_list(response.body, prefix);
    }

    /// One page of a listing. Archived objects count as absent, so that they are uploaded again.
    Result<S3ListPage> readable_objects(const std::string& query, const std::string& prefix) {
        QD_ASSIGN(auto page, list_page(query, prefix, {}));
        if (page.archived == 0) return page;
        // A restored object keeps its storage class. Only Amazon knows the header that reveals it,
        // so the header is not sent unless it matters.
        QD_ASSIGN(page,
                  list_page(query, prefix, {"x-amz-optional-object-attributes: RestoreStatus"}));
        if (page.archived > 0 && !reported_archived_.exchange(true)) {
            log_warn(
                "cluster", "s3_objects_archived",
                "target={:?} remedy=\"exclude the prefix from lifecycle rules; backups that need "
                "archived objects cannot be restored\"",
                name());
        }
        return page;
    }

    /// Sends a request, with retries. An empty key addresses the bucket itself.
    Result<net::HttpResponse> send_with_retries(const std::string& method, const std::string& key,
                                                const std::string& query, std::string_view body,
                                                std::vector<std::string> headers = {}) {
        net::SignedRequest request;
        request.method = method;
        request.url = key.empty() ? url_ : url_ + percent_encoded(prefix_ + key, true);
        request.query = query;
        request.headers = std::move(headers);
        request.body = body;
        request.body_sha256 = storage::sha256_of(body);
        request.region = target_.region;
        const auto& clock = SystemClock::instance();
        S3Backoff backoff(target_.retry_timeout, clock.now() < healthy_until_.load(),
                          Random::entropy());
        auto response = attempt(request);
        for (const auto first_ended = clock.now();; response = attempt(request)) {
            const auto outcome = outcome_of(response);
            if (outcome == S3Outcome::kCredentialsExpired) credentials_.invalidate();
            const auto pause =
                backoff.next_pause(outcome, clock.now() - first_ended,
                                   response.ok() ? response->retry_after : std::chrono::seconds(0));
            if (!pause) {
                const bool healthy = outcome == S3Outcome::kFinal && response.ok();
                healthy_until_ = healthy ? clock.now() + kS3HealthyFor : TimePoint::min();
                return response;
            }
            QD_TRY(wait(*pause));
        }
    }

    Result<net::HttpResponse> attempt(net::SignedRequest& request) {
        QD_ASSIGN(auto credentials, credentials_.current());
        request.access_key = std::move(credentials.access_key);
        request.secret_key = std::move(credentials.secret_key);
        request.session_token = std::move(credentials.session_token);
        net::SignedRequestOptions options;
        options.trust = target_.trust;
        options.check_cancelled = check_cancelled_;
        return session_.send(request, options);
    }

    static S3Outcome outcome_of(const Result<net::HttpResponse>& response) {
        if (!response.ok()) {
            const auto code = response.error().code;
            const bool transient = code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout;
            return transient ? S3Outcome::kUnreachable : S3Outcome::kFinal;
        }
        // The body of a successful response is user data, not an error document.
        if (response->status < 400) return S3Outcome::kFinal;
        return classify_s3_response(response->status, parse_s3_error(response->body).code);
    }

    Status wait(Duration time) const {
        for (const auto until = Deadline::after(time); !until.passed();) {
            if (check_cancelled_) QD_TRY(check_cancelled_());
            std::this_thread::sleep_for(std::min(kPauseStep, until.left()));
        }
        return {};
    }

    [[nodiscard]] Error rejection(const net::HttpResponse& response,
                                  std::string_view operation) const {
        const bool full = response.status == 507;
        return {full ? ErrorCode::kInsufficientStorage : ErrorCode::kInternal,
                fmt::format("{} rejected a {} request: {}", name(), operation,
                            s3_failure_text(response.status, parse_s3_error(response.body)))};
    }

    const S3Target target_;
    const std::function<Status()> check_cancelled_;
    const std::string url_, prefix_;
    const net::SignedSession session_;
    S3CredentialsProvider credentials_;
    std::atomic<TimePoint> healthy_until_{TimePoint::min()};
    std::atomic<bool> reported_archived_{false};
};

}  // namespace

std::unique_ptr<BackupStore> make_s3_store(S3Target target,
                                           std::function<Status()> check_cancelled) {
    return std::make_unique<S3Store>(std::move(target), std::move(check_cancelled));
}

}  // namespace qdrantd::cluster
