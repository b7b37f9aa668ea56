// SPDX-License-Identifier: Apache-2.0
#include "server/process/stop_signals.hpp"

#include <pthread.h>
#include <unistd.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

namespace {

/// Shells report death by a signal as this base plus the signal number.
constexpr int kSignalExitBase = 128;

/// The destructor sends this signal to the signal thread to make it exit.
int wakeup_signal() { return SIGRTMIN; }

sigset_t termination_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGQUIT);
    return signals;
}

}  // namespace

StopSignals::StopSignals() {
    auto signals = termination_signals();
    sigaddset(&signals, wakeup_signal());
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    thread_ = std::thread([this] { run(); });
    pthread_setname_np(thread_.native_handle(), "signals");
}

StopSignals::~StopSignals() {
    pthread_kill(thread_.native_handle(), wakeup_signal());
    thread_.join();
}

void StopSignals::wait() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return received_; });
}

void StopSignals::run() {
    const auto wakeup = wakeup_signal();
    auto signals = termination_signals();
    sigaddset(&signals, wakeup);
    int number = 0;
    sigwait(&signals, &number);
    if (number == wakeup) return;
    log_info("daemon", "stopping", "signal={}", number);
    source_.request_stop();
    {
        const std::lock_guard lock(mutex_);
        received_ = true;
    }
    changed_.notify_all();
    sigwait(&signals, &number);
    if (number == wakeup) return;
    // Re-raise the signal for its default action. PID 1 of a container only receives signals that
    // it handles (pid_namespaces(7)), so it falls through to _exit().
    const auto termination = termination_signals();
    pthread_sigmask(SIG_UNBLOCK, &termination, nullptr);
    ::raise(number);
    ::_exit(kSignalExitBase + number);
}

}  // namespace qdrantd
