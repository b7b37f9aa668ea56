// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/index_loader.hpp"

#include <algorithm>
#include <thread>

#include <qdrantd/segment/payload_index_load.hpp>

namespace qdrantd::shard {

namespace {

constexpr Duration kLoaderPause = std::chrono::milliseconds(20);

}  // namespace

bool IndexLoader::loading() const {
    const auto data = shard_.data();
    return data && !data->segment()->payload_index_load().is_done();
}

void IndexLoader::opened() {
    if (!loading()) return complete_all({});
    for (auto threads = std::max(std::thread::hardware_concurrency(), 1U); threads > 0; --threads)
        tasks_.post_or_retry([this] { work(); });
}

void IndexLoader::when_loaded(Deadline deadline, Reply<void> reply) {
    const auto waiter = std::make_shared<TimedReply<void>>(std::move(reply));
    std::unique_lock lock(mutex_);
    if (ended_) {
        lock.unlock();
        return waiter->respond(shard_.name().unavailable("is stopping"));
    }
    while (!waiters_.empty() && waiters_.front()->has_responded())
        waiters_.pop_front();
    waiters_.push_back(waiter);
    waiter->start_timer(deadline,
                        Error{ErrorCode::kTimeout,
                              fmt::format("timed out waiting for a payload index of {} to load",
                                          shard_.name().text())});
    lock.unlock();
    // Loading may have finished before the waiter was added.
    if (!loading()) complete_all({});
}

void IndexLoader::complete_all(const Status& status) {
    std::unique_lock lock(mutex_);
    const auto completed = std::exchange(waiters_, {});
    lock.unlock();
    for (const auto& waiter : completed)
        waiter->respond(status);
}

void IndexLoader::end() {
    {
        const std::lock_guard lock(mutex_);
        ended_ = true;
    }
    complete_all(shard_.name().unavailable("is stopping"));
}

/// Loads one slice per task, because the writers share the pool.
void IndexLoader::work() {
    if (tasks_.stopping()) return;
    const auto data = shard_.data();
    if (!data) return;
    const auto segment = data->segment();
    auto& load = segment->payload_index_load();
    const bool had_saved_fields = load.has_saved_fields();
    const auto more = load.load_some();
    if (!more.ok()) {
        // Another thread may have reported the error already, and the shard may have been reopened.
        if (data == shard_.data()) shard_.fail(more.error());
        return;
    }
    if (!had_saved_fields && load.has_saved_fields()) complete_all({});
    if (*more) return tasks_.post_or_retry([this] { work(); });
    // A writer may still be loading the remainder.
    if (!load.is_done()) return tasks_.after(kLoaderPause, [this] { work(); });
    complete_all({});
    on_loaded_();
}

}  // namespace qdrantd::shard
