// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/event_loop.hpp"

#include <absl/synchronization/mutex.h>
#include <pthread.h>

namespace qdrantd::p2p {

EventLoop::EventLoop() : thread_([this] { run(); }) {
    // Distributions build Abseil with deadlock detection, which triples the cost of gRPC's locks.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    pthread_setname_np(thread_.native_handle(), "p2p");
}

EventLoop::~EventLoop() { stop(); }

bool EventLoop::post(Task task) {
    // Notify under the lock: once it is released, the task may run and cause the loop's
    // destruction.
    const std::lock_guard lock(mutex_);
    if (stopped_) return false;
    tasks_.push_back(std::move(task));
    changed_.notify_one();
    return true;
}

bool EventLoop::after(Duration time, Task task) {
    const std::lock_guard lock(mutex_);
    if (stopped_) return false;
    timers_.emplace(SystemClock::instance().now() + time, std::move(task));
    changed_.notify_one();
    return true;
}

void EventLoop::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopped_ = true;
    }
    changed_.notify_one();
    if (thread_.joinable()) thread_.join();
    timers_.clear();
}

bool EventLoop::take(Task& task) {
    std::unique_lock lock(mutex_);
    while (true) {
        if (!tasks_.empty()) {
            task = std::move(tasks_.front());
            tasks_.pop_front();
            return true;
        }
        if (stopped_) return false;
        if (timers_.empty()) {
            changed_.wait(lock);
            continue;
        }
        const auto next = timers_.begin();
        if (next->first <= SystemClock::instance().now()) {
            task = std::move(next->second);
            timers_.erase(next);
            return true;
        }
        const auto when = next->first;
        changed_.wait_until(lock, when);
    }
}

void EventLoop::run() {
    Task task;
    while (take(task)) {
        task();
        task = Task();
    }
}

}  // namespace qdrantd::p2p
