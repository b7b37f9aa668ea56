// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/executor.hpp>

#include <pthread.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <exception>
#include <utility>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/log.hpp>

namespace qdrantd {

Error executor_stopped() { return {ErrorCode::kUnavailable, "the server is stopping"}; }

Error executor_full(std::string_view name, std::size_t queued) {
    return {ErrorCode::kUnavailable,
            fmt::format("too many requests are waiting ({} for {})", queued, name), 1};
}

ThreadPool::ThreadPool(Options options) : options_(std::move(options)) {
    QD_ASSERT(options_.threads >= 1);
    const std::lock_guard lock(mutex_);
    start_spare_thread();
    QD_ASSERT(!threads_.empty());
}

ThreadPool::~ThreadPool() { stop(); }

Status ThreadPool::post(Task task) {
    {
        const std::lock_guard lock(mutex_);
        if (stopped_) return executor_stopped();
        if (tasks_.size() >= options_.queue_capacity)
            return executor_full(options_.name, tasks_.size());
        tasks_.push_back(std::move(task));
        // Otherwise the task could wait forever behind running tasks that wait for it.
        if (start_failed_) start_spare_thread();
    }
    ready_.notify_one();
    return {};
}

void ThreadPool::stop() {
    const std::lock_guard stopping(stop_mutex_);
    std::unique_lock lock(mutex_);
    stopped_ = true;
    ready_.notify_all();
    // The remaining tasks may still start threads, which join the end of the list.
    for (auto& slot : threads_) {
        auto thread = std::move(slot);
        lock.unlock();
        if (thread.joinable()) thread.join();
        lock.lock();
    }
    threads_.clear();
    auto retired = std::move(retired_);
    lock.unlock();
    if (retired.joinable()) retired.join();
}

std::size_t ThreadPool::queued() const {
    const std::lock_guard lock(mutex_);
    return tasks_.size();
}

std::size_t ThreadPool::running_threads() const {
    const std::lock_guard lock(mutex_);
    return threads_.size();
}

void ThreadPool::start_spare_thread() {
    if (idle_ > 0 || threads_.size() == options_.threads) return;
    try {
        Threads started(1);
        started.front() = std::thread([this, slot = started.begin()] { run(slot); });
        threads_.splice(threads_.end(), started);
        ++idle_;
        start_failed_ = false;
    } catch (const std::exception& error) {
        if (std::exchange(start_failed_, true)) return;
        log_warn("executor", "thread_not_started", "pool={} error={:?}", options_.name,
                 std::string_view(error.what()));
    }
}

void ThreadPool::run(Threads::iterator self) {
    pthread_setname_np(pthread_self(), options_.name.substr(0, 15).c_str());
    if (options_.nice != 0) {
        const auto thread_id = static_cast<id_t>(syscall(SYS_gettid));
        if (setpriority(PRIO_PROCESS, thread_id, options_.nice) != 0) {
            log_warn("executor", "thread_priority_not_set", "pool={} nice={}", options_.name,
                     options_.nice);
        }
    }
    std::unique_lock lock(mutex_);
    while (wait_for_task(lock)) {
        auto task = std::move(tasks_.front());
        tasks_.pop_front();
        if (--idle_ <= 1) all_needed_at_ = SystemClock::instance().now();
        // A thread inherits the priority of its creator and cannot raise it again. Therefore the
        // pool's own threads start the next one ahead of need, and post() only retries.
        start_spare_thread();
        lock.unlock();
        task();
        task = Task();
        lock.lock();
        ++idle_;
    }
    --idle_;
    if (stopped_) return;
    retired_ = std::move(*self);
    threads_.erase(self);
    ready_.notify_one();
}

bool ThreadPool::wait_for_task(std::unique_lock<std::mutex>& lock) {
    // Two idle threads stay: one for the next task, and the spare that it would otherwise start.
    constexpr std::size_t kIdleThreadsKept = 2;
    while (tasks_.empty()) {
        if (stopped_) return false;
        if (auto retired = std::move(retired_); retired.joinable()) {
            lock.unlock();
            retired.join();
            lock.lock();
            continue;
        }
        if (idle_ <= kIdleThreadsKept) {
            ready_.wait(lock);
            continue;
        }
        const auto surplus_at = all_needed_at_ + options_.idle_timeout;
        if (SystemClock::instance().now() >= surplus_at) return false;
        ready_.wait_until(lock, surplus_at);
    }
    return true;
}

Status ManualExecutor::post(Task task) {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    return {};
}

bool ManualExecutor::run_one() {
    Task task;
    {
        const std::lock_guard lock(mutex_);
        if (tasks_.empty()) return false;
        task = std::move(tasks_.front());
        tasks_.pop_front();
    }
    task();
    return true;
}

std::size_t ManualExecutor::run_all() {
    std::size_t count = 0;
    while (run_one())
        ++count;
    return count;
}

}  // namespace qdrantd
