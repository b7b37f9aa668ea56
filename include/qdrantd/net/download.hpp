// SPDX-License-Identifier: Apache-2.0
// Fetches a URL into a file; libcurl behind it (download.cpp). How to use: on a thread that may
// block. Thread safety: free functions. Errors: kBadInput for other schemes than http and https,
// for hosts that cannot be reached and for answers other than 2xx; kInternal where the answer
// stands still; kIo, kInsufficientStorage of the file; those of `check_cancelled`. Nothing is left at
// the path then.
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
    /// Sent as the header `api-key`, to the host of the URL only: with one, no other URL that the
    /// answer points to is followed.
    std::string api_key;
    std::chrono::seconds connect_timeout{10};
    std::chrono::seconds stall_timeout{60};
    /// Until the first byte of the answer, where that may take longer.
    std::optional<std::chrono::seconds> response_timeout;
    TlsClientConfig trust;
    std::function<Status()> check_cancelled;  // asked once a second at least
    std::optional<std::string> json;     // body of a POST, which this is then
};

/// REQUIRES: nothing is at `path`. The file is durable then.
Status download(const std::string& url, const std::string& path, const DownloadOptions& options);
/// The same; false, and nothing at `path`, where the answer is "not modified" (304).
Result<bool> download_if_newer(const std::string& url, const std::string& path,
                               const DownloadOptions& options);

}  // namespace qdrantd::net
