// SPDX-License-Identifier: Apache-2.0
// What a command prints beside its result. Results go to standard output, everything else to
// standard error, so that pipes get the result alone. Thread safety: note() and Progress may be
// used by several threads.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

namespace qdrantd::cli {

void print(std::string_view text);
/// A line on standard error; in front of it goes a progress bar that stands there.
void note(std::string_view line);
/// Columns of the terminal on standard output; 0 where there is none.
std::size_t terminal_columns();

struct ProgressState {
    std::string_view what;  // `points`
    std::uint64_t done = 0;
    std::uint64_t total = 0;  // 0: not known
    double fraction = -1;        // 0 to 1 where it is known otherwise; below 0: done / total
    std::chrono::duration<double> time{0};
};
/// `[#####-----]  50%  31,000 points  8,900/s  3.5 s left`
std::string format_progress(const ProgressState& state);

/// A bar that moves, where standard error is a terminal; nothing elsewhere.
class Progress {
  public:
    explicit Progress(std::string_view what);
    ~Progress();
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;

    void show(std::uint64_t done, std::uint64_t total, double fraction = -1);
    [[nodiscard]] std::chrono::duration<double> time() const { return Clock::now() - begun_; }

  private:
    using Clock = std::chrono::steady_clock;

    std::string what_;
    Clock::time_point begun_ = Clock::now();
    std::mutex mutex_;
    Clock::time_point drawn_;
};

}  // namespace qdrantd::cli
