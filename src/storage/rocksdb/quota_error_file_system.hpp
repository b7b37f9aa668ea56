// SPDX-License-Identifier: Apache-2.0
// A RocksDB file system that reports an exceeded quota as "no space". RocksDB 7.8 recognizes only
// ENOSPC (env/io_posix.cc). It treats EDQUOT as a disk failure, after which even reads fail.
// Thread safety: the same as the wrapped file system.
// Ownership: shares the wrapped file system.
#pragma once

#include <memory>
#include <string>

#include <rocksdb/file_system.h>

namespace qdrantd::storage {

class QuotaErrorFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    using FileSystemWrapper::FileSystemWrapper;
    using Options = rocksdb::IOOptions;
    using Debug = rocksdb::IODebugContext;
    using NewFile = std::unique_ptr<rocksdb::FSWritableFile>;

    [[nodiscard]] const char* Name() const override { return "QuotaErrorFileSystem"; }
    rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                      NewFile* result, Debug* debug) override;
    rocksdb::IOStatus ReopenWritableFile(const std::string& path,
                                         const rocksdb::FileOptions& options, NewFile* result,
                                         Debug* debug) override;
    rocksdb::IOStatus CreateDir(const std::string& path, const Options& options,
                                Debug* debug) override;
    rocksdb::IOStatus CreateDirIfMissing(const std::string& path, const Options& options,
                                         Debug* debug) override;
    rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                                 const Options& options, Debug* debug) override;
    rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                               const Options& options, Debug* debug) override;
};

}  // namespace qdrantd::storage
