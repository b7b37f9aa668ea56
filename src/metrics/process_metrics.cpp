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

/// Returns the number after `name` in a file of name-value lines.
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
    std::filesystem::directory_iterator entry("/proc/self/fd", error);
    std::uint64_t count = 0;
    while (!error && entry != std::filesystem::directory_iterator()) {
        ++count;
        entry.increment(error);
    }
    if (error || count == 0) return std::nullopt;
    return count - 1;  // excludes the descriptor of this listing
}

/// A count that is cached for 20 times as long as it took, if it was slow.
class CachedCount {
  public:
    explicit CachedCount(Count (*count)()) : count_(count) {}

    Count get() {
        const std::lock_guard lock(mutex_);
        const auto start = SystemClock::instance().now();
        if (start < valid_until_) return last_;
        last_ = count_();
        const auto duration = SystemClock::instance().now() - start;
        if (duration >= kSlowThreshold) valid_until_ = start + 20 * duration;
        return last_;
    }

  private:
    static constexpr Duration kSlowThreshold = std::chrono::milliseconds(5);
    Count (*const count_)();
    std::mutex mutex_;  // guards the members below
    Count last_;
    TimePoint valid_until_{};
};

double seconds_of(const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

/// The average number of CPU cores that this process has used since the previous sample.
class UsedCores {
  public:
    double get(double cpu_seconds) {
        const std::lock_guard lock(mutex_);
        const auto now = SystemClock::instance().now();
        if (since_ == TimePoint()) {
            before_ = cpu_seconds;
            since_ = now;
        }
        const auto elapsed = std::chrono::duration<double>(now - since_).count();
        // Scrapes may arrive at nearly the same time, and a very short window would be noisy.
        if (elapsed < kWindowSecondsMin) return last_;
        last_ = (cpu_seconds - before_) / elapsed;
        before_ = cpu_seconds;
        since_ = now;
        return last_;
    }

  private:
    static constexpr double kWindowSecondsMin = 1;
    std::mutex mutex_;  // guards the members below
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
    out.counter("process_minor_page_faults_total", "Page faults that needed no disk I/O",
                self.ru_minflt + children.ru_minflt);
    out.counter("process_major_page_faults_total", "Page faults that needed disk I/O",
                self.ru_majflt + children.ru_majflt);
    const auto cpu = seconds_of(self.ru_utime) + seconds_of(self.ru_stime);
    out.counter("process_cpu_seconds_total", "User and system CPU time", cpu);
    out.gauge("cpu_cores_used", "Average CPU cores used since the previous scrape", cores.get(cpu));
}

void append_allocator(MetricText& out) {
    const auto memory = read_allocator_statistics();
    if (!memory) return;
    out.gauge("memory_active_bytes", "Bytes in allocator pages that contain live allocations",
              memory->active);
    out.gauge("memory_allocated_bytes", "Bytes in live allocations", memory->allocated);
    out.gauge("memory_metadata_bytes", "Bytes of allocator metadata", memory->metadata);
    out.gauge("memory_resident_bytes", "Resident bytes held by the allocator", memory->resident);
    out.gauge("memory_retained_bytes", "Bytes of address space retained by the allocator",
              memory->retained);
}

}  // namespace

void append_process_metrics(MetricText& out) {
    static CachedCount mappings(count_mappings);
    static CachedCount open_files(count_open_files);
    const auto append = [&](std::string_view name, std::string_view help, Count value) {
        if (value) out.gauge(name, help, *value);
    };
    append("process_threads", "Number of threads", number_in("/proc/self/status", "Threads:"));
    append("process_open_mmaps", "Number of memory mappings", mappings.get());
    append("system_max_mmaps", "Maximum number of memory mappings per process",
           number_in("/proc/sys/vm/max_map_count", ""));
    append("process_open_fds", "Number of open file descriptors", open_files.get());
    rlimit files{};
    if (::getrlimit(RLIMIT_NOFILE, &files) == 0)
        append("process_max_fds", "Maximum number of open file descriptors", files.rlim_cur);
    append_usage(out);
    append_allocator(out);
}

std::uint64_t mapped_memory() {
    constexpr std::uint64_t kKib = 1024;
    return kKib * (number_in("/proc/self/status", "RssFile:").value_or(0) +
                   number_in("/proc/self/status", "RssShmem:").value_or(0));
}

}  // namespace qdrantd::metrics
