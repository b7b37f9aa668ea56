// SPDX-License-Identifier: Apache-2.0
#include "cli/io/terminal.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kBarCells = 24;
constexpr std::chrono::milliseconds kRedrawInterval{100};
constexpr const char* kClearLine = "\r\x1b[K";

std::mutex& screen_mutex() {
    static std::mutex mutex;
    return mutex;
}
bool bar_visible = false;  // guarded by screen_mutex()

void erase_bar() {
    if (std::exchange(bar_visible, false)) std::fputs(kClearLine, stderr);
}

}  // namespace

void print(std::string_view text) {
    std::fwrite(text.data(), 1, text.size(), stdout);
    std::fflush(stdout);
}

void note(std::string_view line) {
    const std::lock_guard lock(screen_mutex());
    erase_bar();
    const auto text = sanitize(line, true);
    std::fprintf(stderr, "%s\n", text.c_str());
}

std::size_t terminal_columns() {
    winsize size{};
    if (isatty(STDOUT_FILENO) == 0 || ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) return 0;
    return size.ws_col;
}

std::string format_progress(const ProgressState& state) {
    auto fraction = state.fraction;
    if (fraction < 0 && state.total > 0)
        fraction = static_cast<double>(state.done) / static_cast<double>(state.total);
    const auto seconds = state.time.count();
    std::string text;
    if (fraction >= 0) {
        fraction = std::min(fraction, 1.0);
        const auto full = static_cast<std::size_t>(fraction * kBarCells);
        text = fmt::format("[{}{}] {:3.0f}%  ", std::string(full, '#'),
                           std::string(kBarCells - full, '-'), std::floor(fraction * 100));
    }
    text += fmt::format("{} {}", format_count(state.done), state.unit);
    if (seconds >= 1 && state.done > 0) {
        const auto rate = static_cast<double>(state.done) / seconds;
        text += fmt::format("  {}/s", format_count(static_cast<std::uint64_t>(rate)));
        if (fraction > 0.01 && fraction < 1) {
            text += fmt::format("  {} left", format_duration(std::chrono::duration<double>(
                                                 seconds / fraction * (1 - fraction))));
        }
    }
    return text;
}

Progress::Progress(std::string_view unit) : unit_(unit) {}

Progress::~Progress() {
    const std::lock_guard lock(screen_mutex());
    erase_bar();
    std::fflush(stderr);
}

void Progress::show(std::uint64_t done, std::uint64_t total, double fraction) {
    static const bool terminal = isatty(STDERR_FILENO) != 0;
    const std::lock_guard lock(mutex_);
    const auto now = Clock::now();
    if (!terminal || now - drawn_ < kRedrawInterval) return;
    drawn_ = now;
    const auto text = format_progress({unit_, done, total, fraction, now - begun_});
    const std::lock_guard screen(screen_mutex());
    std::fprintf(stderr, "%s%s", kClearLine, text.c_str());
    std::fflush(stderr);
    bar_visible = true;
}

}  // namespace qdrantd::cli
