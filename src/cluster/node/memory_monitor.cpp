// SPDX-License-Identifier: Apache-2.0
#include "cluster/node/memory_monitor.hpp"

#include <algorithm>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/memory_budget.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kMeasurePauseMax = std::chrono::seconds(1);
constexpr Duration kMeasurePauseMin = std::chrono::milliseconds(100);
constexpr Duration kReclaimInterval = std::chrono::seconds(1);
/// The limit of a cgroup can change, but reading it takes several files.
constexpr Duration kLimitMaxAge = std::chrono::seconds(5);
constexpr std::size_t kShrunkCacheDivisor = 4;

/// Returns how long the rest of the budget lasts if the process grows by 1 MiB per millisecond.
Duration pause_until_measurement(std::uint64_t budget, std::uint64_t used) {
    const auto mebibytes = static_cast<std::int64_t>((budget - std::min(budget, used)) >> 20U);
    return std::clamp<Duration>(std::chrono::milliseconds(mebibytes), kMeasurePauseMin,
                                kMeasurePauseMax);
}

}  // namespace

MemoryMonitor::MemoryMonitor(const NodeOptions& options, storage::SharedResources& shared)
    : options_(options), shared_(shared), task_(strand_, kMeasurePauseMax, [this] { measure(); }) {
    add_gauges();
    if (options_.enforces_memory_budget) task_.start();
}

void MemoryMonitor::add_gauges() {
    memory_rejections_counter();
    gauges_.emplace_back("qdrantd_memory_budget_bytes", "Memory that data and requests may use",
                         MetricLabels{}, [] { return MemoryBudget::budget_of(memory_limit()); });
    gauges_.emplace_back("qdrantd_memory_used_bytes", "Anonymous memory of the process",
                         MetricLabels{}, resident_memory);
    gauges_.emplace_back("qdrantd_memory_pressure",
                         "0: none, 1: reclaiming, 2: delaying writes, 3: rejecting writes",
                         MetricLabels{},
                         [] { return static_cast<std::uint64_t>(memory_budget().pressure()); });
    for (std::size_t job = 0; job < kMemoryJobNames.size(); ++job) {
        gauges_.emplace_back("qdrantd_memory_reserved_bytes", "Memory reserved by maintenance",
                             MetricLabels{{"job", kMemoryJobNames[job]}},
                             [job] { return memory_budget().usage().reserved[job]; });
    }
}

void MemoryMonitor::reclaim() {
    if (!std::exchange(cache_is_shrunk_, true))
        shared_.resize_block_cache(options_.block_cache_bytes / kShrunkCacheDivisor);
    if (options_.purge_allocator != nullptr) options_.purge_allocator();
}

void MemoryMonitor::measure() {
    const auto time = SystemClock::instance().now();
    if (limit_ == 0 || time - limit_read_at_ >= kLimitMaxAge) {
        limit_ = memory_limit();
        limit_read_at_ = time;
    }
    auto& budget = memory_budget();
    const auto before = budget.pressure();
    auto used = resident_memory();
    if (const auto level = budget.pressure_at(limit_, used); level == MemoryPressure::kNone) {
        if (std::exchange(cache_is_shrunk_, false))
            shared_.resize_block_cache(options_.block_cache_bytes);
    } else if (level > before || time - reclaimed_at_ >= kReclaimInterval) {
        reclaim();
        reclaimed_at_ = time;
        used = resident_memory();
    }
    budget.reconcile(limit_, used);
    if (const auto after = budget.pressure(); after != before) {
        const bool worsened = after > before && after >= MemoryPressure::kDelaying;
        log_at(worsened ? LogLevel::kWarn : LogLevel::kInfo, "cluster", "memory_pressure",
               "pressure={} used_bytes={} limit_bytes={}",
               kMemoryPressureNames[static_cast<std::size_t>(after)], used, limit_);
    }
    task_.run_within(pause_until_measurement(MemoryBudget::budget_of(limit_), used));
}

}  // namespace qdrantd::cluster
