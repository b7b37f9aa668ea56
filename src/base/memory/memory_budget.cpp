// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/memory/memory_budget.hpp>

#include <algorithm>
#include <numeric>

#include <fmt/core.h>

#include <qdrantd/base/metrics.hpp>

namespace qdrantd {

namespace {

/// The percentage of the limit at which each level of MemoryPressure begins.
constexpr std::array<std::uint64_t, kMemoryPressureNames.size()> kPressurePercent{0, 70, 75, 80};
/// A level ends this far below its threshold, so that it does not flap.
constexpr std::uint64_t kPressureReleasePercent = 2;
constexpr std::uint64_t kVacuumSharePercent = 10;

std::uint64_t percent_of_limit(std::uint64_t limit, std::uint64_t percent) {
    return limit / 100 * percent;
}

std::uint64_t bytes_left(std::uint64_t total, std::uint64_t taken) {
    return total - std::min(total, taken);
}

std::uint64_t total_reserved(const MemoryBudget::Usage& usage) {
    return std::accumulate(usage.reserved.begin(), usage.reserved.end(), std::uint64_t{0});
}

/// What a running job has already allocated counts twice, which errs on the safe side.
std::uint64_t headroom_within(const MemoryBudget::Usage& usage, std::uint64_t available) {
    if (usage.limit != 0) {
        const auto budget = MemoryBudget::budget_of(usage.limit);
        available = std::min(available, bytes_left(budget, usage.used));
    }
    return bytes_left(available, total_reserved(usage));
}

std::string describe_exhaustion(const MemoryBudget::Usage& usage) {
    return fmt::format(
        "the memory budget of this peer is exhausted: {} MiB are in use, and the budget is {} MiB "
        "({}% of the memory limit of {} MiB)",
        usage.used >> 20U, MemoryBudget::budget_of(usage.limit) >> 20U, kPressurePercent.back(),
        usage.limit >> 20U);
}

}  // namespace

Counter& memory_rejections_counter() {
    static auto& rejections = counter("qdrantd_memory_rejections_total",
                                      "Operations rejected because of the memory budget.");
    return rejections;
}

void MemoryBudget::Release::operator()(MemoryBudget* budget) const {
    const std::lock_guard lock(budget->mutex_);
    budget->usage_.reserved[static_cast<std::size_t>(job)] -= bytes;
}

std::uint64_t MemoryBudget::budget_of(std::uint64_t limit) {
    return percent_of_limit(limit, kPressurePercent.back());
}

MemoryPressure MemoryBudget::pressure_at(std::uint64_t limit, std::uint64_t used) const {
    if (limit == 0) return MemoryPressure::kNone;
    const auto current = static_cast<std::size_t>(pressure());
    for (auto level = kPressurePercent.size() - 1; level > 0; --level) {
        const auto margin = level <= current ? kPressureReleasePercent : 0;
        if (used >= percent_of_limit(limit, kPressurePercent[level] - margin))
            return static_cast<MemoryPressure>(level);
    }
    return MemoryPressure::kNone;
}

void MemoryBudget::reconcile(std::uint64_t limit, std::uint64_t used) {
    const std::lock_guard lock(mutex_);
    usage_.limit = limit;
    usage_.used = used;
    pressure_.store(pressure_at(limit, used), std::memory_order_relaxed);
}

MemoryBudget::Usage MemoryBudget::usage() const {
    const std::lock_guard lock(mutex_);
    return usage_;
}

std::uint64_t MemoryBudget::headroom() const { return headroom_within(usage(), available_()); }

MemoryBudget::Reservation MemoryBudget::grant(MemoryJob job, std::uint64_t bytes) {
    usage_.reserved[static_cast<std::size_t>(job)] += bytes;
    return {this, Release{job, bytes}};
}

MemoryBudget::Reservation MemoryBudget::try_reserve(MemoryJob job, std::uint64_t bytes,
                                                    std::uint64_t margin) {
    const auto available = available_();
    const std::lock_guard lock(mutex_);
    if (bytes > headroom_within(usage_, available) / margin) return {};
    return grant(job, bytes);
}

MemoryBudget::Reservation MemoryBudget::try_reserve_for_vacuum(std::uint64_t bytes) {
    const auto available = available_();
    const std::lock_guard lock(mutex_);
    const auto reserved = total_reserved(usage_);
    if (bytes > bytes_left(available, reserved)) return {};
    if (usage_.limit == 0) return grant(MemoryJob::kVacuum, bytes);
    const auto vacuums = usage_.reserved[static_cast<std::size_t>(MemoryJob::kVacuum)];
    const auto share = percent_of_limit(usage_.limit, kVacuumSharePercent);
    // A vacuum that runs alone may also displace the page cache, because waiting frees nothing.
    const auto ceiling = vacuums == 0 ? usage_.limit : budget_of(usage_.limit) + share;
    if (bytes > std::max(bytes_left(ceiling, usage_.used + reserved), bytes_left(share, vacuums)))
        return {};
    return grant(MemoryJob::kVacuum, bytes);
}

Error MemoryBudget::write_error() const {
    memory_rejections_counter().add();
    return {ErrorCode::kInsufficientStorage,
            describe_exhaustion(usage()) +
                "; retry in a few seconds. If the error persists, delete points or collections, "
                "move shards to other peers, or raise the memory limit (the container's, or "
                "`storage.memory_limit_mb`)"};
}

Error MemoryBudget::response_error() const {
    memory_rejections_counter().add();
    return {ErrorCode::kUnavailable,
            describe_exhaustion(usage()) +
                "; request fewer points (`limit`) or less data per point (`with_payload`, "
                "`with_vector`), or retry later",
            1};
}

}  // namespace qdrantd
