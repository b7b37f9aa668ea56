// SPDX-License-Identifier: Apache-2.0
// A RocksDB file system that opens a directory only while syncing it. RocksDB would otherwise hold
// one descriptor per column family, in each of thousands of small stores.
// Thread safety: the same as the wrapped file system.
// Ownership: shares the wrapped file system, which its directory objects borrow.
// Errors: a missing directory is reported by the sync instead of NewDirectory().
#pragma once

#include <memory>

#include <rocksdb/file_system.h>

namespace qdrantd::storage {

class LazyDirectoryFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    using FileSystemWrapper::FileSystemWrapper;

    [[nodiscard]] const char* Name() const override { return "LazyDirectoryFileSystem"; }
    rocksdb::IOStatus NewDirectory(const std::string& path, const rocksdb::IOOptions& options,
                                   std::unique_ptr<rocksdb::FSDirectory>* result,
                                   rocksdb::IODebugContext* debug) override;
};

}  // namespace qdrantd::storage
