// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/readiness_monitor.hpp"

#include <utility>

#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::grpc_api {

namespace {

/// The time that one probe may take, and the pause before the next one.
constexpr Duration kProbeInterval = std::chrono::milliseconds(500);

}  // namespace

void ReadinessMonitor::subscribe(const void* subscriber, Listener listener) {
    {
        const std::lock_guard lock(mutex_);
        listeners_.emplace(subscriber, std::move(listener));
    }
    probe();
}

void ReadinessMonitor::unsubscribe(const void* subscriber) {
    const std::lock_guard lock(mutex_);
    listeners_.erase(subscriber);
}

void ReadinessMonitor::probe() {
    const auto pass = gate_.enter();
    if (!pass) return;
    cluster_.ready(Deadline::after(kProbeInterval),
                   [self = shared_from_this()](const Result<bool>& ready) {
                       self->publish(ready.ok() && *ready);
                   });
}

void ReadinessMonitor::publish(bool ready) {
    const std::lock_guard lock(mutex_);
    for (const auto& [subscriber, listener] : listeners_)
        listener(ready);
    if (listeners_.empty() || std::exchange(probe_scheduled_, true)) return;
    Timer::instance().after(kProbeInterval, [weak = weak_from_this()] {
        const auto self = weak.lock();
        if (!self) return;
        {
            const std::lock_guard relock(self->mutex_);
            self->probe_scheduled_ = false;
            if (self->listeners_.empty()) return;
        }
        self->probe();
    });
}

}  // namespace qdrantd::grpc_api
