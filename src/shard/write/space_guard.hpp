// SPDX-License-Identifier: Apache-2.0
// Charges the writes of one shard to the peer's DiskBudget. A write that adds data is rejected if
// it would leave less than free_space_floor(), which deletes, checkpoints and a clean shutdown
// need, or while the write reserve is released. The process's quotas are checked first, and apply
// to all writes except point deletions. The memory budget applies only to client writes that add
// data.
// Usage: call poll() once per group of writes, then admit() for each.
// Thread safety: not thread-safe.
// Errors: kIo with Qdrant's message, and those of ResourceQuota and MemoryBudget.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/replication/entry.hpp>
#include <qdrantd/shard/resource_quota.hpp>
#include <qdrantd/storage/disk_budget.hpp>

namespace qdrantd::shard {

/// The error for a write on a full disk, whether the guard or the write itself detects it.
[[nodiscard]] Error disk_full();
/// Twice `wal_capacity_mb`, in bytes.
[[nodiscard]] std::uint64_t free_space_floor(const model::WalConfig& wal);

class SpaceGuard {
  public:
    /// `quota` may be null.
    SpaceGuard(storage::DiskBudget& budget, std::string directory, std::uint64_t floor,
               std::shared_ptr<ResourceQuota> quota = nullptr)
        : budget_(&budget),
          directory_(std::move(directory)),
          floor_(floor),
          quota_(std::move(quota)) {}

    void poll();
    /// Polls only if space was low at the last poll. REQUIRES: poll() is called periodically.
    void poll_if_low();
    /// Returns whether writes that add data were being rejected at the last poll, with hysteresis.
    [[nodiscard]] bool is_low() const {
        return low_ || budget_->is_released() || (quota_ && quota_->reached());
    }
    /// `bytes` is the approximate size of the operation in memory.
    Status admit(const model::UpdateOperation& operation, std::size_t bytes);
    /// Admits data that another replica has accepted. It may go down to half of the floor, because
    /// that replica has a similar one.
    Status admit(std::size_t bytes);
    /// The same for replicated entries, which are also subject to quotas.
    Status admit(const std::vector<replication::Entry>& entries);

  private:
    Status charge(std::size_t bytes, std::uint64_t floor);

    storage::DiskBudget* budget_;
    std::string directory_;
    std::uint64_t floor_;
    std::shared_ptr<ResourceQuota> quota_;
    std::uint64_t free_ = 0;  // at the last poll, minus what was admitted since
    bool low_ = false;
};

}  // namespace qdrantd::shard
