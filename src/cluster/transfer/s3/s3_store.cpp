// SPDX-License-Identifier: Apache-2.0
// The client of a bucket in an S3-compatible object store.
#include <algorithm>
#include <atomic>
#include <filesystem>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/transfer/local_files.hpp>
#include <qdrantd/net/signed_request.hpp>

#include "cluster/transfer/s3/s3_address.hpp"
#include "cluster/transfer/s3/s3_credentials.hpp"
#include "cluster/transfer/s3/s3_responses.hpp"
#include "cluster/transfer/s3/s3_retry.hpp"

namespace qdrantd::cluster {

namespace {

/// The store counts as recently healthy for this long after a response.
constexpr Duration kS3HealthyFor = std::chrono::minutes(1);
constexpr std::size_t kS3PartsInFlight = 4;
constexpr std::uint64_t kS3PartsMax = 10'000;

class S3ObjectSource final : public FileSource {
  public:
    S3ObjectSource(S3Bucket& bucket, const std::string& key) : bucket_(bucket), key_(key) {}

    Result<std::string> read(const FileChunk& chunk) override {
        if (chunk.bytes == 0) return std::string();
        return bucket_.get_range(key_, chunk.offset, chunk.bytes);
    }

  private:
    S3Bucket& bucket_;
    const std::string& key_;
};

class S3Store final : public S3Bucket {
  public:
    S3Store(S3Target target, CancellationCheck check_cancelled)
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
        return read_failure(response, key);
    }

    Status remove(const std::string& key) override {
        QD_ASSIGN(const auto response, send_with_retries("DELETE", key, {}, {}));
        const bool removed =
            response.status == 200 || response.status == 204 ||
            (response.status == 404 && parse_s3_error(response.body).code != "NoSuchBucket");
        return removed ? Status() : Status(rejection(response, "remove"));
    }

    Result<std::map<std::string, std::uint64_t>> list(const std::string& prefix) override {
        QD_ASSIGN(const auto objects, list_objects(prefix, ""));
        std::map<std::string, std::uint64_t> sizes;
        for (const auto& [key, object] : objects)
            sizes.emplace_hint(sizes.end(), key, object.bytes);
        return sizes;
    }

    std::string name() const override { return fmt::format("s3://{}/{}", target_.bucket, prefix_); }

    Result<std::map<std::string, S3Object>> list_level(const std::string& prefix) override {
        return list_objects(prefix, "delimiter=%2F&");
    }

    Result<bool> put_if_absent(const std::string& key, std::string_view bytes) override {
        QD_ASSIGN(const auto response,
                  send_with_retries("PUT", key, {}, bytes, {"if-none-match: *"}));
        if (response.status == 200 || response.status == 412) return response.status == 200;
        if (response.status != 400 && response.status != 501) return rejection(response, "write");
        // The store does not implement the condition.
        QD_TRY(put(key, bytes));
        return true;
    }

    Result<std::string> get_range(const std::string& key, std::uint64_t offset,
                                  std::uint64_t bytes) override {
        const auto range = fmt::format("range: bytes={}-{}", offset, offset + bytes - 1);
        QD_ASSIGN(auto response, send_with_retries("GET", key, {}, {}, {range}));
        if (response.status != 206 && response.status != 200) return read_failure(response, key);
        if (response.body.size() == bytes && (response.status == 206 || offset == 0))
            return std::move(response.body);
        return Error{
            ErrorCode::kInternal,
            fmt::format("{}{} has changed, or the store does not serve byte ranges", name(), key)};
    }

    Status upload(const std::string& key, const std::string& path, std::uint64_t bytes,
                  const TransferContext& context) override {
        LocalFileSource source(std::vector{path});
        if (bytes <= kS3PartBytes) {
            QD_ASSIGN(const auto content, source.read({0, 0, bytes}));
            return put(key, content);
        }
        MultipartUpload parts(*this, key, bytes);
        QD_TRY(parts.begin());
        auto uploaded = copy_files({{key, bytes}}, source, parts, context,
                                   {parts.part_bytes(), kS3PartsInFlight});
        if (uploaded.ok()) uploaded = parts.complete();
        if (!uploaded.ok()) parts.abort();
        return uploaded;
    }

  private:
    /// Each chunk is one part. The object appears only when complete() succeeds.
    class MultipartUpload final : public FileSink {
      public:
        MultipartUpload(S3Store& store, const std::string& key, std::uint64_t bytes)
            : store_(store),
              key_(key),
              part_bytes_(std::max(kS3PartBytes, bytes / kS3PartsMax + 1)),
              etags_((bytes + part_bytes_ - 1) / part_bytes_) {}

