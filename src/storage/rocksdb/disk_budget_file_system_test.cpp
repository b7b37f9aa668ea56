// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/disk_budget_file_system.hpp"

#include <cerrno>
#include <cstring>

#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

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

TEST(DiskBudgetFileSystemTest, CompletesWriteByReleasingTheReserve) {
    const auto directory = ::testing::TempDir() + "/reserved_files_test";
    ASSERT_TRUE(remove_tree(directory).ok());
    ASSERT_TRUE(create_directories_durably(directory).ok());
    DiskBudget budget;
    budget.start(directory, {.reserve_bytes = 4096, .initial_headroom = 4096});
    const auto reserve = directory + "/write-reserve";
    if (!file_exists(reserve)) GTEST_SKIP() << "the directory is on tmpfs";
    const auto files = with_disk_budget(
        std::make_shared<FullDisk>(rocksdb::FileSystem::Default(), reserve), budget);
    const IOOptions options;
    std::unique_ptr<rocksdb::FSWritableFile> file;
    ASSERT_TRUE(files->NewWritableFile(directory + "/log", {}, &file, nullptr).ok());
    ASSERT_TRUE(file->Append("0123456789", options, nullptr).ok());
    EXPECT_TRUE(budget.is_released());
    ASSERT_TRUE(file->Append("abc", options, nullptr).ok());
    EXPECT_EQ(file->GetFileSize(options, nullptr), 13U);
    ASSERT_TRUE(file->Close(options, nullptr).ok());
    EXPECT_EQ(read_file(directory + "/log").value(), "0123456789abc");
    ASSERT_TRUE(remove_tree(directory).ok());
}

/// A disk whose quota can be exhausted on demand. It returns the status that RocksDB would.
class QuotaDisk final : public rocksdb::FileSystemWrapper {
  public:
    using FileSystemWrapper::FileSystemWrapper;
    [[nodiscard]] const char* Name() const override { return "QuotaDisk"; }
    IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* result,
                             rocksdb::IODebugContext* debug) override {
        if (is_exhausted) return rejection();
        auto status = target()->NewWritableFile(path, options, result, debug);
        if (status.ok()) *result = std::make_unique<File>(std::move(*result), is_exhausted);
        return status;
    }

    std::atomic<bool> is_exhausted{false};

  private:
    static IOStatus rejection() {
        return IOStatus::IOError("While appending to file", std::strerror(EDQUOT));
    }
    class File final : public rocksdb::FSWritableFileOwnerWrapper {
      public:
        File(std::unique_ptr<rocksdb::FSWritableFile> file, const std::atomic<bool>& is_exhausted)
            : FSWritableFileOwnerWrapper(std::move(file)), is_exhausted_(is_exhausted) {}
        using FSWritableFileWrapper::Append;
        IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                        rocksdb::IODebugContext* debug) override {
            if (is_exhausted_) return rejection();
            return target()->Append(data, options, debug);
        }

      private:
        const std::atomic<bool>& is_exhausted_;
    };
};

TEST(DiskBudgetFileSystemTest, StoreStaysReadableAndResumesWritesAfterAQuotaError) {
    const auto directory = ::testing::TempDir() + "/quota_errors_test";
    ASSERT_TRUE(remove_tree(directory).ok());
    const auto disk = std::make_shared<QuotaDisk>(rocksdb::FileSystem::Default());
    const auto env = rocksdb::NewCompositeEnv(disk);
    SharedResources shared({.env = env.get()});
    const auto open = [&] {
        return open_rocksdb(directory, {{"all", ColumnFamilyKind::kSmall}}, shared).value();
    };
    auto store = open();
    const auto put = [&store](const std::string& key) {
        WriteBatch batch;
        batch.put(0, key, "value");
        return store->write(batch, Sync::kSync);
    };
    ASSERT_TRUE(put("before").ok());
    disk->is_exhausted = true;
    EXPECT_EQ(put("rejected").error().code, ErrorCode::kInsufficientStorage);
    EXPECT_EQ(store->get(0, "before").value(), "value");
    disk->is_exhausted = false;
    const auto until = Deadline::after(std::chrono::seconds(20));
    auto written = put("after");
    while (!written.ok() && !until.passed()) {
        // RocksDB cannot resume from some states, and the owner must then reopen the store.
        if (written.error().code == ErrorCode::kIo) {
            store.reset();
            store = open();
        }
        written = put("after");
    }
    EXPECT_TRUE(written.ok());
    EXPECT_EQ(store->get(0, "rejected").value(), std::nullopt);
    store.reset();
    ASSERT_TRUE(remove_tree(directory).ok());
}

}  // namespace
}  // namespace qdrantd::storage
