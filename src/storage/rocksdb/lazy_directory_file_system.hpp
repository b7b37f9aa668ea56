// SPDX-License-Identifier: Apache-2.0
// A file system for RocksDB that opens a folder only while it synchronises it: RocksDB would keep
// one descriptor for each column family it made, in each of thousands of small stores. Private to
// store. Thread safety: as the file system below. Ownership: shares that; folders borrow it.
// Errors: of the synchronising; a folder that is not there shows then.
#pragma once

#include <memory>

#include <rocksdb/file_system.h>

namespace qdrantd::storage {

class LazyDirectoryFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    using FileSystemWrapper::FileSystemWrapper;

    [[nodiscard]] const char* Name() const override { return "OnDemandFolders"; }
    rocksdb::IOStatus NewDirectory(const std::string& path, const rocksdb::IOOptions& options,
                                   std::unique_ptr<rocksdb::FSDirectory>* result,
                                   rocksdb::IODebugContext* debug) override;
};

}  // namespace qdrantd::storage
