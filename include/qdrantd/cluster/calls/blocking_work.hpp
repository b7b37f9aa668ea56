// SPDX-License-Identifier: Apache-2.0
// What work that takes long shares: files that go again, and answers that are waited for.
// Thread safety: free functions; a Leftover belongs to one thread.
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>

#include <fmt/core.h>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

/// For a change of the metadata that the work needs.
inline constexpr Duration kMetadataChangeTimeout = std::chrono::seconds(60);

inline Error collection_not_found(std::string_view name) {
    return {ErrorCode::kNotFound, fmt::format("Collection `{}` doesn't exist!", name)};
}

/// Waits for the answer of a call; it comes, for every service answers what it still has when it
/// stops. `check_cancelled` may end the waiting before.
template <typename T, typename Call>
Result<T> await_reply(Call&& call, const std::function<Status()>& check_cancelled = {}) {
    auto promise = std::make_shared<std::promise<Result<T>>>();
    auto answer = promise->get_future();
    call(Reply<T>([promise](Result<T> result) { promise->set_value(std::move(result)); }));
    while (check_cancelled &&
           answer.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready)
        QD_TRY(check_cancelled());
    return answer.get();
}

/// Answers where the work fails; what goes well answers by itself, or goes on in another lane.
template <typename T>
void post_or_reply_error(ThreadPool& lane, const std::shared_ptr<Reply<T>>& answer,
             std::function<Status()> work) {
    const auto posted = lane.post([answer, work = std::move(work)] {
        auto done = work();
        if (!done.ok()) (*answer)(std::move(done).error());
    });
    if (!posted.ok()) (*answer)(posted.error());
}

/// Removes a file or folder when it goes out of scope.
class TempPathGuard {
  public:
    explicit TempPathGuard(std::string path) : path_(std::move(path)) {}
    TempPathGuard(const TempPathGuard&) = delete;
    TempPathGuard& operator=(const TempPathGuard&) = delete;
    ~TempPathGuard() {
        const auto removed = storage::remove_tree(path_);
        if (!removed.ok())
            log_warn("cluster", "snapshot_leftover", "error={:?}", describe(removed.error()));
    }

  private:
    const std::string path_;
};

}  // namespace qdrantd::cluster
