// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/file.hpp>

#include <cerrno>
#include <filesystem>

#include <gtest/gtest.h>

namespace qdrantd::storage {
namespace {

class FileTest : public ::testing::Test {
  protected:
    void SetUp() override {
        directory_ = ::testing::TempDir() + "/file_test_" +
                     ::testing::UnitTest::GetInstance()->current_test_info()->name();
        ASSERT_TRUE(remove_tree(directory_).ok());
        ASSERT_TRUE(create_directories_durably(directory_).ok());
    }
    void TearDown() override {
        install_file_observer(nullptr);
        ASSERT_TRUE(remove_tree(directory_).ok());
    }
    [[nodiscard]] std::string path(const std::string& name) const {
        return directory_ + "/" + name;
    }

    std::string directory_;
};

/// Fails the n-th step.
class FailingObserver final : public FileObserver {
  public:
    explicit FailingObserver(int at, int error_number) : at_(at), error_number_(error_number) {}
    int before(FileStep, const std::string&) override { return seen_++ == at_ ? error_number_ : 0; }
    void after(FileStep step, const std::string&) override { done_.push_back(step); }
    std::vector<FileStep> done_;
    int seen_ = 0;

  private:
    int at_;
    int error_number_;
};

TEST_F(FileTest, WritesAndReadsBack) {
    const std::string bytes(200'000, 'x');
    ASSERT_TRUE(write_file_durably(path("a"), bytes).ok());
    EXPECT_EQ(read_file(path("a")).value(), bytes);
    ASSERT_TRUE(write_file_durably(path("a"), "").ok());
    EXPECT_EQ(read_file(path("a")).value(), "");
    EXPECT_FALSE(file_exists(path("a.new")));
}

TEST_F(FileTest, MissingFileIsNotFound) {
    const auto result = read_file(path("none"));
    ASSERT_FALSE(result.ok());
    EXPECT_EQ(result.error().code, ErrorCode::kNotFound);
}

TEST_F(FileTest, CreatesAndRemovesTrees) {
    ASSERT_TRUE(create_directories_durably(path("x/y/z")).ok());
    ASSERT_TRUE(write_file_durably(path("x/y/z/f"), "12345").ok());
    EXPECT_EQ(directory_bytes(directory_), 5U);
    ASSERT_TRUE(remove_tree(path("x")).ok());
    EXPECT_FALSE(file_exists(path("x")));
    EXPECT_TRUE(remove_tree(path("x")).ok());
    EXPECT_TRUE(remove_file(path("x")).ok());
    EXPECT_EQ(directory_bytes(path("x")), 0U);
}

TEST_F(FileTest, FailsIfAParentIsAFile) {
    ASSERT_TRUE(write_file_durably(path("f"), "").ok());
    EXPECT_FALSE(create_directories_durably(path("f/g")).ok());
    EXPECT_FALSE(write_file_durably(path("f/g"), "").ok());
}

TEST_F(FileTest, SyncsFileBeforeRenameAndDirectoryAfter) {
    FailingObserver observer(-1, 0);
    install_file_observer(&observer);
    ASSERT_TRUE(write_file_durably(path("a"), "b").ok());
    const std::vector<FileStep> expected{FileStep::kWrite, FileStep::kSyncFile, FileStep::kRename,
                                         FileStep::kSyncDirectory};
    EXPECT_EQ(observer.done_, expected);
}

TEST_F(FileTest, FailureOfAnyStepLeavesOldOrNewContent) {
    for (int at = 0;; ++at) {
        ASSERT_TRUE(write_file_durably(path("a"), "old").ok());
        FailingObserver observer(at, ENOSPC);
        install_file_observer(&observer);
        const auto status = write_file_durably(path("a"), "new");
        install_file_observer(nullptr);
        const auto content = read_file(path("a")).value();
        if (status.ok()) {
            EXPECT_EQ(content, "new");
            EXPECT_EQ(at, 4);
            break;
        }
        EXPECT_EQ(status.error().code, ErrorCode::kInsufficientStorage);
        EXPECT_TRUE(content == "old" || content == "new");
    }
}

TEST_F(FileTest, CopiesCompletelyOrNotAtAll) {
    const std::string bytes(3'000'000, 'x');
    ASSERT_TRUE(write_file_durably(path("a"), bytes).ok());
    for (int at = 0;; ++at) {
        FailingObserver observer(at, EIO);
        install_file_observer(&observer);
        const auto copied = copy_file_durably(path("a"), path("b"));
        install_file_observer(nullptr);
        EXPECT_EQ(file_exists(path("b")), copied.ok());
        if (!copied.ok()) continue;
        EXPECT_EQ(at, 3);
        break;
    }
    EXPECT_EQ(read_file(path("b")).value(), bytes);
    int checks = 0;
    const auto stopped = copy_file_durably(path("a"), path("c"), [&checks]() -> Status {
        if (++checks < 3) return {};
        return Error{ErrorCode::kCancelled, "enough"};
    });
    ASSERT_FALSE(stopped.ok());
    EXPECT_EQ(stopped.error().code, ErrorCode::kCancelled);
    EXPECT_FALSE(file_exists(path("c")));
}

TEST_F(FileTest, RenamesWithoutReplacingAndExchangesPaths) {
    ASSERT_TRUE(write_file_durably(path("a"), "a").ok());
    ASSERT_TRUE(write_file_durably(path("b"), "b").ok());
    EXPECT_FALSE(rename_no_replace(path("a"), path("b")).ok());
    ASSERT_TRUE(exchange_paths(path("a"), path("b")).ok());
    EXPECT_EQ(read_file(path("a")).value(), "b");
    EXPECT_EQ(read_file(path("b")).value(), "a");
    ASSERT_TRUE(rename_no_replace(path("a"), path("c")).ok());
    EXPECT_EQ(read_file(path("c")).value(), "b");
    EXPECT_FALSE(file_exists(path("a")));
    EXPECT_FALSE(exchange_paths(path("a"), path("b")).ok());
}

}  // namespace
}  // namespace qdrantd::storage
