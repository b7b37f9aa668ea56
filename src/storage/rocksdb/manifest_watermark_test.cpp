// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/manifest_watermark.hpp"

#include <cerrno>
#include <filesystem>
#include <fstream>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/file.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

#include "storage/rocksdb/rocksdb_crc.hpp"

namespace qdrantd::storage {
namespace {

class ManifestWatermarkTest : public ::testing::Test, public FileObserver {
  protected:
    void SetUp() override {
        ASSERT_TRUE(remove_tree(root_).ok());
        install_file_observer(this);
    }
    void TearDown() override {
        install_file_observer(nullptr);
        ASSERT_TRUE(remove_tree(root_).ok());
    }
    int before(FileStep step, const std::string& path) override {
        const bool is_watermark = step == FileStep::kWrite && path == watermark_of(directory_);
        return is_watermark && before_watermark_ ? before_watermark_() : 0;
    }
    void after(FileStep /*step*/, const std::string& /*path*/) override {}

    static std::string watermark_of(const std::string& store) { return store + "/manifest-mark"; }
    static std::string manifest_of(const std::string& store) {
        auto current = read_file(store + "/CURRENT").value();
        current.pop_back();
        return store + "/" + current;
    }
    static void flip_last_byte(const std::string& path) {
        auto bytes = read_file(path).value();
        bytes.back() = static_cast<char>(~bytes.back());
        std::ofstream(path, std::ios::binary) << bytes;
    }
    /// Appends a complete record with a wrong checksum.
    static void append_garbled_record(const std::string& store) {
        std::ofstream(manifest_of(store), std::ios::binary | std::ios::app)
            << std::string_view("crc!\4\0\1junk", 11);
    }

    Result<std::unique_ptr<KvStore>> open(const std::string& store,
                                          OpenMode mode = OpenMode::kMustExist) {
        return open_rocksdb(store, {{"a"}, {"b"}}, shared_, mode);
    }
    /// Writes and flushes a row, with `hook` running before each watermark write of the flush.
    void fill(std::function<int()> hook = {}) {
        const auto store = open(directory_, OpenMode::kOpenOrCreate).value();
        WriteBatch batch;
        batch.put(0, "key", "value");
        batch.put(1, "key", "value");
        ASSERT_TRUE(store->write(batch, Sync::kSync).ok());
        before_watermark_ = std::move(hook);
        ASSERT_TRUE(store->flush().ok());
    }
    void expect_intact(const std::string& store) {
        const auto opened = open(store);
        ASSERT_TRUE(opened.ok()) << describe(opened.error());
        EXPECT_EQ((*opened)->get(0, "key").value(), "value");
        EXPECT_EQ((*opened)->get(1, "key").value(), "value");
    }
    void expect_corrupt_and_unchanged() {
        const auto content = read_file(manifest_of(directory_)).value();
        const auto opened = open(directory_);
        ASSERT_FALSE(opened.ok());
        EXPECT_EQ(opened.error().code, ErrorCode::kChecksum);
        EXPECT_EQ(read_file(manifest_of(directory_)).value(), content);
    }

    const std::string root_ = ::testing::TempDir() + "/manifest_watermark_test";
    const std::string directory_ = root_ + "/store";
    SharedResources shared_{SharedResources::Options{}};
    std::function<int()> before_watermark_;
};

TEST_F(ManifestWatermarkTest, RecordsNameLengthAndCrcOfTheManifest) {
    fill();
    const auto manifest = manifest_of(directory_);
    const auto content = read_file(manifest).value();
    std::string expected;
    ByteWriter out(expected);
    out.u8(1);
    out.str(manifest.substr(directory_.size() + 1));
    out.u64(content.size());
    out.u32(rocksdb::crc32c::Extend(0, content.data(), content.size()));
    out.u64(checksum64(expected));
    EXPECT_EQ(read_file(watermark_of(directory_)).value(), expected);
}

TEST_F(ManifestWatermarkTest, TornRecordOfAFlushIsDroppedWithoutLoss) {
    // Each image has the records of one append, whose sync RocksDB has not seen succeed.
    std::vector<std::string> images;
    fill([&] {
        images.push_back(fmt::format("{}/image-{}", root_, images.size()));
        std::filesystem::copy(directory_, images.back());
        return 0;
    });
    ASSERT_FALSE(images.empty());
    for (const auto& image : images) {
        flip_last_byte(manifest_of(image));
        expect_intact(image);
        expect_intact(image);
    }
}

TEST_F(ManifestWatermarkTest, IntactRecordsBeyondTheWatermarkAreKept) {
    std::string outdated;
    fill([&] {
        if (outdated.empty()) outdated = read_file(watermark_of(directory_)).value();
        return 0;
    });
    ASSERT_TRUE(write_file_durably(watermark_of(directory_), outdated).ok());
    expect_intact(directory_);
}

TEST_F(ManifestWatermarkTest, CorruptSyncedRecordIsReportedEvenBeforeATornTail) {
    fill();
    flip_last_byte(manifest_of(directory_));
    expect_corrupt_and_unchanged();
    append_garbled_record(directory_);
    expect_corrupt_and_unchanged();
}

TEST_F(ManifestWatermarkTest, TruncatedSyncedRecordIsReported) {
    fill();
    const auto manifest = manifest_of(directory_);
    std::filesystem::resize_file(manifest, std::filesystem::file_size(manifest) - 1);
    expect_corrupt_and_unchanged();
}

TEST_F(ManifestWatermarkTest, StoreOpensWithACorruptOrMissingWatermark) {
    fill();
    flip_last_byte(watermark_of(directory_));
    expect_intact(directory_);
    ASSERT_TRUE(remove_file(watermark_of(directory_)).ok());
    expect_intact(directory_);
}

TEST_F(ManifestWatermarkTest, CorruptWatermarkNeverCausesTruncation) {
    fill();
    flip_last_byte(watermark_of(directory_));
    append_garbled_record(directory_);
    expect_corrupt_and_unchanged();
}

/// An older version starts a new MANIFEST, and leaves the watermark as it is.
TEST_F(ManifestWatermarkTest, WatermarkOfAnEarlierManifestIsIgnored) {
    fill();
    const auto earlier = read_file(watermark_of(directory_)).value();
    fill();
    ASSERT_TRUE(write_file_durably(watermark_of(directory_), earlier).ok());
    expect_intact(directory_);
    ASSERT_TRUE(write_file_durably(watermark_of(directory_), earlier).ok());
    append_garbled_record(directory_);
    expect_corrupt_and_unchanged();
}

TEST_F(ManifestWatermarkTest, WatermarkIsRemovedIfItCannotBeUpdated) {
    fill([] { return ENOSPC; });
    EXPECT_FALSE(file_exists(watermark_of(directory_)));
    expect_intact(directory_);
}

TEST_F(ManifestWatermarkTest, CheckpointHasNoWatermark) {
    fill();
    const auto checkpoint = root_ + "/checkpoint";
    ASSERT_TRUE(open(directory_).value()->create_checkpoint(checkpoint).ok());
    EXPECT_FALSE(file_exists(watermark_of(checkpoint)));
    expect_intact(checkpoint);
}

}  // namespace
}  // namespace qdrantd::storage
