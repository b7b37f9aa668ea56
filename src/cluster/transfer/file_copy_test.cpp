// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/transfer/file_copy.hpp>

#include <unistd.h>

#include <filesystem>

#include <gtest/gtest.h>

#include <qdrantd/cluster/transfer/local_files.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {
namespace {

/// A remote source that returns at most `bytes_max` for each request.
class MemorySource final : public FileSource {
  public:
    MemorySource(const std::vector<std::string>& contents, std::uint64_t bytes_max)
        : contents_(contents), bytes_max_(bytes_max) {}
    Result<std::string> read(const FileChunk& chunk) override {
        return contents_[chunk.file].substr(chunk.offset, std::min(chunk.bytes, bytes_max_));
    }

  private:
    const std::vector<std::string>& contents_;
    const std::uint64_t bytes_max_;
};

class FileCopyTest : public ::testing::Test {
  protected:
    FileCopyTest() {
        std::filesystem::create_directories(root_);
        for (std::size_t i = 0; i < 100'000; ++i)
            contents_[2].push_back(static_cast<char>(i * 7 >> 3));
        list_.files = {{"store/CURRENT", 4}, {"store/empty", 0}, {"segments/1/vectors", 100'000}};
    }
    ~FileCopyTest() override { std::filesystem::remove_all(root_); }

    void expect_files_in(const std::string& directory) const {
        for (std::size_t i = 0; i < contents_.size(); ++i)
            EXPECT_EQ(storage::read_file(directory + "/" + list_.files[i].name).value(),
                      contents_[i])
                << i;
    }

    const std::string root_ =
        ::testing::TempDir() + "/file_copy_test." + std::to_string(::getpid());
    const std::string staged_ = root_ + "/staged";
    std::vector<std::string> contents_{"name", "", ""};
    shard::SnapshotFileList list_;
};

TEST_F(FileCopyTest, StagesASnapshotFromShortConcurrentReads) {
    MemorySource source(contents_, 700);
    std::atomic<std::uint64_t> done{0};
    ASSERT_TRUE(stage_snapshot(list_, source, staged_, {{}, &done}, {4096, 4}).ok());
    expect_files_in(staged_);
    EXPECT_EQ(shard::read_snapshot_list(staged_).value(), list_);
    EXPECT_EQ(done.load(), list_.bytes());
}

TEST_F(FileCopyTest, LeavesNothingAfterAFailureOrACancellation) {
    MemorySource stalled(contents_, 0);
    EXPECT_EQ(stage_snapshot(list_, stalled, staged_, {}, {4096, 4}).error().code,
              ErrorCode::kFormat);
    EXPECT_FALSE(storage::file_exists(staged_));

    MemorySource source(contents_, UINT64_MAX);
    int checks = 0;
    const auto cancel = [&checks] {
        return ++checks < 10 ? Status() : Error{ErrorCode::kCancelled, "cancelled"};
    };
    EXPECT_EQ(stage_snapshot(list_, source, staged_, {cancel}, {4096, 4}).error().code,
              ErrorCode::kCancelled);
    EXPECT_FALSE(storage::file_exists(staged_));

    list_.files[2].bytes = std::uint64_t{1} << 60;
    EXPECT_EQ(stage_snapshot(list_, source, staged_, {}, {}).error().code,
              ErrorCode::kInsufficientStorage);
}

TEST_F(FileCopyTest, ReadsOnlyTheListedBytesOfLocalFiles) {
    MemorySource source(contents_, UINT64_MAX);
    ASSERT_TRUE(copy_to_directory(list_.files, source, staged_, {}).ok());
    ASSERT_TRUE(storage::write_file_durably(staged_ + "/store/CURRENT", "name and more").ok());
    LocalFileSource local(staged_, list_.files);
    ASSERT_TRUE(copy_to_directory(list_.files, local, root_ + "/second", {}, {1000, 3}).ok());
    expect_files_in(root_ + "/second");

    const auto archive = storage::ArchiveWriter::create(root_ + "/a.tar");
    ASSERT_TRUE(copy_to_archive(list_.files, local, **archive, "7/", {}).ok());
    ASSERT_TRUE((*archive)->finish().ok());
    ASSERT_TRUE(storage::extract_archive(root_ + "/a.tar", root_ + "/unpacked", {}).ok());
    expect_files_in(root_ + "/unpacked/7");

    ++list_.files[2].bytes;
    EXPECT_EQ(copy_to_directory(list_.files, local, root_ + "/third", {}).error().code,
              ErrorCode::kChecksum);
}

TEST(ReplyFrom, ReleasesTheWorkBeforeItReplies) {
    ManualExecutor queue;
    auto captured = std::make_shared<int>(7);
    const std::weak_ptr<int> observed = captured;
    int replied = 0;
    reply_from<int>(
        queue, [&](const Result<int>& result) { replied = observed.expired() ? *result : -1; },
        [value = std::move(captured)] { return *value; });
    queue.run_all();
    EXPECT_EQ(replied, 7);
}

}  // namespace
}  // namespace qdrantd::cluster