        [[nodiscard]] std::uint64_t part_bytes() const { return part_bytes_; }

        Status begin() {
            // libcurl before 8.3 signs the query as it is, and S3 expects the equals sign.
            QD_ASSIGN(const auto response, send("POST", "uploads=", ""));
            const auto id = xml_text(response.body, "UploadId");
            if (!id) return store_.rejection(response, "multipart upload");
            id_query_ = "uploadId=" + percent_encoded(*id, false);
            return {};
        }

        Status write(const FileChunk& chunk, std::string_view bytes) override {
            const auto index = chunk.offset / part_bytes_;
            QD_ASSIGN(auto response,
                      send("PUT", fmt::format("partNumber={}&{}", index + 1, id_query_), bytes));
            etags_[index] = std::move(response.etag);
            return {};
        }

        Status complete() {
            std::string xml = "<CompleteMultipartUpload>";
            for (std::size_t i = 0; i < etags_.size(); ++i)
                xml += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", i + 1,
                                   etags_[i]);
            xml += "</CompleteMultipartUpload>";
            QD_TRY(send("POST", id_query_, xml));
            return {};
        }

        void abort() {
            ignore_result(store_.send_with_retries("DELETE", key_, id_query_, {}),
                          "a lifecycle rule removes the parts, as after a crash");
        }

      private:
        Result<net::HttpResponse> send(const std::string& method, const std::string& query,
                                       std::string_view body) {
            auto response = store_.send_with_retries(method, key_, query, body);
            if (!response.ok() || response->status == 200) return response;
            return store_.rejection(*response, "multipart upload");
        }

        S3Store& store_;
        const std::string& key_;
        const std::uint64_t part_bytes_;
        std::vector<std::string> etags_;
        std::string id_query_;
    };

    /// `delimiter` is a query parameter with its ampersand, or empty.
    Result<std::map<std::string, S3Object>> list_objects(const std::string& prefix,
                                                         std::string_view delimiter) {
        std::map<std::string, S3Object> objects;
        std::string next;
        do {
            // The signature requires the parameters to be sorted by name.
            auto query = next.empty()
                             ? std::string()
                             : fmt::format("continuation-token={}&", percent_encoded(next, false));
            query += fmt::format("{}list-type=2&prefix={}", delimiter,
                                 percent_encoded(prefix_ + prefix, false));
            QD_ASSIGN(auto page, readable_objects(query, prefix_ + prefix));
            for (const auto& [key, object] : page.objects)
                objects.emplace(key.substr(prefix_.size()), object);
            if (!next.empty() && page.next == next)
                return Error{ErrorCode::kFormat,
                             "the object store repeated a continuation token in its listing"};
            next = std::move(page.next);
        } while (!next.empty());
        return objects;
    }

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
            QD_TRY(pause_for(*pause, check_cancelled_));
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
        auto response = session_.send(request, options);
        // S3 sends the status before it assembles a multipart upload, and a failure in the body.
        if (response.ok() && response->status == 200 && request.method == "POST" &&
            !parse_s3_error(response->body).code.empty())
            response->status = 500;
        return response;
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

    [[nodiscard]] Error read_failure(const net::HttpResponse& response,
                                     const std::string& key) const {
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

    [[nodiscard]] Error rejection(const net::HttpResponse& response,
                                  std::string_view operation) const {
        const bool full = response.status == 507;
        return {full ? ErrorCode::kInsufficientStorage : ErrorCode::kInternal,
                fmt::format("{} rejected a {} request: {}", name(), operation,
                            s3_failure_text(response.status, parse_s3_error(response.body)))};
    }

    const S3Target target_;
    const CancellationCheck check_cancelled_;
    const std::string url_, prefix_;
    const net::SignedSession session_;
    S3CredentialsProvider credentials_;
    std::atomic<TimePoint> healthy_until_{TimePoint::min()};
    std::atomic<bool> reported_archived_{false};
};

}  // namespace

Status S3Bucket::download(const std::string& key, const std::string& path, std::uint64_t bytes,
                          const TransferContext& context) {
    const std::filesystem::path file(path);
    S3ObjectSource source(*this, key);
    return copy_to_directory({{file.filename().string(), bytes}}, source,
                             file.parent_path().string(), context,
                             {kS3PartBytes, kS3PartsInFlight});
}

std::unique_ptr<S3Bucket> make_s3_store(S3Target target, CancellationCheck check_cancelled) {
    return std::make_unique<S3Store>(std::move(target), std::move(check_cancelled));
}

}  // namespace qdrantd::cluster
