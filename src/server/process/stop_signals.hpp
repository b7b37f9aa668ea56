// SPDX-License-Identifier: Apache-2.0
// The signals that end the process in order, from the first moment of a start on.
// How to use: make one before any other thread starts; wait(), or hand stop() to what may take
// long. A second signal ends the process at once, also the first one of a container.
// Thread safety: stop() and wait(). Ownership: owns its thread, which alone takes the signals.
#pragma once

#include <condition_variable>
#include <csignal>
#include <mutex>
#include <stop_token>
#include <thread>

namespace qdrantd {

class StopSignals {
  public:
    /// Blocks SIGTERM, SIGINT and SIGQUIT in the calling thread, and so in those that it starts.
    StopSignals();
    ~StopSignals();
    StopSignals(const StopSignals&) = delete;
    StopSignals& operator=(const StopSignals&) = delete;

    /// Requested when the first signal comes.
    [[nodiscard]] std::stop_token stop() const { return source_.get_token(); }
    /// Until the first signal comes.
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
