// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/quota_error_file_system.hpp"

#include <cerrno>
#include <cstring>

#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::storage {
namespace {

using rocksdb::IOStatus;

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

TEST(QuotaErrorFileSystemTest, StoreStaysReadableAndResumesWrites) {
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
