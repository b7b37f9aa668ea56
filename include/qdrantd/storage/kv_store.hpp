// SPDX-License-Identifier: Apache-2.0
// An ordered key-value store with column families and atomic batches, implemented on RocksDB.
// Usage: open the store with its list of column families, build a WriteBatch and write() it. Read
// with get() or an Iterator.
// Thread safety: KvStore is thread-safe. A WriteBatch or Iterator belongs to one thread.
// Ownership: iterators must be destroyed before their store.
// Errors: kIo, kInsufficientStorage (disk full), kChecksum (corruption) and kInternal.
// Durability: a write with kSync returns after fdatasync of the write-ahead log (WAL). With kNoSync
// it only reaches the operating system, until sync_wal() makes it durable.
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

/// An index into the list of column families with which the store was opened.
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
    /// The views are valid until the iterator moves.
    [[nodiscard]] virtual std::string_view key() const = 0;
    [[nodiscard]] virtual std::string_view value() const = 0;
    /// Once valid() is false, distinguishes the end of the range (ok) from an error.
    [[nodiscard]] virtual Status status() const = 0;
};

/// The space that one column family uses, in bytes.
struct ColumnFamilyUsage {
    std::uint64_t disk = 0;
    std::uint64_t memory = 0;  // in memtables
    std::uint64_t cached = 0;  // the part of `disk` that is in the page cache
};

enum class Sync : std::uint8_t { kSync, kNoSync };

class KvStore {
  public:
    virtual ~KvStore() = default;
    [[nodiscard]] virtual Result<std::optional<std::string>> get(ColumnFamily family,
                                                                 std::string_view key) const = 0;
    /// Returns the values in the order of `keys`.
    [[nodiscard]] virtual Result<std::vector<std::optional<std::string>>> get_many(
        ColumnFamily family, const std::vector<std::string>& keys) const = 0;
    virtual Status write(WriteBatch& batch, Sync sync) = 0;
    /// Makes all earlier writes durable.
    virtual Status sync_wal() = 0;
    /// Flushes the memtables, so that reopening has no WAL to replay.
    virtual Status flush() = 0;
    /// Estimates how much flush() would write.
    [[nodiscard]] virtual std::uint64_t unflushed_bytes() const = 0;
    /// Iterates over a snapshot of [lower, upper). An empty `upper` means no upper bound.
    [[nodiscard]] virtual std::unique_ptr<Iterator> iterate(ColumnFamily family,
                                                            std::string lower = {},
                                                            std::string upper = {}) const = 0;
    /// Like iterate(), for one sequential pass over many rows. It reads ahead and does not fill the
    /// block cache.
    [[nodiscard]] virtual std::unique_ptr<Iterator> scan(ColumnFamily family, std::string lower,
                                                         std::string upper) const {
        return iterate(family, std::move(lower), std::move(upper));
    }
    /// Frees the disk space of an erased range sooner than compaction would. REQUIRES: the range is
    /// durably erased, because files inside it are deleted immediately.
    virtual Status reclaim(ColumnFamily family, std::string_view begin, std::string_view end) = 0;
    /// Compacts files in which reclaimed ranges take up much space next to live rows. This is slow,
    /// so call it while the store is idle. Returns early once `stopping` is set.
    virtual Status compact_reclaimed(std::atomic<bool>& /*stopping*/) { return {}; }
    /// Rewrites all files, so that nothing that was erased or overwritten before stays on the disk.
    /// Needs free space for the live rows. Returns kCancelled once `stopping` is set. A store
    /// without files has nothing to do.
    virtual Status purge(std::atomic<bool>& /*stopping*/) { return {}; }
    /// Creates a durable point-in-time copy of the store in the new directory `path`, without
    /// blocking writes. It uses hard links, so `path` must be on the same file system.
    virtual Status create_checkpoint(const std::string& path) = 0;
    [[nodiscard]] virtual std::uint64_t disk_bytes() const = 0;
    /// Estimates the number of open file descriptors, without I/O.
    [[nodiscard]] virtual std::size_t open_files() const = 0;
    /// Estimates the size of a column family, without I/O.
    [[nodiscard]] virtual std::uint64_t estimated_bytes(ColumnFamily family) const = 0;
    /// Inspects every file of the column family. The block cache is not included, because all
    /// stores share it.
    [[nodiscard]] virtual ColumnFamilyUsage family_usage(ColumnFamily family) const = 0;
};

}  // namespace qdrantd::storage
