// SPDX-License-Identifier: Apache-2.0
// The limits that keep a migration of points between shards moving: reads and writes are bounded in
// bytes, and the catch-up with concurrent writes ends even if those writes are faster.
// Thread safety: none; pure logic.
// Units: bytes in memory.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>

namespace qdrantd::cluster {

/// Far below the limit of a peer message, and small enough to be a single log entry, which is what
/// lets the whole upsert carry replication::kMigrationOrigin.
inline constexpr std::size_t kMigrationBatchBytes = std::size_t{2} << 20;

/// Splits the records into upserts of at most kMigrationBatchBytes, or of one larger point.
std::vector<model::UpsertPoints> split_into_upserts(std::vector<model::Record> records);

/// Chooses how many points to read at once from the sizes of the points that were read before.
class MigrationPageSize {
  public:
    static constexpr std::size_t kPointsMax = 256;
    static constexpr std::size_t kTargetBytes = std::size_t{8} << 20;

    [[nodiscard]] std::size_t points() const { return points_; }
    void observe(const std::vector<model::Record>& page);
    /// Call after a failed read, whose response may have been too large. Returns false if the size
    /// was one point already.
    bool shrink();

  private:
    std::size_t points_ = 16;
};

/// Decides when to stop following the source's log and to hold writes for the remaining changes.
class MigrationCatchUp {
  public:
    static constexpr std::size_t kFewPoints = 512;
    static constexpr std::size_t kRoundsMax = 16;
    static constexpr Duration kHoldMin = std::chrono::seconds(5);
    static constexpr Duration kHoldMax = std::chrono::seconds(40);

    /// `round` copies the changes that exist when it starts, and returns the number of points. It
    /// is repeated while that number is large and falling, at most kRoundsMax times.
    Status run(const std::function<Result<std::size_t>()>& round) const;
    /// How long writes may be held for the remaining changes.
    [[nodiscard]] Duration hold() const { return hold_; }
    /// The remaining changes took longer than hold(). The next attempt holds writes for twice as
    /// long and skips the rounds, during which the backlog would only grow again.
    void fell_behind();

  private:
    Duration hold_ = kHoldMin;
};

}  // namespace qdrantd::cluster
