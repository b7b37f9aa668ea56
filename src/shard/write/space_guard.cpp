// SPDX-License-Identifier: Apache-2.0
#include "shard/write/space_guard.hpp"

#include <algorithm>

#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::shard {

namespace {

/// Data is written twice: to the log, and to the tables.
constexpr std::uint64_t kWriteAmplification = 2;
constexpr std::uint64_t kReserveBytesMax = 1ULL << 40;

bool adds_data(const model::UpdateOperation& operation) {
    return std::holds_alternative<model::UpsertPoints>(operation) ||
           std::holds_alternative<model::UpdateVectors>(operation) ||
           std::holds_alternative<model::SetPayload>(operation) ||
           std::holds_alternative<model::OverwritePayload>(operation);
}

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

SpaceGuard SpaceGuard::of(const std::string& directory, const model::WalConfig& wal,
                          std::shared_ptr<ResourceQuota> quota,
                          std::shared_ptr<storage::WriteReserve> write_reserve) {
    const auto mebibytes = std::min(wal.wal_capacity_mb, kReserveBytesMax >> 21U);
    return {(2 * mebibytes) << 20U, [directory] { return storage::free_bytes(directory); },
            std::move(quota), std::move(write_reserve)};
}

void SpaceGuard::poll() {
    if (write_reserve_) write_reserve_->maintain();
    free_ = free_bytes_();
    low_ = free_ < reserve_ + (low_ ? reserve_ / 4 : 0);
}

Status SpaceGuard::admit(const model::UpdateOperation& operation, std::size_t bytes) {
    if (quota_ && counts_against_quota(operation)) QD_TRY(quota_->admit());
    if (!adds_data(operation)) return {};
    if (is_released()) return disk_full();
    return take(bytes, reserve_);
}

Status SpaceGuard::admit(std::size_t bytes) {
    if (is_released() && !write_reserve_->admit_replicated(kWriteAmplification * bytes))
        return disk_full();
    return take(bytes, reserve_ / 2);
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

Status SpaceGuard::take(std::size_t bytes, std::uint64_t reserve) {
    const auto needed = kWriteAmplification * bytes;
    if (free_ < reserve || free_ - reserve < needed) return disk_full();
    free_ -= needed;
    return {};
}

}  // namespace qdrantd::shard
