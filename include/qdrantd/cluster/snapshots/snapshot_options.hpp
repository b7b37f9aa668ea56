// SPDX-License-Identifier: Apache-2.0
// Where the snapshots of a process are, and how it fetches those of others. Thread safety: values;
// the functions are called from any thread. Units: bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::cluster {

/// Where snapshots are, and from where they may come.
struct SnapshotOptions {
    std::string path;       // made when needed; empty: `snapshots` in the storage folder
    std::string temp_path;  // of downloads and uploads; empty: below `path`
    bool url_recovery = true;
    /// Making or recovering one that takes longer is given up.
    Duration time_max = std::chrono::hours(12);
    /// Making and recovering leave as much on the disks they write to, for what serves there.
    std::uint64_t free_bytes_min = std::uint64_t{128} << 20U;
    /// Fetches a URL into a file; null: URLs are refused. `check_cancelled` is asked now and then.
    std::function<Status(const std::string& url, const std::string& api_key,
                         const std::string& path, const std::function<Status()>& check_cancelled)>
        fetch;
    /// The same for the answer to a request with a body of JSON; false where it says that nothing
    /// is new. Null: refused.
    std::function<Result<bool>(const std::string& url, const std::string& api_key,
                               const std::string& json, const std::string& path,
                               const std::function<Status()>& check_cancelled)>
        post_json;
};

}  // namespace qdrantd::cluster
