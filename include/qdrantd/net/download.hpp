// SPDX-License-Identifier: Apache-2.0
// Downloads a URL into a file with libcurl. The functions block.
// Thread safety: free functions.
// Errors: kBadInput for schemes other than http and https, unreachable hosts and non-2xx responses;
// kInternal if the transfer stalls; kIo or kInsufficientStorage from the file; the error of
// `check_cancelled`. A failed download leaves no file behind.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/net/tls_client_config.hpp>

namespace qdrantd::net {

struct DownloadOptions {
    /// Sent in the `api-key` header. If it is set, redirects are not followed, so that the key
    /// reaches only the host of the URL.
    std::string api_key;
    std::chrono::seconds connect_timeout{10};
    std::chrono::seconds stall_timeout{60};
    /// Replaces `stall_timeout` until the first byte arrives, for responses that are slow to start.
    std::optional<std::chrono::seconds> response_timeout;
    TlsClientConfig trust;
    std::function<Status()> check_cancelled;  // called at least once a second
    std::optional<std::string> json;          // if set, the request is a POST with this body
};

/// The file is durable on success.
/// REQUIRES: `path` does not exist.
Status download(const std::string& url, const std::string& path, const DownloadOptions& options);
/// Like download(), but returns false and creates no file if the response is 304 Not Modified.
Result<bool> download_if_newer(const std::string& url, const std::string& path,
                               const DownloadOptions& options);

}  // namespace qdrantd::net
