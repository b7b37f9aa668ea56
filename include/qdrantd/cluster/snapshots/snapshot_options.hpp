// SPDX-License-Identifier: Apache-2.0
// Where this process stores snapshots, and how it downloads them from other servers.
// Thread safety: value type; the functions may be called from any thread.
// Units: bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/cluster/transfer/s3_target.hpp>

namespace qdrantd::cluster {

struct SnapshotOptions {
    std::string path;       // created on demand; defaults to `snapshots` in the storage directory
    std::string temp_path;  // for downloads and uploads; defaults to a directory below `path`
    std::optional<S3Target> s3;  // if set, snapshots are stored there instead of in `path`
    bool url_recovery = true;
    /// Creation or recovery is aborted after this time.
    Duration time_max = std::chrono::hours(12);
    /// Creation and recovery leave this much disk space free for live traffic.
    std::uint64_t free_bytes_min = std::uint64_t{128} << 20U;
    /// Downloads a URL into a file, calling `check_cancelled` periodically. If null, URLs are
    /// rejected.
    std::function<Status(const std::string& url, const std::string& api_key,
                         const std::string& path, const std::function<Status()>& check_cancelled)>
        fetch;
    /// Like `fetch`, but sends a POST with a JSON body. Returns false if the server has nothing
    /// newer.
    std::function<Result<bool>(const std::string& url, const std::string& api_key,
                               const std::string& json, const std::string& path,
                               const std::function<Status()>& check_cancelled)>
        post_json;
};

}  // namespace qdrantd::cluster
