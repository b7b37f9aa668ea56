// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/periodic_task.hpp>

#include <algorithm>
#include <optional>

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
        std::unique_lock lock(mutex_);
        stopped_ = true;
        Timer::instance().cancel(ticket_);
        finished_.wait(lock, [this] { return phase_ != Phase::kRunning; });
    }

  private:
    enum class Phase : std::uint8_t { kWaiting, kQueued, kRunning };

    void schedule(Duration delay) {
        if (stopped_ || phase_ == Phase::kQueued) return;
        const auto requested = SystemClock::instance().now() + delay;
        const auto due = std::min(requested, due_.value_or(requested));
        due_ = due;
        if (phase_ == Phase::kRunning || (due == ticket_.first && ticket_.second != 0)) return;
        Timer::instance().cancel(ticket_);
        ticket_ = Timer::instance().at(due, [self = shared_from_this()] { self->enqueue(); });
    }

    void enqueue() {
        const std::lock_guard lock(mutex_);
        if (stopped_ || phase_ != Phase::kWaiting) return;
        due_.reset();
        Timer::instance().cancel(std::exchange(ticket_, {}));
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

    Executor& executor_;
    const Duration pause_;
    const std::function<void()> task_;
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
