// SPDX-License-Identifier: Apache-2.0
// A RocksDB file system that releases the write reserve and retries when a write runs out of space.
// RocksDB never sees the error, so it has nothing to recover from.
// Thread safety: the same as the wrapped file system.
// Ownership: shares the wrapped file system and the reserve.
// Errors: those of the wrapped file system if no space can be released. A failed sync is never
// retried, because its data may be lost.
#pragma once

#include <memory>
#include <string>

#include <rocksdb/file_system.h>

#include <qdrantd/storage/write_reserve.hpp>

namespace qdrantd::storage {

class WriteReserveFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    WriteReserveFileSystem(const std::shared_ptr<rocksdb::FileSystem>& wrapped,
                           std::shared_ptr<WriteReserve> reserve)
        : FileSystemWrapper(wrapped), reserve_(std::move(reserve)) {}
    using Options = rocksdb::IOOptions;
    using Debug = rocksdb::IODebugContext;
    using NewFile = std::unique_ptr<rocksdb::FSWritableFile>;

    [[nodiscard]] const char* Name() const override { return "WriteReserveFileSystem"; }
    rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                      NewFile* result, Debug* debug) override;
    rocksdb::IOStatus CreateDir(const std::string& path, const Options& options,
                                Debug* debug) override;
    rocksdb::IOStatus CreateDirIfMissing(const std::string& path, const Options& options,
                                         Debug* debug) override;
    rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                                 const Options& options, Debug* debug) override;
    rocksdb::IOStatus LinkFile(const std::string& from, const std::string& to,
                               const Options& options, Debug* debug) override;

  private:
    const std::shared_ptr<WriteReserve> reserve_;
};

}  // namespace qdrantd::storage
