// SPDX-License-Identifier: Apache-2.0
#include "shard/task_group.hpp"

namespace qdrantd::shard {

namespace {

constexpr Duration kRetryPause = std::chrono::milliseconds(50);

/// Keeps a task for a retry, because an executor destroys the tasks that it rejects.
struct Holder {
    Task task;
};

}  // namespace

Status TaskGroup::post(Task task) { return try_post(task); }

Status TaskGroup::try_post(Task& task) {
    auto pass = std::make_shared<Gate::Pass>(gate_.enter());
    if (!*pass) return Error{ErrorCode::kUnavailable, "the shard is stopping"};
    auto holder = std::make_shared<Holder>(Holder{std::move(task)});
    auto posted = executor_.post([pass, holder] {
        holder->task();
        holder->task = Task();
        *pass = Gate::Pass();
    });
    if (!posted.ok()) task = std::move(holder->task);
    return posted;
}

void TaskGroup::after(Duration time, Task task) {
    if (stopping()) return;
    auto holder = std::make_shared<Holder>(Holder{std::move(task)});
    Timer::instance().after(time, [self = weak_from_this(), holder] {
        const auto group = self.lock();
        if (!group || group->stopping()) return;
        if (group->try_post(holder->task).ok() || group->stopping()) return;
        group->after(kRetryPause, std::move(holder->task));
    });
}

void TaskGroup::stop() {
    stopping_.store(true);
    gate_.close();
}

}  // namespace qdrantd::shard
