// SPDX-License-Identifier: Apache-2.0
// Keeps the last free disk space for deletes, checkpoints and a clean shutdown. A write that adds
// data is rejected if it would leave less free than the reserve, which is twice `wal_capacity_mb`.
// The process's quotas are checked first, and apply to all writes except point deletions. A file
// system quota is only noticed once it is exhausted; the peer then releases its WriteReserve, and
// writes that add data are rejected until it is reacquired.
// Usage: call poll() once per group of writes, then admit() for each. Writes resume automatically
// once there is space.
// Thread safety: not thread-safe.
// Errors: kIo with Qdrant's message, and those of ResourceQuota.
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

/// The error for a write on a full disk, whether the guard or the write itself detects it.
[[nodiscard]] Error disk_full();

class SpaceGuard {
  public:
    using FreeBytes = std::function<std::uint64_t()>;

    SpaceGuard(std::uint64_t reserve_bytes, FreeBytes free_bytes,
               std::shared_ptr<ResourceQuota> quota = nullptr,
               std::shared_ptr<storage::WriteReserve> write_reserve = nullptr)
        : reserve_(reserve_bytes),
          free_bytes_(std::move(free_bytes)),
          quota_(std::move(quota)),
          write_reserve_(std::move(write_reserve)) {}
    /// Guards the file system of `directory`. `quota` and `write_reserve` may be null.
    static SpaceGuard of(const std::string& directory, const model::WalConfig& wal,
                         std::shared_ptr<ResourceQuota> quota = nullptr,
                         std::shared_ptr<storage::WriteReserve> write_reserve = nullptr);

    void poll();
    /// Polls only if space was low at the last poll. REQUIRES: poll() is called periodically.
    void poll_if_low() {
        if (is_released() || free_ < reserve_ + kAmpleBytes) poll();
    }
    /// Returns whether writes that add data were being rejected at the last poll, with hysteresis.
    [[nodiscard]] bool is_low() const {
        return low_ || is_released() || (quota_ && quota_->reached());
    }
    /// `bytes` is the approximate size of the operation in memory.
    Status admit(const model::UpdateOperation& operation, std::size_t bytes);
    /// Admits data that another replica has accepted. It may use half of the reserve, because that
    /// replica has a similar one.
    Status admit(std::size_t bytes);
    /// The same for replicated entries, which are also subject to quotas.
    Status admit(const std::vector<replication::Entry>& entries);

  private:
    [[nodiscard]] bool is_released() const {
        return write_reserve_ && write_reserve_->is_released();
    }
    Status take(std::size_t bytes, std::uint64_t reserve);

    /// More than can be written between two polls.
    static constexpr std::uint64_t kAmpleBytes = 8ULL << 30;

    std::uint64_t reserve_;
    FreeBytes free_bytes_;
    std::shared_ptr<ResourceQuota> quota_;
    std::shared_ptr<storage::WriteReserve> write_reserve_;
    std::uint64_t free_ = 0;  // at the last poll, minus what was admitted since
    bool low_ = false;
};

}  // namespace qdrantd::shard
