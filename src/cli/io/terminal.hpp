// SPDX-License-Identifier: Apache-2.0
// Terminal output. Results go to standard output, and messages and progress bars to standard error,
// so that a pipe receives only the result.
// Thread safety: note() and Progress are thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

namespace qdrantd::cli {

void print(std::string_view text);
/// Prints a line to standard error, after erasing any progress bar.
void note(std::string_view line);
/// Returns the terminal width, or 0 if standard output is not a terminal.
std::size_t terminal_columns();

struct ProgressState {
    std::string_view unit;  // for example `points`
    std::uint64_t done = 0;
    std::uint64_t total = 0;  // 0 if unknown
    double fraction = -1;     // 0 to 1; if negative, done / total is used
    std::chrono::duration<double> time{0};
};
/// `[#####-----]  50%  31,000 points  8,900/s  3.5 s left`
std::string format_progress(const ProgressState& state);

/// A progress bar. It is drawn only if standard error is a terminal.
class Progress {
  public:
    explicit Progress(std::string_view unit);
    ~Progress();
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;

    void show(std::uint64_t done, std::uint64_t total, double fraction = -1);
    [[nodiscard]] std::chrono::duration<double> time() const { return Clock::now() - begun_; }

  private:
    using Clock = std::chrono::steady_clock;

    std::string unit_;
    Clock::time_point begun_ = Clock::now();
    std::mutex mutex_;
    Clock::time_point drawn_;
};

}  // namespace qdrantd::cli
