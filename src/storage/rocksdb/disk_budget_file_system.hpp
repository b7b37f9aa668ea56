// SPDX-License-Identifier: Apache-2.0
// A RocksDB file system that releases the write reserve and retries when a write runs out of space,
// so that RocksDB has nothing to recover from. It also reports an exceeded quota as "no space",
// because RocksDB 7.8 treats EDQUOT as a disk failure, after which even reads fail.
// Errors: a failed sync is never retried, because its data may be lost.
#pragma once

#include <memory>

#include <rocksdb/file_system.h>

#include <qdrantd/storage/disk_budget.hpp>

namespace qdrantd::storage {

/// The result borrows `budget`.
std::shared_ptr<rocksdb::FileSystem> with_disk_budget(
    const std::shared_ptr<rocksdb::FileSystem>& wrapped, DiskBudget& budget);

}  // namespace qdrantd::storage
