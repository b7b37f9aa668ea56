// SPDX-License-Identifier: Apache-2.0
// A WriteBatch wraps RocksDB's own batch, so that data is copied only once. A batch is built
// without a store and therefore refers to column families by number. Our column family i has
// RocksDB's id i + 1, because 0 is the default column family. open_rocksdb() verifies this.
#pragma once

#include <rocksdb/write_batch.h>

#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::storage {

struct WriteBatch::Rep {
    rocksdb::WriteBatch batch;
};

inline constexpr std::uint32_t kFirstFamilyId = 1;
inline constexpr ColumnFamily kColumnFamiliesMax = 16;

}  // namespace qdrantd::storage
