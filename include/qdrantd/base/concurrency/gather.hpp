// SPDX-License-Identifier: Apache-2.0
// Waits for the results of several asynchronous calls, then delivers either all values or the first
// error.
// Usage: `auto gather = Gather<T>::make(n, done);` then pass `gather->part(i)` as the reply of call
// i.
// Thread safety: the parts may complete on any threads.
// Ownership: the parts keep the Gather alive.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd {

template <typename T>
class Gather : public std::enable_shared_from_this<Gather<T>> {
  public:
    /// If `parts` is 0, `done` is called immediately.
    static std::shared_ptr<Gather> make(std::size_t parts, Reply<std::vector<T>> done) {
        auto gather = std::shared_ptr<Gather>(new Gather(parts, std::move(done)));
        if (parts == 0) gather->done_(std::vector<T>{});
        return gather;
    }

    Reply<T> part(std::size_t index) {
        return [self = this->shared_from_this(), index](Result<T> result) {
            self->complete(index, std::move(result));
        };
    }

  private:
    Gather(std::size_t parts, Reply<std::vector<T>> done)
        : pending_(parts), parts_(parts), done_(std::move(done)) {}

    void complete(std::size_t index, Result<T> result) {
        {
            const std::lock_guard lock(mutex_);
            if (result.ok()) {
                parts_[index] = std::move(result).value();
            } else if (!error_) {
                error_ = std::move(result).error();
            }
            if (--pending_ > 0) return;
        }
        // This was the last result, so no other thread touches the state any more.
        if (error_) {
            done_(std::move(*error_));
            return;
        }
        std::vector<T> values;
        values.reserve(parts_.size());
        for (auto& value : parts_)
            values.push_back(std::move(*value));
        done_(std::move(values));
    }

    std::mutex mutex_;
    std::size_t pending_;
    std::vector<std::optional<T>> parts_;
    std::optional<Error> error_;
    Reply<std::vector<T>> done_;
};

}  // namespace qdrantd
