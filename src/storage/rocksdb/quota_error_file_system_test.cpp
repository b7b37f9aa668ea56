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

/// A disk whose quota is used up now and then, as RocksDB tells of it.
class QuotaDisk final : public rocksdb::FileSystemWrapper {
  public:
    using FileSystemWrapper::FileSystemWrapper;
    [[nodiscard]] const char* Name() const override { return "QuotaDisk"; }
    IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* result,
                             rocksdb::IODebugContext* debug) override {
        if (is_used_up) return rejection();
        auto made = target()->NewWritableFile(path, options, result, debug);
        if (made.ok()) *result = std::make_unique<File>(std::move(*result), is_used_up);
        return made;
    }

    std::atomic<bool> is_used_up{false};

  private:
    static IOStatus rejection() {
        return IOStatus::IOError("While appending to file", std::strerror(EDQUOT));
    }
    class File final : public rocksdb::FSWritableFileOwnerWrapper {
      public:
        File(std::unique_ptr<rocksdb::FSWritableFile> file, const std::atomic<bool>& is_used_up)
            : FSWritableFileOwnerWrapper(std::move(file)), is_used_up_(is_used_up) {}
        using FSWritableFileWrapper::Append;
        IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                        rocksdb::IODebugContext* debug) override {
            if (is_used_up_) return rejection();
            return target()->Append(data, options, debug);
        }

      private:
        const std::atomic<bool>& is_used_up_;
    };
};

TEST(QuotaErrorsTest, AStoreReadsOnAndWritesAgainOnceThereIsRoom) {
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
    disk->is_used_up = true;
    EXPECT_EQ(put("refused").error().code, ErrorCode::kInsufficientStorage);
    EXPECT_EQ(store->get(0, "before").value(), "value");
    disk->is_used_up = false;
    const auto until = Deadline::after(std::chrono::seconds(20));
    auto written = put("after");
    while (!written.ok() && !until.passed()) {
        // From some states it cannot resume: then whoever has the store opens it anew.
        if (written.error().code == ErrorCode::kIo) {
            store.reset();
            store = open();
        }
        written = put("after");
    }
    EXPECT_TRUE(written.ok());
    EXPECT_EQ(store->get(0, "refused").value(), std::nullopt);
    store.reset();
    ASSERT_TRUE(remove_tree(directory).ok());
}

}  // namespace
}  // namespace qdrantd::storage
