// SPDX-License-Identifier: Apache-2.0
#include "shard/task_group.hpp"

namespace qdrantd::shard {

namespace {

constexpr Duration kRetryPause = std::chrono::milliseconds(50);

}  // namespace

Status TaskGroup::try_post(Task& task) {
    auto pass = std::make_shared<Gate::Pass>(gate_.enter());
    if (!*pass) return Error{ErrorCode::kUnavailable, "the shard is stopping"};
    // The task is kept for a retry, because an executor destroys the tasks that it rejects.
    auto held = std::make_shared<Task>(std::move(task));
    auto posted = executor_.post([pass, held] {
        (*held)();
        *held = Task();
        *pass = Gate::Pass();
    });
    if (!posted.ok()) task = std::move(*held);
    return posted;
}

void TaskGroup::post_or_retry(Task task) {
    if (!try_post(task).ok()) after(kRetryPause, std::move(task));
}

void TaskGroup::after(Duration time, Task task) {
    if (stopping()) return;
    Timer::instance().after(time, [self = weak_from_this(), task = std::move(task)]() mutable {
        if (const auto group = self.lock(); group && !group->stopping())
            group->post_or_retry(std::move(task));
    });
}

void TaskGroup::stop() {
    stopping_.store(true);
    gate_.close();
}

}  // namespace qdrantd::shard
