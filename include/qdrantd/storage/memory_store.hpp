// SPDX-License-Identifier: Apache-2.0
// An in-memory KvStore for tests, with injectable write failures.
// Thread safety: all methods are thread-safe.
// Ownership: an iterator holds a copy of its range.
// Errors: those injected with fail_writes().
#pragma once

#include <map>
#include <mutex>

#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::storage {

class MemoryStore final : public KvStore {
  public:
    explicit MemoryStore(std::size_t families) : families_(families) {}

    [[nodiscard]] Result<std::optional<std::string>> get(ColumnFamily family,
                                                         std::string_view key) const override;
    [[nodiscard]] Result<std::vector<std::optional<std::string>>> get_many(
        ColumnFamily family, const std::vector<std::string>& keys) const override;
    Status write(WriteBatch& batch, Sync sync) override;
    Status sync_wal() override;
    Status flush() override { return {}; }
    [[nodiscard]] std::uint64_t unflushed_bytes() const override { return 0; }
    [[nodiscard]] std::unique_ptr<Iterator> iterate(ColumnFamily family, std::string lower,
                                                    std::string upper) const override;
    Status reclaim(ColumnFamily, std::string_view, std::string_view) override { return {}; }
    Status create_checkpoint(const std::string&) override {
        return Error{ErrorCode::kUnsupported, "an in-memory store has no files"};
    }
    [[nodiscard]] std::uint64_t disk_bytes() const override;
    [[nodiscard]] std::size_t open_files() const override;
    [[nodiscard]] std::uint64_t estimated_bytes(ColumnFamily family) const override;
    [[nodiscard]] ColumnFamilyUsage family_usage(ColumnFamily family) const override {
        return {0, estimated_bytes(family), 0};
    }

    /// Makes the next `count` writes and syncs return `error` without changing anything.
    void fail_writes(std::size_t count, Error error);
    [[nodiscard]] std::uint64_t syncs() const;

  private:
    using Rows = std::map<std::string, std::string, std::less<>>;
    Status take_failure();
    [[nodiscard]] static std::uint64_t bytes_of(const Rows& rows);

    mutable std::mutex mutex_;
    std::vector<Rows> families_;
    std::size_t failures_ = 0;
    Error failure_;
    std::uint64_t syncs_ = 0;
};

}  // namespace qdrantd::storage
