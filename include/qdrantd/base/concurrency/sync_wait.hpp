// SPDX-License-Identifier: Apache-2.0
// Turns an asynchronous call into a blocking one, for work that runs on a TaskQueue.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <utility>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd {

/// Blocks until `call` replies. A reply that is destroyed uncalled, as with a task that a stopped
/// executor rejects, yields kUnavailable. An error from `check_cancelled` ends the wait early.
template <typename T, typename Call>
Result<T> sync_wait(Call&& call, const std::function<Status()>& check_cancelled = {}) {
    std::promise<Result<T>> promise;
    auto future = promise.get_future();
    call(Reply<T>([promise = std::move(promise)](Result<T> result) mutable {
        promise.set_value(std::move(result));
    }));
    while (check_cancelled &&
           future.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready)
        QD_TRY(check_cancelled());
    try {
        return future.get();
    } catch (const std::future_error&) {
        return executor_stopped();
    }
}

}  // namespace qdrantd
