// SPDX-License-Identifier: Apache-2.0
// Turns an asynchronous call into a blocking one, for work that runs on a TaskQueue.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>

#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd {

/// Blocks until `call` replies. The reply always arrives, because every service fails its pending
/// requests when it stops. An error from `check_cancelled` ends the wait early.
template <typename T, typename Call>
Result<T> sync_wait(Call&& call, const std::function<Status()>& check_cancelled = {}) {
    auto promise = std::make_shared<std::promise<Result<T>>>();
    auto future = promise->get_future();
    call(Reply<T>([promise](Result<T> result) { promise->set_value(std::move(result)); }));
    while (check_cancelled &&
           future.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready)
        QD_TRY(check_cancelled());
    return future.get();
}

}  // namespace qdrantd
