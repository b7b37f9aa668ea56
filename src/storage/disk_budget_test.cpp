// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/storage/disk_budget.hpp>

#include <gtest/gtest.h>

#include <qdrantd/base/deadline.hpp>

namespace qdrantd::storage {
namespace {

class DiskBudgetTest : public ::testing::Test {
  protected:
    static constexpr std::uint64_t kMebibyte = 1 << 20;

    void SetUp() override {
        ASSERT_TRUE(remove_tree(directory_).ok());
        ASSERT_TRUE(create_directories_durably(directory_).ok());
    }
    void TearDown() override { ASSERT_TRUE(remove_tree(directory_).ok()); }
    std::unique_ptr<DiskBudget> started(std::uint64_t initial_headroom = 4096) {
        auto budget = std::make_unique<DiskBudget>();
        budget->start(directory_, {.reserve_bytes = kMebibyte,
                                   .initial_headroom = initial_headroom,
                                   .reacquire_headroom = 4096,
                                   .free_bytes = [this](const std::string&) { return free_; }});
        return budget;
    }

    const std::string directory_ = ::testing::TempDir() + "/disk_budget_test";
    std::uint64_t free_ = 64 * kMebibyte;  // too little for the metadata reserve
};

class WriteReserveTest : public DiskBudgetTest {
  protected:
    void SetUp() override {
        DiskBudgetTest::SetUp();
        budget_ = started();
        if (directory_bytes(directory_) == 0) GTEST_SKIP() << "the directory is on tmpfs";
    }

    std::unique_ptr<DiskBudget> budget_;
};

TEST_F(WriteReserveTest, IsReleasedOnceAndReacquired) {
    EXPECT_EQ(directory_bytes(directory_), kMebibyte);
    EXPECT_TRUE(budget_->has_space(directory_, free_));
    EXPECT_FALSE(budget_->has_space(directory_, free_ + 1));
    const auto before = budget_->release_count();
    EXPECT_TRUE(budget_->release(before));
    EXPECT_EQ(directory_bytes(directory_), 0U);
    EXPECT_TRUE(budget_->is_released());
    EXPECT_FALSE(budget_->has_space(directory_, 0));
    // Another writer that failed before the release retries too.
    EXPECT_TRUE(budget_->release(before));
    EXPECT_EQ(budget_->release_count(), before + 1);
    const auto until = Deadline::after(std::chrono::seconds(20));
    while (budget_->is_released() && !until.passed())
        ASSERT_EQ(budget_->poll(directory_), free_);
    EXPECT_FALSE(budget_->is_released());
    EXPECT_EQ(directory_bytes(directory_), kMebibyte);
    EXPECT_FALSE(file_exists(directory_ + "/write-reserve.given"));
}

TEST_F(WriteReserveTest, StaysReleasedAcrossRestart) {
    EXPECT_FALSE(started()->is_released());
    EXPECT_TRUE(budget_->release(0));
    EXPECT_TRUE(started()->is_released());
}

TEST_F(WriteReserveTest, AdmitsReplicatedWritesUpToHalfWhileReleased) {
    EXPECT_TRUE(budget_->admit_replicated(kMebibyte));
    ASSERT_TRUE(budget_->release(0));
    EXPECT_TRUE(budget_->admit_replicated(kMebibyte / 2));
    EXPECT_FALSE(budget_->admit_replicated(1));
}

TEST_F(WriteReserveTest, RepeatsWorkOnlyIfItLackedSpace) {
    const auto runs_until_it_fails_with = [this](ErrorCode code) {
        int runs = 0;
        const auto status = budget_->run_with_reserve([&]() -> Status {
            ++runs;
            return Error{code, "failed"};
        });
        EXPECT_FALSE(status.ok());
        return runs;
    };
    EXPECT_EQ(runs_until_it_fails_with(ErrorCode::kIo), 1);
    EXPECT_FALSE(budget_->is_released());
    EXPECT_EQ(runs_until_it_fails_with(ErrorCode::kInsufficientStorage), 2);
    EXPECT_TRUE(budget_->is_released());
}

TEST_F(WriteReserveTest, ProbeThatFitsLeavesNoTrace) {
    EXPECT_TRUE(budget_->probe(directory_ + "/probe", 4096));
    EXPECT_EQ(directory_bytes(directory_), kMebibyte);
    EXPECT_FALSE(budget_->is_released());
}

TEST_F(DiskBudgetTest, HasNoWriteReserveWithoutHeadroomOrBeforeStart) {
    const auto budget = started(free_);
    EXPECT_EQ(directory_bytes(directory_), 0U);
    EXPECT_FALSE(budget->release(0));
    EXPECT_FALSE(budget->is_released());
    EXPECT_FALSE(DiskBudget().release(0));
}

TEST_F(DiskBudgetTest, AcquiresMetadataReserveWithAmpleSpaceAndReleasesOneFileAtATime) {
    constexpr std::uint64_t kNoWriteReserve = 1ULL << 60U;
    const auto budget = started(kNoWriteReserve);
    const auto reserved_with = [&](std::uint64_t free) {
        free_ = free;
        budget->maintain_metadata_reserve();
        return directory_bytes(directory_);
    };
    EXPECT_EQ(reserved_with(128 * kMebibyte - 1), 0U);
    EXPECT_EQ(reserved_with(128 * kMebibyte), 16 * kMebibyte);
    EXPECT_EQ(reserved_with(4 * kMebibyte), 16 * kMebibyte);
    EXPECT_EQ(reserved_with(0), 8 * kMebibyte);
    // The remaining file is found again after a restart.
    free_ = 4 * kMebibyte;
    const auto restarted = started(kNoWriteReserve);
    EXPECT_TRUE(restarted->release_metadata_reserve());
    EXPECT_FALSE(restarted->release_metadata_reserve());
    EXPECT_EQ(directory_bytes(directory_), 0U);
}

/// A quota rejects writes although the file system reports free space.
TEST_F(DiskBudgetTest, OnlyAFailedMetadataWriteReleasesTheMetadataReserve) {
    free_ = 128 * kMebibyte;
    const auto budget = started(1ULL << 60U);
    EXPECT_FALSE(budget->release_for(directory_ + "/collections/1/0/store/000004.log", 0));
    EXPECT_EQ(directory_bytes(directory_), 16 * kMebibyte);
    for (const bool released : {true, true, false})
        EXPECT_EQ(budget->release_for(directory_ + "/meta/000004.log", 0), released);
    EXPECT_EQ(directory_bytes(directory_), 0U);
}

TEST_F(DiskBudgetTest, RequiresFreeSpaceForFilesAndHeadroom) {
    EXPECT_TRUE(require_free_space(directory_, 1, 1).ok());
    EXPECT_EQ(require_free_space(directory_, UINT64_MAX).error().code,
              ErrorCode::kInsufficientStorage);
    EXPECT_FALSE(require_free_space(directory_, 0, 1ULL << 60U).ok());
}

}  // namespace
}  // namespace qdrantd::storage
