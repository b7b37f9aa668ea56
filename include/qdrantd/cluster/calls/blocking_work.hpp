// SPDX-License-Identifier: Apache-2.0
// Helpers for long-running, blocking work such as snapshots and backups: waiting for asynchronous
// replies and removing temporary files.
// Thread safety: the free functions are thread-safe; a TempPathGuard belongs to one thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <fmt/core.h>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

/// How long blocking work waits for a metadata change to commit.
inline constexpr Duration kMetadataChangeTimeout = std::chrono::seconds(60);

inline Error collection_not_found(std::string_view name) {
    return {ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)};
}

/// Runs `work` on `pool`, and replies only if the work fails or cannot be posted. On success, the
/// work itself must reply or pass the request on.
template <typename T>
void post_or_reply_error(Executor& pool, const std::shared_ptr<Reply<T>>& reply,
                         std::function<Status()> work) {
    const auto posted = pool.post([reply, work = std::move(work)] {
        auto status = work();
        if (!status.ok()) (*reply)(std::move(status).error());
    });
    if (!posted.ok()) (*reply)(posted.error());
}

/// Removes a file or directory when it goes out of scope.
class TempPathGuard {
  public:
    explicit TempPathGuard(std::string path) : path_(std::move(path)) {}
    TempPathGuard(const TempPathGuard&) = delete;
    TempPathGuard& operator=(const TempPathGuard&) = delete;
    ~TempPathGuard() {
        const auto removed = storage::remove_tree(path_);
        if (!removed.ok())
            log_warn("cluster", "snapshot_temp_not_removed", "path={:?} error={:?}", path_,
                     describe(removed.error()));
    }

  private:
    const std::string path_;
};

}  // namespace qdrantd::cluster
