// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/write_pause.hpp>

#include <algorithm>

#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::shard {

Result<std::uint64_t> WritePause::begin(Duration duration_max) {
    const std::lock_guard lock(mutex_);
    if (active_.load())
        return Error{ErrorCode::kUnavailable, "writes are already paused for another backup", 1};
    const auto pause = ++number_;
    active_.store(true);
    Timer::instance().after(duration_max, [weak = weak_from_this(), pause] {
        if (const auto self = weak.lock()) self->end(pause);
    });
    return pause;
}

bool WritePause::end(std::uint64_t pause) {
    Lock lock(mutex_);
    if (!active_.load() || pause != number_) return false;
    active_.store(false);
    while (!waiting_.empty()) {
        auto [shard, write] = std::move(waiting_.front());
        waiting_.pop_front();
        run(lock, shard, std::move(write));
    }
    return true;
}

void WritePause::pass(const void* shard, Task write) {
    {
        const std::lock_guard lock(mutex_);
        if (active_.load()) {
            waiting_.emplace_back(shard, std::move(write));
            return;
        }
    }
    write();
}

void WritePause::drain(const void* shard) {
    Lock lock(mutex_);
    for (;;) {
        const auto is_of_shard = [shard](const auto& entry) { return entry.first == shard; };
        const auto found = std::find_if(waiting_.begin(), waiting_.end(), is_of_shard);
        if (found == waiting_.end()) break;
        auto write = std::move(found->second);
        waiting_.erase(found);
        run(lock, shard, std::move(write));
    }
    ran_.wait(lock, [&] { return !running_.contains(shard); });
}

/// Releases the lock while the write runs.
void WritePause::run(Lock& lock, const void* shard, Task write) {
    ++running_[shard];
    lock.unlock();
    write();
    lock.lock();
    if (--running_[shard] == 0) running_.erase(shard);
    ran_.notify_all();
}

}  // namespace qdrantd::shard
