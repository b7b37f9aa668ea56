// SPDX-License-Identifier: Apache-2.0
// Keeps the last free space of the disk for what ends well: deletes, checkpoints, the log's last
// records and a clean stop. Writes that add data are refused while less is free than the reserve
// (spec operations.md §5.4: twice wal_capacity_mb) and what they take. Quotas of the process are
// asked first (§5.3), of which more kinds of writes take. A quota of the file system shows only
// when it is used up: then the peer's reserve is given, and what adds data waits until that is
// taken back. How to use: poll() once per group of writes, then admit() each. Opens again by itself
// when there is space. Thread safety: one thread. Errors: kIo with the text of the spec; those of
// ResourceQuota.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/replication/entry.hpp>
#include <qdrantd/shard/resource_quota.hpp>
#include <qdrantd/storage/write_reserve.hpp>

namespace qdrantd::shard {

/// What a write is refused with when the disk is full, found beforehand or not.
[[nodiscard]] Error disk_full();

class SpaceGuard {
  public:
    using FreeBytes = std::function<std::uint64_t()>;

    SpaceGuard(std::uint64_t reserve_bytes, FreeBytes free_bytes,
               std::shared_ptr<ResourceQuota> quota = nullptr,
               std::shared_ptr<storage::WriteReserve> kept = nullptr)
        : reserve_(reserve_bytes),
          free_bytes_(std::move(free_bytes)),
          quota_(std::move(quota)),
          write_reserve_(std::move(kept)) {}
    /// For the disk below `directory`. `quota`, `kept`: null where there is none.
    static SpaceGuard of(const std::string& directory, const model::WalConfig& wal,
                         std::shared_ptr<ResourceQuota> quota = nullptr,
                         std::shared_ptr<storage::WriteReserve> kept = nullptr);

    void poll();
    /// Looks only where the last look saw little. REQUIRES: poll() is called now and then.
    void poll_if_low() {
        if (is_released() || free_ < reserve_ + kAmpleBytes) poll();
    }
    /// Whether writes that add data were refused at the last look; with some distance to the time
    /// when they are not any more.
    [[nodiscard]] bool is_low() const {
        return low_ || is_released() || (quota_ && quota_->reached());
    }
    /// `bytes` is about what the operation takes in memory.
    Status admit(const model::UpdateOperation& operation, std::size_t bytes);
    /// For what another copy, whose reserve is about as large, let in: from half of the reserve.
    Status admit(std::size_t bytes);
    /// The same, and as far as quotas take it.
    Status admit(const std::vector<replication::Entry>& entries);

  private:
    [[nodiscard]] bool is_released() const { return write_reserve_ && write_reserve_->is_released(); }
    Status take(std::size_t bytes, std::uint64_t reserve);

    /// More than a disk takes between two looks.
    static constexpr std::uint64_t kAmpleBytes = 8ULL << 30;

    std::uint64_t reserve_;
    FreeBytes free_bytes_;
    std::shared_ptr<ResourceQuota> quota_;
    std::shared_ptr<storage::WriteReserve> write_reserve_;
    std::uint64_t free_ = 0;  // as of the last look, less what was let in since
    bool low_ = false;
};

}  // namespace qdrantd::shard
