// SPDX-License-Identifier: Apache-2.0
// An ordered key-value store with column families and atomic batches; RocksDB behind it
// (rocksdb_store.cpp). How to use: open with the list of families, build a WriteBatch, write() it;
// read with get() or an Iterator. Thread safety: all methods of KvStore; a WriteBatch or Iterator
// belongs to one thread. Ownership: iterators and snapshots must be destroyed before their store.
// Errors: kIo, kInsufficientStorage (no space left), kChecksum (damaged data), kInternal.
// Durability: write(batch, kSync) returns after the log is on disk (fdatasync); kNoSync hands it to
// the operating system; sync_wal() makes everything written before durable.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd::storage {

/// Index into the list of families the store was opened with.
using ColumnFamily = std::uint32_t;

class WriteBatch {
  public:
    WriteBatch();
    ~WriteBatch();
    WriteBatch(WriteBatch&&) noexcept;
    WriteBatch& operator=(WriteBatch&&) noexcept;

    void put(ColumnFamily family, std::string_view key, std::string_view value);
    void erase(ColumnFamily family, std::string_view key);
    /// Removes [begin, end).
    void erase_range(ColumnFamily family, std::string_view begin, std::string_view end);
    [[nodiscard]] std::size_t bytes() const;
    [[nodiscard]] std::size_t count() const;
    void clear();

    struct Rep;
    [[nodiscard]] Rep& rep() const { return *rep_; }

  private:
    std::unique_ptr<Rep> rep_;
};

class Iterator {
  public:
    virtual ~Iterator() = default;
    virtual void seek(std::string_view key) = 0;
    virtual void seek_to_last() = 0;
    virtual void next() = 0;
    virtual void prev() = 0;
    [[nodiscard]] virtual bool valid() const = 0;
    /// Views live until the next move.
    [[nodiscard]] virtual std::string_view key() const = 0;
    [[nodiscard]] virtual std::string_view value() const = 0;
    /// Why valid() is false: ok at the end, an error for damage.
    [[nodiscard]] virtual Status status() const = 0;
};

/// What the rows of one family take, in bytes.
struct ColumnFamilyUsage {
    std::uint64_t disk = 0;
    std::uint64_t memory = 0;  // rows that are in no file of theirs yet
    std::uint64_t cached = 0;  // of the files, in the system's cache
};

enum class Sync : std::uint8_t { kSync, kNoSync };

class KvStore {
  public:
    virtual ~KvStore() = default;
    [[nodiscard]] virtual Result<std::optional<std::string>> get(ColumnFamily family,
                                                                 std::string_view key) const = 0;
    /// Values in the order of the keys.
    [[nodiscard]] virtual Result<std::vector<std::optional<std::string>>> get_many(
        ColumnFamily family, const std::vector<std::string>& keys) const = 0;
    virtual Status write(WriteBatch& batch, Sync sync) = 0;
    /// Makes all earlier writes durable.
    virtual Status sync_wal() = 0;
    /// Writes memory tables out, so that a reopening replays nothing.
    virtual Status flush() = 0;
    /// What flush() would write, roughly.
    [[nodiscard]] virtual std::uint64_t unflushed_bytes() const = 0;
    /// Bounds are [lower, upper); an empty upper means none. Sees the state of its making.
    [[nodiscard]] virtual std::unique_ptr<Iterator> iterate(ColumnFamily family, std::string lower = {},
                                                            std::string upper = {}) const = 0;
    /// iterate() for many rows that are read once, in order: reads ahead, and leaves cached rows of
    /// others where they are.
    [[nodiscard]] virtual std::unique_ptr<Iterator> scan(ColumnFamily family, std::string lower,
                                                         std::string upper) const {
        return iterate(family, std::move(lower), std::move(upper));
    }
    /// Gives the disk space of an erased range back sooner than compaction would. The range must be
    /// erased already, and durably so: files in it vanish at once.
    virtual Status reclaim(ColumnFamily family, std::string_view begin, std::string_view end) = 0;
    /// Rewrites files that hold much of what was reclaimed beside other rows, so that nothing of it
    /// stays on the disk. Takes a while: for times of rest. Ends early once `stopping` is set.
    virtual Status compact_reclaimed(std::atomic<bool>& /*stopping*/) { return {}; }
    /// Rewrites all files, so that nothing that was erased or overwritten before stays on the disk.
    /// Needs free space for the live rows. Returns kCancelled once `stopping` is set. A store
    /// without files has nothing to do.
    virtual Status purge(std::atomic<bool>& /*stopping*/) { return {}; }
    /// A copy of the store as of one moment in the new folder `path`, durable, while writes go on.
    /// Shares what is on the disk already (hard links), so `path` is on the same file system.
    virtual Status create_checkpoint(const std::string& path) = 0;
    [[nodiscard]] virtual std::uint64_t disk_bytes() const = 0;
    /// Descriptors that it holds, roughly. Reads no file.
    [[nodiscard]] virtual std::size_t open_files() const = 0;
    /// What the rows of one family take, roughly. Reads no file.
    [[nodiscard]] virtual std::uint64_t estimated_bytes(ColumnFamily family) const = 0;
    /// Looks at every file of the family. Blocks that RocksDB keeps are left out: all stores share
    /// their room.
    [[nodiscard]] virtual ColumnFamilyUsage family_usage(ColumnFamily family) const = 0;
};

}  // namespace qdrantd::storage
