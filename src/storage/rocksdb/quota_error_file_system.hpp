// SPDX-License-Identifier: Apache-2.0
// A file system for RocksDB that says "no space" where a quota is used up, too: RocksDB 7.8 knows
// the one errno, ENOSPC (env/io_posix.cc), and takes EDQUOT for a disk that fails, after which it
// does not even read. Private to store. Thread safety: as the file system below. Ownership: shares
// that. Errors: those of below, with that change.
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

    [[nodiscard]] const char* Name() const override { return "QuotaErrors"; }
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
