// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/write_reserve_file_system.hpp"

#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

/// A disk that is full until the reserve file is deleted. Like write(2) under a RocksDB file, a
/// failed append writes a prefix without counting it.
class FullDisk final : public rocksdb::FileSystemWrapper {
  public:
    FullDisk(const std::shared_ptr<rocksdb::FileSystem>& wrapped, std::string reserve)
        : FileSystemWrapper(wrapped), reserve_(std::move(reserve)) {}
    [[nodiscard]] const char* Name() const override { return "FullDisk"; }
    IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* result,
                             IODebugContext* debug) override {
        auto status = target()->NewWritableFile(path, options, result, debug);
        if (status.ok()) *result = std::make_unique<File>(std::move(*result), reserve_);
        return status;
    }

  private:
    class File final : public rocksdb::FSWritableFileOwnerWrapper {
      public:
        File(std::unique_ptr<rocksdb::FSWritableFile> file, std::string reserve)
            : FSWritableFileOwnerWrapper(std::move(file)), reserve_(std::move(reserve)) {}
        using FSWritableFileWrapper::Append;
        IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                        IODebugContext* debug) override {
            const bool full = file_exists(reserve_);
            const rocksdb::Slice written(data.data(), full ? data.size() / 3 : data.size());
            auto status = target()->Append(written, options, debug);
            if (full) return IOStatus::NoSpace("full");
            size_ += written.size();
            return status;
        }
        std::uint64_t GetFileSize(const IOOptions& /*options*/,
                                  IODebugContext* /*debug*/) override {
            return size_;
        }
        IOStatus Truncate(std::uint64_t size, const IOOptions& options,
                          IODebugContext* debug) override {
            size_ = size;
            return target()->Truncate(size, options, debug);
        }

      private:
        const std::string reserve_;
        std::uint64_t size_ = 0;
    };
    const std::string reserve_;
};

TEST(WriteReserveFileSystemTest, CompletesWriteByReleasingTheReserve) {
    const auto directory = ::testing::TempDir() + "/reserved_files_test";
    ASSERT_TRUE(remove_tree(directory).ok());
    ASSERT_TRUE(create_directories_durably(directory).ok());
    const auto reserve = std::make_shared<WriteReserve>(
        directory,
        WriteReserve::Sizes{.reserve = 4096, .initial_headroom = 4096, .reacquire_headroom = 4096});
    reserve->start();
    if (directory_bytes(directory) == 0) GTEST_SKIP() << "the directory is on tmpfs";
    WriteReserveFileSystem files(
        std::make_shared<FullDisk>(rocksdb::FileSystem::Default(), directory + "/write-reserve"),
        reserve);
    const IOOptions options;
    std::unique_ptr<rocksdb::FSWritableFile> file;
    ASSERT_TRUE(files.NewWritableFile(directory + "/log", {}, &file, nullptr).ok());
    ASSERT_TRUE(file->Append("0123456789", options, nullptr).ok());
    EXPECT_TRUE(reserve->is_released());
    ASSERT_TRUE(file->Append("abc", options, nullptr).ok());
    EXPECT_EQ(file->GetFileSize(options, nullptr), 13U);
    ASSERT_TRUE(file->Close(options, nullptr).ok());
    EXPECT_EQ(read_file(directory + "/log").value(), "0123456789abc");
    ASSERT_TRUE(remove_tree(directory).ok());
}

}  // namespace
}  // namespace qdrantd::storage
