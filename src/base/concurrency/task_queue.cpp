// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/task_queue.hpp>

#include <qdrantd/base/assert.hpp>

namespace qdrantd {

namespace {

/// The queues limit their own concurrency, so this limit only guards against a bug.
constexpr std::size_t kSharedThreadsMax = 4096;

/// Both pools start with the first queue, while the process still has its normal priority. They are
/// never destroyed, so that a queue may outlive main().
Executor& shared_pool(TaskPriority priority) {
    static auto* const normal = new ThreadPool(
        {.name = "control", .threads = kSharedThreadsMax, .queue_capacity = SIZE_MAX});
    static auto* const low = new ThreadPool(
        {.name = "bulk", .threads = kSharedThreadsMax, .queue_capacity = SIZE_MAX, .nice = 10});
    return priority == TaskPriority::kNormal ? *normal : *low;
}

}  // namespace

TaskQueue::TaskQueue(Options options)
    : options_(std::move(options)), pool_(shared_pool(options_.priority)) {
    QD_ASSERT(options_.concurrency >= 1);
}

TaskQueue::~TaskQueue() { stop(); }

Status TaskQueue::post(Task task) {
    const std::lock_guard lock(mutex_);
    if (stopped_) return executor_stopped();
    if (tasks_.size() >= options_.queue_capacity)
        return executor_full(options_.name, tasks_.size());
    // In this order, a failed allocation leaves neither a task without a thread nor a count that
    // stop() would wait for in vain.
    if (borrowed_threads_ < options_.concurrency) {
        QD_TRY(pool_.post([this] { drain(); }));
        ++borrowed_threads_;
    }
    tasks_.push_back(std::move(task));
    return {};
}

void TaskQueue::drain() {
    std::unique_lock lock(mutex_);
    while (!tasks_.empty()) {
        auto task = std::move(tasks_.front());
        tasks_.pop_front();
        lock.unlock();
        task();
        task = Task();
        lock.lock();
    }
    if (--borrowed_threads_ == 0) drained_.notify_all();
}

void TaskQueue::stop() {
    std::unique_lock lock(mutex_);
    stopped_ = true;
    drained_.wait(lock, [this] { return borrowed_threads_ == 0; });
}

std::size_t TaskQueue::queued() const {
    const std::lock_guard lock(mutex_);
    return tasks_.size();
}

}  // namespace qdrantd
