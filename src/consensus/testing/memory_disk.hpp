// SPDX-License-Identifier: Apache-2.0
// A store in memory that outlives those who open it, as a disk does; for tests.
// Thread safety: as MemoryStore.
#pragma once

#include <qdrantd/store/memory_store.hpp>

#include "consensus/durable_meta.hpp"

namespace qdrantd::consensus {

class MemoryDisk final : public store::KvStore {
  public:
    explicit MemoryDisk(std::shared_ptr<store::MemoryStore> memory) : memory_(std::move(memory)) {}

    static DurableMeta::Opener opener(const std::shared_ptr<store::MemoryStore>& memory) {
        return [memory](store::OpenMode) -> Result<std::unique_ptr<store::KvStore>> {
            return std::unique_ptr<store::KvStore>(std::make_unique<MemoryDisk>(memory));
        };
    }

    [[nodiscard]] Result<std::optional<std::string>> get(store::ColumnFamily family,
                                                         std::string_view key) const override {
        return memory_->get(family, key);
    }
    [[nodiscard]] Result<std::vector<std::optional<std::string>>> get_many(
        store::ColumnFamily family, const std::vector<std::string>& keys) const override {
        return memory_->get_many(family, keys);
    }
    Status write(store::WriteBatch& batch, store::Sync sync) override {
        return memory_->write(batch, sync);
    }
    Status sync_wal() override { return memory_->sync_wal(); }
    Status flush() override { return memory_->flush(); }
    [[nodiscard]] std::uint64_t unflushed_bytes() const override {
        return memory_->unflushed_bytes();
    }
    [[nodiscard]] std::unique_ptr<store::Iterator> iterate(store::ColumnFamily family, std::string lower,
                                                           std::string upper) const override {
        return memory_->iterate(family, std::move(lower), std::move(upper));
    }
    Status reclaim(store::ColumnFamily, std::string_view, std::string_view) override { return {}; }
    Status create_checkpoint(const std::string& path) override { return memory_->create_checkpoint(path); }
    [[nodiscard]] std::uint64_t disk_bytes() const override { return memory_->disk_bytes(); }
    [[nodiscard]] std::size_t open_files() const override { return memory_->open_files(); }
    [[nodiscard]] std::uint64_t estimated_bytes(store::ColumnFamily family) const override {
        return memory_->estimated_bytes(family);
    }
    [[nodiscard]] store::ColumnFamilyUsage family_usage(store::ColumnFamily family) const override {
        return memory_->family_usage(family);
    }

  private:
    std::shared_ptr<store::MemoryStore> memory_;
};

}  // namespace qdrantd::consensus
