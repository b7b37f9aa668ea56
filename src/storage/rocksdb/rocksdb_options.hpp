// SPDX-License-Identifier: Apache-2.0
// The RocksDB options, all set explicitly. docs/formats/shard-store.md gives the reasons.
#pragma once

#include <memory>
#include <optional>

#include <rocksdb/cache.h>
#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/write_buffer_manager.h>

#include <qdrantd/base/resource_gauges.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::storage {

struct SharedResources::Rep {
    std::unique_ptr<rocksdb::Env> env;
    std::shared_ptr<rocksdb::Cache> block_cache;
    std::shared_ptr<rocksdb::WriteBufferManager> write_buffers;
    std::shared_ptr<rocksdb::Logger> logger;
    /// The memory usage of the block cache and the write buffers, for GET /metrics.
    std::optional<MemoryGauge> cached, buffered;
};

/// The number of table files that one store may keep open.
inline constexpr int kOpenTablesMax = 128;

rocksdb::DBOptions database_options(const SharedResources::Rep& shared);
rocksdb::ColumnFamilyOptions family_options(ColumnFamilyKind kind,
                                            const SharedResources::Rep& shared);
/// For RocksDB's mandatory default column family, which stays empty.
rocksdb::ColumnFamilyOptions unused_family_options(const SharedResources::Rep& shared);

}  // namespace qdrantd::storage
