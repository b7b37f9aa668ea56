// SPDX-License-Identifier: Apache-2.0
// A reply that is called even where the task that was to call it is destroyed unrun.
// Thread safety: one thread at a time. Errors: kUnavailable when nobody told.
#pragma once

#include <utility>

#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::shard {

template <typename T>
class ReplyGuard {
  public:
    explicit ReplyGuard(Reply<T> reply) : reply_(std::move(reply)) {}
    ReplyGuard(ReplyGuard&& other) noexcept : reply_(std::exchange(other.reply_, {})) {}
    ReplyGuard& operator=(ReplyGuard&&) = delete;
    ~ReplyGuard() { complete(Error{ErrorCode::kUnavailable, "the shard is not open"}); }

    /// The first one counts.
    void complete(Result<T> result) {
        if (auto reply = std::exchange(reply_, {})) reply(std::move(result));
    }

  private:
    Reply<T> reply_;
};

}  // namespace qdrantd::shard
