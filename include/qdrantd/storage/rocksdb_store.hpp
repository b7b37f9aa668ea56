// SPDX-License-Identifier: Apache-2.0
// Opens KvStores on RocksDB. All options are set explicitly (see docs/formats/shard-store.md). All
// stores of a process share one block cache, write buffer manager, Env and disk budget.
// Thread safety: thread-safe.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/storage/disk_budget.hpp>
#include <qdrantd/storage/kv_store.hpp>

namespace rocksdb {
class Env;
}

namespace qdrantd::storage {

/// The purpose of a column family, which determines its compression, buffers and compaction.
enum class ColumnFamilyKind { kLog, kPoints, kSmall, kPayload };

struct ColumnFamilySpec {
    std::string name;
    ColumnFamilyKind kind = ColumnFamilyKind::kSmall;
};

class SharedResources {
  public:
    struct Options {
        std::size_t block_cache_bytes = 64UL << 20;
        std::size_t write_buffer_bytes = 128UL << 20;  // for all stores together
        /// A borrowed Env with which tests inject faults. Null selects the default Env.
        rocksdb::Env* env = nullptr;
    };
    explicit SharedResources(Options options);
    ~SharedResources();
    [[nodiscard]] DiskBudget& disk_budget() { return disk_budget_; }
    /// Evicts the blocks that no longer fit. Thread-safe.
    void resize_block_cache(std::size_t bytes);
    struct Rep;
    [[nodiscard]] Rep& rep() const { return *rep_; }

  private:
    DiskBudget disk_budget_;
    std::unique_ptr<Rep> rep_;
};

/// kReadOnly leaves the directory untouched and rejects all writes.
enum class OpenMode { kOpenOrCreate, kMustExist, kReadOnly };

/// Opens or creates the store in the directory `path`. Column families are numbered in the order of
/// `families`. Returns kFormat if the store has different ones, and kChecksum if it is corrupt, or
/// is missing and may not be created. After a full disk, writes resume automatically once there is
/// space. If RocksDB cannot resume, they return kIo and the store must be reopened.
Result<std::unique_ptr<KvStore>> open_rocksdb(const std::string& path,
                                              const std::vector<ColumnFamilySpec>& families,
                                              SharedResources& shared,
                                              OpenMode mode = OpenMode::kOpenOrCreate);
/// Removes the store's files.
Status destroy_rocksdb(const std::string& path);

}  // namespace qdrantd::storage
