// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/download.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include <qdrantd/base/redaction.hpp>
#include <qdrantd/base/url_scheme.hpp>
#include <qdrantd/storage/file.hpp>

#include "net/curl_easy.hpp"

namespace qdrantd::net {

namespace {

constexpr long kRedirectsMax = 10;
constexpr long kNotModified = 304;

struct DownloadTarget {
    int file = -1;
    std::string path;
    std::optional<Error> error;
    const std::function<Status()>* check_cancelled = nullptr;
    curl_off_t bytes = 0;
    TimePoint last_progress_at{};
    // Set if libcurl's own stall check cannot be used.
    std::optional<std::chrono::seconds> stall_timeout;
};

std::size_t write_to_file(char* bytes, std::size_t size, std::size_t count, void* self) {
    auto& target = *static_cast<DownloadTarget*>(self);
    const auto total = size * count;
    for (std::size_t done = 0; done < total;) {
        const auto n = ::write(target.file, bytes + done, total - done);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) {
            target.error = storage::file_error(errno, "write", target.path);
            return 0;
        }
        done += static_cast<std::size_t>(n);
    }
    return total;
}

int on_download_progress(void* self, curl_off_t, curl_off_t bytes, curl_off_t, curl_off_t) {
    auto& target = *static_cast<DownloadTarget*>(self);
    const auto at = SystemClock::instance().now();
    if (std::exchange(target.bytes, bytes) != bytes) target.last_progress_at = at;
    if (target.stall_timeout && bytes > 0 && at - target.last_progress_at > *target.stall_timeout) {
        target.error = Error{ErrorCode::kInternal, "Failed to download tar: the transfer stalled"};
        return 1;
    }
    if (!*target.check_cancelled) return 0;
    auto status = (*target.check_cancelled)();
    if (status.ok()) return 0;
    target.error = status.error();
    return 1;
}

void configure_download(CURL* handle, const std::string& url, const DownloadOptions& options,
                        DownloadTarget& target) {
    set_option(handle, CURLOPT_URL, url.c_str());
    set_option(handle, CURLOPT_PROTOCOLS_STR, "http,https");
    set_option(handle, CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
    set_option(handle, CURLOPT_FOLLOWLOCATION, options.api_key.empty() ? 1L : 0L);
    set_option(handle, CURLOPT_MAXREDIRS, kRedirectsMax);
    set_option(handle, CURLOPT_FAILONERROR, 1L);
    set_option(handle, CURLOPT_NOSIGNAL, 1L);
    set_option(handle, CURLOPT_CONNECTTIMEOUT, static_cast<long>(options.connect_timeout.count()));
    set_option(handle, CURLOPT_LOW_SPEED_LIMIT, 1L);
    set_option(handle, CURLOPT_LOW_SPEED_TIME,
               static_cast<long>(options.response_timeout.value_or(options.stall_timeout).count()));
    // Detects a dead host while waiting for the response.
    set_option(handle, CURLOPT_TCP_KEEPALIVE, 1L);
    set_option(handle, CURLOPT_WRITEFUNCTION, write_to_file);
    set_option(handle, CURLOPT_WRITEDATA, &target);
    set_option(handle, CURLOPT_NOPROGRESS, 0L);
    set_option(handle, CURLOPT_XFERINFOFUNCTION, on_download_progress);
    set_option(handle, CURLOPT_XFERINFODATA, &target);
    set_option(handle, CURLOPT_USERAGENT, "qdrantd");
    set_tls_options(handle, options.trust);
}

Error download_error(CURLcode code, CURL* handle, const std::string& url,
                     const TlsClientConfig& trust) {
    long status = 0;
    static_cast<void>(curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status));
    if (code == CURLE_HTTP_RETURNED_ERROR || code == CURLE_OK) {
        return {ErrorCode::kBadInput, fmt::format("Failed to download tar from {}: status - {}",
                                                  redact_credentials(url), status)};
    }
    const auto text = fmt::format("Failed to download tar from {}: {}", redact_credentials(url),
                                  describe_curl_error(code, trust));
    const bool stalled = code == CURLE_OPERATION_TIMEDOUT || code == CURLE_PARTIAL_FILE ||
                         code == CURLE_RECV_ERROR || code == CURLE_GOT_NOTHING;
    return {stalled ? ErrorCode::kInternal : ErrorCode::kBadInput, text};
}

/// Returns false if the response is 304 Not Modified.
Result<bool> transfer(const std::string& url, const DownloadOptions& options,
                      DownloadTarget& target) {
    const auto handle = make_easy();
    if (!handle) return Error{ErrorCode::kUnavailable, "out of memory while starting a download"};
    configure_download(handle.get(), url, options, target);
    auto headers = make_headers();
    if (!options.api_key.empty()) {
        if (has_line_break(options.api_key))
            return Error{ErrorCode::kBadInput, "the api_key contains a line break"};
        add_header(headers, "api-key: " + options.api_key);
    }
    if (options.json) {
        add_header(headers, "content-type: application/json");
        set_option(handle.get(), CURLOPT_POSTFIELDSIZE_LARGE,
                   static_cast<curl_off_t>(options.json->size()));
        set_option(handle.get(), CURLOPT_POSTFIELDS, options.json->data());
    }
    if (headers) set_option(handle.get(), CURLOPT_HTTPHEADER, headers.get());
    const auto code = curl_easy_perform(handle.get());
    if (target.error) return *target.error;
    long status = 0;
    static_cast<void>(curl_easy_getinfo(handle.get(), CURLINFO_RESPONSE_CODE, &status));
    if (code == CURLE_OK && status == kNotModified) return false;
    if (code != CURLE_OK || status < 200 || status > 299)
        return download_error(code, handle.get(), url, options.trust);
    QD_TRY(storage::sync_file(target.file, target.path));
    return true;
}

}  // namespace

Result<bool> download_if_newer(const std::string& url, const std::string& path,
                               const DownloadOptions& options) {
    const auto scheme = url_scheme(url);
    if (scheme != "http" && scheme != "https") {
        return Error{ErrorCode::kBadInput,
                     fmt::format("URL {} with scheme {} is not supported", url, scheme)};
    }
    DownloadTarget target;
    target.path = path;
    target.check_cancelled = &options.check_cancelled;
    if (options.response_timeout) target.stall_timeout = options.stall_timeout;
    target.file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (target.file < 0) return storage::file_error(errno, "open", path);
    auto downloaded = transfer(url, options, target);
    ::close(target.file);
    if (!downloaded.ok() || !*downloaded)
        ignore_result(storage::remove_file(path), "the download's result matters more");
    return downloaded;
}

Status download(const std::string& url, const std::string& path, const DownloadOptions& options) {
    QD_ASSIGN(const bool newer, download_if_newer(url, path, options));
    if (newer) return {};
    return Error{ErrorCode::kBadInput, fmt::format("Failed to download tar from {}: status - {}",
                                                   redact_credentials(url), kNotModified)};
}

}  // namespace qdrantd::net
