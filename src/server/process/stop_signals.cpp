// SPDX-License-Identifier: Apache-2.0
#include "server/process/stop_signals.hpp"

#include <pthread.h>
#include <unistd.h>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

namespace {

/// As shells tell of a process that a signal ended.
constexpr int kKilledBy = 128;

/// Ends the thread; sent to it alone.
int own_signal() { return SIGRTMIN; }

sigset_t ending_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGQUIT);
    return signals;
}

}  // namespace

StopSignals::StopSignals() {
    auto signals = ending_signals();
    sigaddset(&signals, own_signal());
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    thread_ = std::thread([this] { run(); });
    pthread_setname_np(thread_.native_handle(), "signals");
}

StopSignals::~StopSignals() {
    pthread_kill(thread_.native_handle(), own_signal());
    thread_.join();
}

void StopSignals::wait() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return received_; });
}

void StopSignals::run() {
    const auto own = own_signal();
    auto signals = ending_signals();
    sigaddset(&signals, own);
    int number = 0;
    sigwait(&signals, &number);
    if (number == own) return;
    log_info("daemon", "stopping", "signal={}", number);
    source_.request_stop();
    {
        const std::lock_guard lock(mutex_);
        received_ = true;
    }
    changed_.notify_all();
    sigwait(&signals, &number);
    if (number == own) return;
    // With the signal's usual end. The first process of a container does not get it: only signals
    // with a handler reach that one (pid_namespaces(7)).
    const auto ending = ending_signals();
    pthread_sigmask(SIG_UNBLOCK, &ending, nullptr);
    ::raise(number);
    ::_exit(kKilledBy + number);
}

}  // namespace qdrantd
