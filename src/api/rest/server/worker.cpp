// SPDX-License-Identifier: Apache-2.0
#include "api/rest/server/worker.hpp"

#include <pthread.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>

#include <qdrantd/base/concurrency/event_thread.hpp>
#include <qdrantd/base/log.hpp>

#include "api/rest/server/session.hpp"

namespace qdrantd::rest {

namespace asio = boost::asio;

namespace {

asio::awaitable<void> serve(std::unique_ptr<Session> session) { co_await session->run(); }

/// Returns a sweep period that is fine enough for the shortest timeout.
Duration sweep_period(const Options& options) {
    const auto shortest = std::min({options.keep_alive_timeout, options.header_timeout,
                                    options.transfer_timeout, options.disconnect_timeout});
    return std::clamp<Duration>(shortest / 4, std::chrono::milliseconds(5),
                                std::chrono::milliseconds(250));
}

constexpr Duration kDrainPeriod = std::chrono::milliseconds(10);
/// Polling costs short requests nothing, whereas a wait on each socket would cost system calls.
constexpr Duration kClientCheckPeriod = std::chrono::milliseconds(20);

}  // namespace

Worker::Worker(const Services& services, const Router& router, std::shared_ptr<BodyBudget> budget,
               DecodePool& decoder, Executor& files)
    : services_(services),
      router_(router),
      budget_(std::move(budget)),
      decoder_(decoder),
      files_(files),
      work_(asio::make_work_guard(context_)),
      timer_(context_),
      period_(sweep_period(services.options)) {}

Worker::~Worker() { join(); }

void Worker::start() {
    sweep();
    thread_ = std::thread([this] {
        ::pthread_setname_np(::pthread_self(), "rest");
        const EventThread event_thread;
        context_.run();
    });
}

void Worker::join() {
    {
        const std::lock_guard lock(mutex_);
        ended_ = true;
    }
    context_.stop();
    if (!thread_.joinable()) return;
    thread_.join();
    // Responses that were posted before the stop hold a reference to the worker, so run them now.
    context_.restart();
    context_.poll();
}

bool Worker::post(UniqueFunction<void()> task) {
    const std::lock_guard lock(mutex_);
    if (ended_) return false;
    asio::post(context_, [task = std::move(task)]() mutable { task(); });
    return true;
}

void Worker::adopt(asio::ip::tcp::socket socket) {
    auto session = std::make_unique<Session>(std::move(socket), *this);
    asio::co_spawn(context_, serve(std::move(session)), asio::detached);
}

Worker::Registration Worker::register_session(Session* session) {
    const std::lock_guard lock(mutex_);
    return sessions_.insert(sessions_.end(), session);
}

void Worker::unregister_session(Registration registration) {
    const std::lock_guard lock(mutex_);
    sessions_.erase(registration);
    if (live_.fetch_sub(1) == 1) emptied_.notify_all();
}

void Worker::uncount_connection() {
    const std::lock_guard lock(mutex_);
    if (live_.fetch_sub(1) == 1) emptied_.notify_all();
}

bool Worker::wait_until_empty(Deadline deadline) {
    std::unique_lock lock(mutex_);
    return emptied_.wait_until(lock, deadline.when(), [this] { return live_.load() == 0; });
}

void Worker::sweep() {
    // Flush the access log lines that were buffered since the last sweep.
    flush_log();
    {
        const auto now = SystemClock::instance().now();
        const std::lock_guard lock(mutex_);
        for (auto* session : sessions_) {
            const bool stalls =
                draining_ && session->stalled_since(now - options().drain_stall_timeout);
            if (stalls || session->is_timed_out(now)) session->close();
        }
    }
    timer_.expires_after(draining_ ? kDrainPeriod : period_);
    timer_.async_wait([this](const boost::system::error_code& code) {
        if (!code) sweep();
    });
}

void Worker::watch_clients() {
    if (std::exchange(watching_clients_, true)) return;
    client_timer_.expires_after(kClientCheckPeriod);
    client_timer_.async_wait([this](const boost::system::error_code& code) {
        watching_clients_ = false;
        if (code) return;
        const std::lock_guard lock(mutex_);
        for (auto* session : sessions_) {
            if (session->check_client()) watch_clients();
        }
    });
}

void Worker::drain() {
    draining_ = true;
    {
        const std::lock_guard lock(mutex_);
        for (auto* session : sessions_)
            session->close_when_idle();
    }
    sweep();
}

void Worker::close_all() {
    draining_ = true;
    const std::lock_guard lock(mutex_);
    for (auto* session : sessions_)
        session->close();
}

}  // namespace qdrantd::rest
