// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/metadata_fence.hpp>

#include <algorithm>
#include <utility>

#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/routing/in_flight_requests.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kFencePollInterval = std::chrono::milliseconds(5);
/// A barrier that was sent to a leader that has since failed is replaced after this time.
constexpr Duration kFenceBarrierTimeout = std::chrono::seconds(1);

Error metadata_unconfirmed() {
    return {ErrorCode::kUnavailable,
            "this peer could not confirm in time that its cluster metadata is current; retry the "
            "request, or send it to another peer",
            1};
}

}  // namespace

void MetadataFence::wait(std::string_view collection, Deadline deadline, Reply<void> reply) {
    static auto& waits = counter("qdrantd_cluster_metadata_waits_total",
                                 "Requests that waited until this peer's metadata was current.");
    const auto pass = gate_.enter();
    if (!pass) return reply(InFlightRequests::stopping());
    waits.add();
    const auto until =
        Deadline::at(std::min(deadline.when(), Deadline::after(deps_.wait_max).when()));
    std::unique_lock lock(mutex_);
    if (waiters_.size() >= deps_.waiting_max) {
        lock.unlock();
        return reply(Error{ErrorCode::kUnavailable,
                           "too many requests are waiting for this peer's cluster metadata to "
                           "become current; retry the request, or send it to another peer",
                           1});
    }
    waiters_.push_back({std::string(collection), until, ++arrived_, std::move(reply)});
    if (std::exchange(polling_, true)) return;
    lock.unlock();
    poll();
}

void MetadataFence::poll() {
    const auto pass = gate_.enter();
    if (!pass) return;
    std::vector<Reply<void>> finished;
    std::uint64_t barrier_covers = 0;
    bool again = false;
    {
        const std::lock_guard lock(mutex_);
        // The lease is checked under the lock, so that it is checked after every waiter arrived.
        if (deps_.has_lease() || deps_.without_quorum()) confirmed_ = arrived_;
        const auto now = SystemClock::instance().now();
        std::erase_if(waiters_, [&](Waiter& waiter) {
            const bool passes =
                waiter.number <= confirmed_ && deps_.routes_current(waiter.collection);
            if (!passes && now < waiter.deadline.when()) return false;
            finished.emplace_back([passes, reply = std::move(waiter.reply)](Status posted) mutable {
                reply(posted.ok() && !passes ? Status(metadata_unconfirmed()) : std::move(posted));
            });
            return true;
        });
        again = polling_ = !waiters_.empty();
        if (again && confirmed_ < arrived_ && !std::exchange(in_barrier_, true))
            barrier_covers = arrived_;
    }
    for (auto& next : finished)
        resume_on(*deps_.executor, std::move(next));
    if (barrier_covers != 0) start_barrier(barrier_covers);
    if (!again) return;
    Timer::instance().after(kFencePollInterval, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->poll();
    });
}

void MetadataFence::start_barrier(std::uint64_t covers) {
    deps_.barrier(Deadline::after(kFenceBarrierTimeout),
                  [weak = weak_from_this(), covers](const Result<std::uint64_t>& index) {
                      const auto self = weak.lock();
                      if (!self) return;
                      const std::lock_guard lock(self->mutex_);
                      self->in_barrier_ = false;
                      if (index.ok()) self->confirmed_ = std::max(self->confirmed_, covers);
                  });
}

void MetadataFence::stop() {
    gate_.close();
    std::vector<Waiter> waiters;
    {
        const std::lock_guard lock(mutex_);
        waiters.swap(waiters_);
    }
    for (auto& waiter : waiters)
        waiter.reply(InFlightRequests::stopping());
}

}  // namespace qdrantd::cluster
