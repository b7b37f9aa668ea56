// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/metrics/process_metrics.hpp>

#include <sys/resource.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/metrics/allocator_statistics.hpp>

namespace qdrantd::metrics {

namespace {

using Count = std::optional<std::uint64_t>;

/// The number behind `name` in a file of names and numbers.
Count number_in(const char* path, std::string_view name) {
    std::ifstream file(path);
    std::string line;
    while (std::getline(file, line)) {
        if (!line.starts_with(name)) continue;
        std::uint64_t number = 0;
        if (std::istringstream(line.substr(name.size())) >> number) return number;
    }
    return std::nullopt;
}

Count count_mappings() {
    std::ifstream file("/proc/self/maps");
    if (!file) return std::nullopt;
    return static_cast<std::uint64_t>(std::count(std::istreambuf_iterator<char>(file), {}, '\n'));
}

Count count_open_files() {
    std::error_code error;
    std::filesystem::directory_iterator at("/proc/self/fd", error);
    std::uint64_t count = 0;
    while (!error && at != std::filesystem::directory_iterator()) {
        ++count;
        at.increment(error);
    }
    if (error || count == 0) return std::nullopt;
    return count - 1;  // without that of this look
}

/// A count that may take long, and then is not made anew for twenty times as long.
class KeptCount {
  public:
    explicit KeptCount(Count (*count)()) : count_(count) {}

    Count get() {
        const std::lock_guard lock(mutex_);
        const auto began = SystemClock::instance().now();
        if (began < until_) return last_;
        last_ = count_();
        const auto took = SystemClock::instance().now() - began;
        if (took >= kQuick) until_ = began + 20 * took;
        return last_;
    }

  private:
    static constexpr Duration kQuick = std::chrono::milliseconds(5);
    Count (*const count_)();
    std::mutex mutex_;  // guards what follows
    Count last_;
    TimePoint until_{};
};

double seconds_of(const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

/// Processors that were busy for this process, on average since an earlier look.
class UsedCores {
  public:
    double get(double cpu_seconds) {
        const std::lock_guard lock(mutex_);
        const auto now = SystemClock::instance().now();
        if (since_ == TimePoint()) {
            before_ = cpu_seconds;
            since_ = now;
        }
        const auto passed = std::chrono::duration<double>(now - since_).count();
        // Several readers may ask at the same time: a moment tells little.
        if (passed < kLeast) return last_;
        last_ = (cpu_seconds - before_) / passed;
        before_ = cpu_seconds;
        since_ = now;
        return last_;
    }

  private:
    static constexpr double kLeast = 1;
    std::mutex mutex_;  // guards what follows
    TimePoint since_{};
    double before_ = 0;
    double last_ = 0;
};

void append_usage(MetricText& out) {
    static UsedCores cores;
    rusage self{};
    rusage children{};
    if (::getrusage(RUSAGE_SELF, &self) != 0 || ::getrusage(RUSAGE_CHILDREN, &children) != 0)
        return;
    out.counter("process_minor_page_faults_total", "page faults that needed no disk",
                self.ru_minflt + children.ru_minflt);
    out.counter("process_major_page_faults_total", "page faults that waited for a disk",
                self.ru_majflt + children.ru_majflt);
    const auto cpu = seconds_of(self.ru_utime) + seconds_of(self.ru_stime);
    out.counter("process_cpu_seconds_total", "processor time, in user and system mode", cpu);
    out.gauge("cpu_cores_used", "processors that were busy for this process, since the last look",
              cores.get(cpu));
}

void append_allocator(MetricText& out) {
    const auto memory = read_allocator_statistics();
    if (!memory) return;
    out.gauge("memory_active_bytes", "pages of the allocator that have something in use",
              memory->active);
    out.gauge("memory_allocated_bytes", "memory that the program asked for", memory->allocated);
    out.gauge("memory_metadata_bytes", "what the allocator takes itself", memory->metadata);
    out.gauge("memory_resident_bytes", "memory that the allocator has from the system",
              memory->resident);
    out.gauge("memory_retained_bytes", "addresses without memory that the allocator keeps",
              memory->retained);
}

}  // namespace

void append_process_metrics(MetricText& out) {
    static KeptCount mappings(count_mappings);
    static KeptCount open_files(count_open_files);
    const auto append = [&](std::string_view name, std::string_view help, Count value) {
        if (value) out.gauge(name, help, *value);
    };
    append("process_threads", "threads", number_in("/proc/self/status", "Threads:"));
    append("process_open_mmaps", "mappings of memory", mappings.get());
    append("system_max_mmaps", "mappings that a process may have",
           number_in("/proc/sys/vm/max_map_count", ""));
    append("process_open_fds", "open files and connections", open_files.get());
    rlimit files{};
    if (::getrlimit(RLIMIT_NOFILE, &files) == 0)
        append("process_max_fds", "files and connections that may be open", files.rlim_cur);
    append_usage(out);
    append_allocator(out);
}

std::uint64_t mapped_memory() {
    constexpr std::uint64_t kKib = 1024;
    return kKib * (number_in("/proc/self/status", "RssFile:").value_or(0) +
                   number_in("/proc/self/status", "RssShmem:").value_or(0));
}

}  // namespace qdrantd::metrics
