// SPDX-License-Identifier: Apache-2.0
// The memory budget of the process (decision 0045). It derives a pressure level from the measured
// anonymous memory, and grants reservations to maintenance jobs.
// Usage: a monitor calls reconcile() periodically. Until the first call there is no pressure, and
// only the memory that the operating system has available limits reservations.
// Thread safety: MemoryBudget is thread-safe. A reservation belongs to one thread at a time.
// Ownership: a reservation borrows its budget.
// Errors: kInsufficientStorage for writes and kUnavailable for responses, with a remedy.
// Units: bytes.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>

#include <qdrantd/base/memory/process_memory.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd {

class Counter;

/// Each level includes the measures of the lower ones.
enum class MemoryPressure : std::uint8_t {
    kNone,
    kReclaiming,  // caches shrink, and idle shards are closed
    kDelaying,    // responses to writes that add data are delayed
    kRejecting,   // writes that add data and large responses are rejected
};
inline constexpr std::array<std::string_view, 4> kMemoryPressureNames{"none", "reclaiming",
                                                                      "delaying", "rejecting"};

enum class MemoryJob : std::uint8_t { kBulkBuild, kGraphRebuild, kVacuum };
inline constexpr std::array<std::string_view, 3> kMemoryJobNames{"bulk_build", "graph_rebuild",
                                                                 "vacuum"};

class MemoryBudget {
  public:
    struct Release {
        MemoryJob job;
        std::uint64_t bytes;
        void operator()(MemoryBudget* budget) const;
    };
    /// Null if the reservation was denied.
    using Reservation = std::unique_ptr<MemoryBudget, Release>;

    struct Usage {
        std::uint64_t limit = 0;  // 0 before the first reconcile()
        std::uint64_t used = 0;
        std::array<std::uint64_t, kMemoryJobNames.size()> reserved{};  // indexed by MemoryJob
    };

    /// `available` returns the memory that the operating system can still provide.
    constexpr explicit MemoryBudget(std::uint64_t (*available)() = available_memory)
        : available_(available) {}

    /// Returns the part of `limit` that data and requests may use.
    [[nodiscard]] static std::uint64_t budget_of(std::uint64_t limit);

    [[nodiscard]] MemoryPressure pressure() const {
        return pressure_.load(std::memory_order_relaxed);
    }
    [[nodiscard]] Status admit_write() const {
        return pressure() == MemoryPressure::kRejecting ? Status(write_error()) : Status();
    }
    [[nodiscard]] Status admit_large_response() const {
        return pressure() == MemoryPressure::kRejecting ? Status(response_error()) : Status();
    }

    /// Returns the level that reconcile() would set.
    [[nodiscard]] MemoryPressure pressure_at(std::uint64_t limit, std::uint64_t used) const;
    void reconcile(std::uint64_t limit, std::uint64_t used);
    [[nodiscard]] Usage usage() const;

    /// Returns the part of the budget that is neither used nor reserved.
    [[nodiscard]] std::uint64_t headroom() const;
    /// Reserves for a job that has a cheaper alternative, if `margin` times `bytes` fit into the
    /// headroom. Such a job therefore never causes a rejection by itself.
    [[nodiscard]] Reservation try_reserve(MemoryJob job, std::uint64_t bytes, std::uint64_t margin);
    /// A vacuum frees memory, so it may exceed the budget and has a share that data cannot take.
    [[nodiscard]] Reservation try_reserve_for_vacuum(std::uint64_t bytes);

  private:
    [[nodiscard]] Error write_error() const;
    [[nodiscard]] Error response_error() const;
    /// REQUIRES: `mutex_` is held.
    Reservation grant(MemoryJob job, std::uint64_t bytes);

    std::uint64_t (*const available_)();
    std::atomic<MemoryPressure> pressure_{MemoryPressure::kNone};
    mutable std::mutex mutex_;  // guards `usage_`
    Usage usage_;
};

/// The budget that all shards and requests of this process share.
inline MemoryBudget& memory_budget() {
    static constinit MemoryBudget budget;
    return budget;
}
inline std::uint64_t memory_headroom() { return memory_budget().headroom(); }
Counter& memory_rejections_counter();

}  // namespace qdrantd
