// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/periodic_task.hpp>

#include <algorithm>
#include <optional>
#include <utility>

#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd {

/// Timer tasks and queued runs share the state, so they may outlive the PeriodicTask.
class PeriodicTask::State : public std::enable_shared_from_this<State> {
  public:
    State(Executor& executor, Duration pause, std::function<void()> task)
        : executor_(executor), pause_(pause), task_(std::move(task)) {}

    void run_within(Duration delay) {
        const std::lock_guard lock(mutex_);
        schedule(delay);
    }

    void stop() {
        // The task's captures are destroyed by the caller, and not later by a queued run.
        std::function<void()> task;
        std::unique_lock lock(mutex_);
        stopped_ = true;
        timer_.cancel(ticket_);
        finished_.wait(lock, [this] { return phase_ != Phase::kRunning; });
        task.swap(task_);
    }

  private:
    enum class Phase : std::uint8_t { kWaiting, kQueued, kRunning };
    /// Keeps a delay of Duration::max() from overflowing into the past.
    static constexpr Duration kDelayMax = std::chrono::years(100);

    void schedule(Duration delay) {
        if (stopped_ || phase_ == Phase::kQueued) return;
        const auto requested = SystemClock::instance().now() + std::min(delay, kDelayMax);
        const auto due = std::min(requested, due_.value_or(requested));
        due_ = due;
        if (phase_ == Phase::kRunning || (due == ticket_.first && ticket_.second != 0)) return;
        timer_.cancel(ticket_);
        ticket_ = timer_.at(due, [self = shared_from_this()] { self->enqueue(); });
    }

    void enqueue() {
        const std::lock_guard lock(mutex_);
        if (stopped_ || phase_ != Phase::kWaiting) return;
        due_.reset();
        timer_.cancel(std::exchange(ticket_, {}));
        if (executor_.post([self = shared_from_this()] { self->run(); }).ok()) {
            phase_ = Phase::kQueued;
        } else {
            schedule(pause_);
        }
    }

    void run() {
        std::unique_lock lock(mutex_);
        if (stopped_) return;
        phase_ = Phase::kRunning;
        lock.unlock();
        task_();
        lock.lock();
        phase_ = Phase::kWaiting;
        finished_.notify_all();
        schedule(pause_);
    }

    Timer& timer_ = Timer::instance();
    Executor& executor_;
    const Duration pause_;
    std::function<void()> task_;
    std::mutex mutex_;
    std::condition_variable finished_;
    Phase phase_ = Phase::kWaiting;
    std::optional<TimePoint> due_;
    Timer::Ticket ticket_{};
    bool stopped_ = false;
};

PeriodicTask::PeriodicTask(Executor& executor, Duration pause, std::function<void()> task)
    : state_(std::make_shared<State>(executor, pause, std::move(task))) {}

PeriodicTask::~PeriodicTask() { stop(); }

void PeriodicTask::run_within(Duration delay) { state_->run_within(delay); }

void PeriodicTask::stop() { state_->stop(); }

}  // namespace qdrantd
