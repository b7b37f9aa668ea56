// SPDX-License-Identifier: Apache-2.0
// An in-memory store for tests that, like a disk, keeps its data across reopening.
// Thread safety: see MemoryStore.
#pragma once

#include <qdrantd/storage/memory_store.hpp>

#include "consensus/durable_meta.hpp"

namespace qdrantd::consensus {

class MemoryDisk final : public storage::KvStore {
  public:
    explicit MemoryDisk(std::shared_ptr<storage::MemoryStore> memory)
        : memory_(std::move(memory)) {}

    static DurableMeta::Opener opener(const std::shared_ptr<storage::MemoryStore>& memory) {
        return [memory](storage::OpenMode) -> Result<std::unique_ptr<storage::KvStore>> {
            return std::unique_ptr<storage::KvStore>(std::make_unique<MemoryDisk>(memory));
        };
    }

    [[nodiscard]] Result<std::optional<std::string>> get(storage::ColumnFamily family,
                                                         std::string_view key) const override {
        return memory_->get(family, key);
    }
    [[nodiscard]] Result<std::vector<std::optional<std::string>>> get_many(
        storage::ColumnFamily family, const std::vector<std::string>& keys) const override {
        return memory_->get_many(family, keys);
    }
    Status write(storage::WriteBatch& batch, storage::Sync sync) override {
        return memory_->write(batch, sync);
    }
    Status sync_wal() override { return memory_->sync_wal(); }
    Status flush() override { return memory_->flush(); }
    [[nodiscard]] std::uint64_t unflushed_bytes() const override {
        return memory_->unflushed_bytes();
    }
    [[nodiscard]] std::unique_ptr<storage::Iterator> iterate(storage::ColumnFamily family,
                                                             std::string lower,
                                                             std::string upper) const override {
        return memory_->iterate(family, std::move(lower), std::move(upper));
    }
    Status reclaim(storage::ColumnFamily, std::string_view, std::string_view) override {
        return {};
    }
    Status create_checkpoint(const std::string& path) override {
        return memory_->create_checkpoint(path);
    }
    [[nodiscard]] std::uint64_t disk_bytes() const override { return memory_->disk_bytes(); }
    [[nodiscard]] std::size_t open_files() const override { return memory_->open_files(); }
    [[nodiscard]] std::uint64_t estimated_bytes(storage::ColumnFamily family) const override {
        return memory_->estimated_bytes(family);
    }
    [[nodiscard]] storage::ColumnFamilyUsage family_usage(
        storage::ColumnFamily family) const override {
        return memory_->family_usage(family);
    }

  private:
    std::shared_ptr<storage::MemoryStore> memory_;
};

}  // namespace qdrantd::consensus
