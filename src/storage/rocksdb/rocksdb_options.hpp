// SPDX-License-Identifier: Apache-2.0
// Every RocksDB option that matters, set on purpose (reasons: docs/formats/shard-store.md).
// Private to store. Thread safety: free functions.
#pragma once

#include <memory>
#include <optional>

#include <rocksdb/cache.h>
#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/write_buffer_manager.h>

#include <qdrantd/base/resource_gauges.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>
#include <qdrantd/storage/write_reserve.hpp>

namespace qdrantd::storage {

struct SharedResources::Rep {
    std::shared_ptr<rocksdb::FileSystem> files;  // below `env`
    std::unique_ptr<rocksdb::Env> env;
    std::shared_ptr<WriteReserve> reserve;  // null: none
    std::shared_ptr<rocksdb::Cache> block_cache;
    std::shared_ptr<rocksdb::WriteBufferManager> write_buffers;
    std::shared_ptr<rocksdb::Logger> logger;
    /// What the two take, for GET /metrics.
    std::optional<MemoryGauge> cached, buffered;
};

/// Table files that one store keeps open.
inline constexpr int kOpenTablesMax = 128;

rocksdb::DBOptions database_options(const SharedResources::Rep& shared);
rocksdb::ColumnFamilyOptions family_options(ColumnFamilyKind kind, const SharedResources::Rep& shared);
/// For the family RocksDB insists on; nothing is kept in it.
rocksdb::ColumnFamilyOptions unused_family_options(const SharedResources::Rep& shared);

}  // namespace qdrantd::storage
