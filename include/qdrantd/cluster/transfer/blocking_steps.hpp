// SPDX-License-Identifier: Apache-2.0
// The building blocks of long, blocking jobs such as snapshots, backups and resyncs.
// Thread safety: the free functions are thread-safe; a TempPath belongs to one thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

/// A job calls this often, and ends with its error. It may be empty.
using CancellationCheck = std::function<Status()>;

/// Blocks for `time`, unless the job is cancelled first.
Status pause_for(Duration time, const CancellationCheck& check_cancelled);

/// Runs `work` on `queue` and replies with its result, or with the error of a queue that rejects
/// it. What `work` has captured is released before the reply.
template <typename T>
void reply_from(Executor& queue, Reply<T> reply,
                std::type_identity_t<UniqueFunction<Result<T>()>> work) {
    const auto shared_reply = std::make_shared<Reply<T>>(std::move(reply));
    const auto posted = queue.post([shared_reply, work = std::move(work)]() mutable {
        auto result = work();
        work = {};
        (*shared_reply)(std::move(result));
    });
    if (!posted.ok()) (*shared_reply)(posted.error());
}

/// Owns a path, and removes the file or directory there when it is destroyed.
class TempPath {
  public:
    /// Creates `directory`, and returns an unused path in it.
    static Result<std::string> unused_in(const std::string& directory);
    static Result<TempPath> in(const std::string& directory);

    explicit TempPath(std::string path) : path_(std::move(path)) {}
    TempPath(TempPath&& other) noexcept : path_(std::exchange(other.path_, {})) {}
    TempPath& operator=(TempPath&&) = delete;
    ~TempPath();

    [[nodiscard]] const std::string& path() const { return path_; }

  private:
    std::string path_;
};

}  // namespace qdrantd::cluster
