// SPDX-License-Identifier: Apache-2.0
// Ensures that a reply is called even if the task that owns it is destroyed without running, in
// which case the result is kUnavailable.
// Thread safety: not thread-safe.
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

    /// Only the first call has an effect.
    void complete(Result<T> result) {
        if (auto reply = std::exchange(reply_, {})) reply(std::move(result));
    }

  private:
    Reply<T> reply_;
};

}  // namespace qdrantd::shard
