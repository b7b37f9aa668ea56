// SPDX-License-Identifier: Apache-2.0
// A file system for RocksDB that makes room where a write finds none, and goes on with it: RocksDB
// does not hear of it, and so has nothing to recover from. Private to store. Thread safety: as the
// file system below. Ownership: shares that and the reserve. Errors: those of below, where no room
// can be made; also each failed synchronisation, for what it was to write may be lost.
#pragma once

#include <memory>
#include <string>

#include <rocksdb/file_system.h>

#include <qdrantd/storage/write_reserve.hpp>

namespace qdrantd::storage {

class WriteReserveFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    WriteReserveFileSystem(const std::shared_ptr<rocksdb::FileSystem>& below,
                  std::shared_ptr<WriteReserve> reserve)
        : FileSystemWrapper(below), reserve_(std::move(reserve)) {}
    using Options = rocksdb::IOOptions;
    using Debug = rocksdb::IODebugContext;
    using NewFile = std::unique_ptr<rocksdb::FSWritableFile>;

    [[nodiscard]] const char* Name() const override { return "ReservedFiles"; }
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
