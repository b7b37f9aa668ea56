// SPDX-License-Identifier: Apache-2.0
// Turns termination signals into a graceful shutdown, also during start-up. A second signal
// terminates the process immediately, even if it is PID 1 of a container.
// How to use: construct it before any other thread starts. Then call wait(), or pass stop() to
// long-running work.
// Thread safety: stop() and wait() are thread-safe.
// Ownership: owns the only thread that receives the signals.
#pragma once

#include <condition_variable>
#include <csignal>
#include <mutex>
#include <stop_token>
#include <thread>

namespace qdrantd {

class StopSignals {
  public:
    /// Blocks SIGTERM, SIGINT and SIGQUIT in the calling thread and in the threads it starts.
    StopSignals();
    ~StopSignals();
    StopSignals(const StopSignals&) = delete;
    StopSignals& operator=(const StopSignals&) = delete;

    /// The token is triggered by the first signal.
    [[nodiscard]] std::stop_token stop() const { return source_.get_token(); }
    /// Blocks until the first signal arrives.
    void wait();

  private:
    void run();

    std::stop_source source_;
    std::mutex mutex_;
    std::condition_variable changed_;
    bool received_ = false;
    std::thread thread_;
};

}  // namespace qdrantd
