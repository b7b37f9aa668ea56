// SPDX-License-Identifier: Apache-2.0
#include "shard/write/space_guard.hpp"

#include <algorithm>

#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/shard/update_size.hpp>

namespace qdrantd::shard {

namespace {

/// Data is written twice: to the log, and to the tables.
constexpr std::uint64_t kWriteAmplification = 2;
constexpr std::uint64_t kFloorBytesMax = 1ULL << 40;
/// More than can be written between two periodic polls.
constexpr std::uint64_t kAmpleFreeBytes = 8ULL << 30;

/// Deleting points frees space, whereas every other operation rewrites points.
bool counts_against_quota(const model::UpdateOperation& operation) {
    return !std::holds_alternative<model::DeletePoints>(operation);
}

bool counts_against_quota(const replication::Entry& entry) {
    if (!entry.mutation) return false;
    const auto mutation = segment::decode_mutation(*entry.mutation);
    // A malformed mutation is reported when it is applied.
    return mutation.ok() && !std::holds_alternative<segment::NoOp>(*mutation) &&
           !std::holds_alternative<segment::RemovePoints>(*mutation);
}

}  // namespace

Error disk_full() {
    return {ErrorCode::kIo,
            "No space left on device: WAL buffer size exceeds available disk space"};
}

std::uint64_t free_space_floor(const model::WalConfig& wal) {
    return (2 * std::min(wal.wal_capacity_mb, kFloorBytesMax >> 21U)) << 20U;
}

void SpaceGuard::poll() {
    free_ = budget_->poll(directory_);
    low_ = free_ < floor_ + (low_ ? floor_ / 4 : 0);
}

void SpaceGuard::poll_if_low() {
    if (budget_->is_released() || free_ < floor_ + kAmpleFreeBytes) poll();
}

Status SpaceGuard::admit(const model::UpdateOperation& operation, std::size_t bytes) {
    if (quota_ && counts_against_quota(operation)) QD_TRY(quota_->admit());
    if (!adds_data(operation)) return {};
    QD_TRY(memory_budget().admit_write());
    return budget_->is_released() ? disk_full() : charge(bytes, floor_);
}

Status SpaceGuard::admit(std::size_t bytes) {
    if (!budget_->admit_replicated(kWriteAmplification * bytes)) return disk_full();
    return charge(bytes, floor_ / 2);
}

Status SpaceGuard::admit(const std::vector<replication::Entry>& entries) {
    const auto counts = [](const replication::Entry& entry) { return counts_against_quota(entry); };
    if (quota_ && !quota_->admits_replicated() &&
        std::any_of(entries.begin(), entries.end(), counts))
        return Error{ErrorCode::kInsufficientStorage, "this peer is far above its quota"};
    std::size_t bytes = 0;
    for (const auto& entry : entries)
        bytes += replication::entry_bytes(entry);
    return admit(bytes);
}

Status SpaceGuard::charge(std::size_t bytes, std::uint64_t floor) {
    const auto needed = kWriteAmplification * bytes;
    if (free_ < floor || free_ - floor < needed) return disk_full();
    free_ -= needed;
    return {};
}

}  // namespace qdrantd::shard
