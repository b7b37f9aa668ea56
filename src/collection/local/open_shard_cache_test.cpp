// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/open_shard_cache.hpp>

#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/memory/memory_budget.hpp>

namespace qdrantd::collection {
namespace {

constexpr std::size_t kFiles = OpenShardCache::kInitialFilesEstimate;

class FakeClosableShard final : public ClosableShard,
                                public std::enable_shared_from_this<FakeClosableShard> {
  public:
    Status open(OpenShardCache& shards) {
        QD_ASSIGN(registration_, shards.enter(weak_from_this()));
        is_open = true;
        use(shards);
        return {};
    }
    void use(const OpenShardCache& shards) { last_used_ = shards.tick(); }
    bool close_if_idle() override {
        if (busy || !is_open) return false;
        is_open = false;
        registration_ = {};
        return true;
    }
    [[nodiscard]] std::uint64_t last_used() const override { return last_used_; }
    [[nodiscard]] std::size_t open_files() override { return is_open ? files.load() : 0; }
    [[nodiscard]] std::uint64_t memory_bytes() override { return memory; }

    [[nodiscard]] bool is_pinned_open() const override { return busy; }

    std::atomic<bool> is_open = false;
    std::atomic<bool> busy = false;
    std::atomic<std::size_t> files = kFiles;
    std::atomic<std::uint64_t> memory = 0;

  private:
    std::atomic<std::uint64_t> last_used_ = 0;
    OpenShardCache::Registration registration_;
};

class OpenShardCacheTest : public ::testing::Test {
  protected:
    /// Sets the limits as numbers of shards.
    void limit(std::size_t soft_limit, std::size_t hard_limit,
               Duration wait_timeout = Duration::zero()) {
        shards_ = OpenShardCache::make(
            {soft_limit * kFiles, hard_limit * kFiles, 1000, wait_timeout}, closers_);
    }
    void open(std::size_t number) {
        for (std::size_t i = 0; i < number; ++i) {
            all_.push_back(std::make_shared<FakeClosableShard>());
            ASSERT_TRUE(all_.back()->open(*shards_).ok());
        }
    }
    std::vector<std::size_t> opened() const {
        std::vector<std::size_t> numbers;
        for (std::size_t i = 0; i < all_.size(); ++i) {
            if (all_[i]->is_open) numbers.push_back(i);
        }
        return numbers;
    }

    using Numbers = std::vector<std::size_t>;
    ManualExecutor closers_;
    std::shared_ptr<OpenShardCache> shards_;
    std::vector<std::shared_ptr<FakeClosableShard>> all_;
};

TEST_F(OpenShardCacheTest, MemoryPressureClosesSmallUnusedShards) {
    limit(100, 100);
    open(4);
    all_[0]->memory = 500;
    memory_budget().reconcile(1000, 700);
    shards_->run_eviction();
    EXPECT_EQ(opened(), (Numbers{0, 1, 2, 3}));
    all_[1]->use(*shards_);
    shards_->run_eviction();
    EXPECT_EQ(opened(), (Numbers{0, 1}));
    open(1);
    EXPECT_EQ(opened(), (Numbers{0, 4}));
    memory_budget().reconcile(0, 0);
}

TEST_F(OpenShardCacheTest, EvictsLeastRecentlyUsedShardFirst) {
    limit(4, 8);
    open(4);
    all_[0]->use(*shards_);
    open(1);
    EXPECT_EQ(opened(), (Numbers{0, 2, 3, 4}));
    open(1);
    EXPECT_EQ(opened(), (Numbers{0, 3, 4, 5}));
    EXPECT_EQ(shards_->count(), 4U);
}

TEST_F(OpenShardCacheTest, KeepsBusyShardsOpenAndRejectsAtHardLimit) {
    limit(2, 3);
    open(2);
    for (const auto& shard : all_)
        shard->busy = true;
    open(1);
    all_[2]->busy = true;
    EXPECT_EQ(opened(), (Numbers{0, 1, 2}));
    const auto late = std::make_shared<FakeClosableShard>();
    const auto rejected = late->open(*shards_);
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kUnavailable);
    EXPECT_EQ(shards_->count(), 3U);  // the rejected shard left no entry
    all_[1]->busy = false;
    EXPECT_TRUE(late->open(*shards_).ok());
    EXPECT_EQ(opened(), (Numbers{0, 2}));
}

TEST_F(OpenShardCacheTest, WaitsForCapacity) {
    limit(1, 1, std::chrono::seconds(60));
    open(1);
    all_[0]->busy = true;
    const auto late = std::make_shared<FakeClosableShard>();
    std::thread opener([&] { EXPECT_TRUE(late->open(*shards_).ok()); });
    while (shards_->count() < 2)
        std::this_thread::yield();
    EXPECT_FALSE(late->is_open);
    all_[0]->busy = false;
    opener.join();
    EXPECT_EQ(opened(), Numbers{});
}

TEST_F(OpenShardCacheTest, EvictsInBackgroundWhenNearlyFull) {
    limit(16, 20);
    open(14);
    EXPECT_FALSE(closers_.run_one());
    open(1);
    EXPECT_EQ(shards_->count(), 15U);
    const auto deadline = Deadline::after(std::chrono::seconds(5));
    while (!closers_.run_one() && !deadline.passed())
        std::this_thread::yield();
    EXPECT_EQ(shards_->count(), 12U);
    EXPECT_EQ(opened().front(), 3U);
}

TEST_F(OpenShardCacheTest, CountsActualFilesOfLargeShards) {
    limit(16, 20);
    open(4);
    EXPECT_TRUE(shards_->has_capacity());
    all_[3]->files = 12 * kFiles;
    shards_->run_eviction();
    EXPECT_EQ(opened(), Numbers{3});  // the others were used less recently
    EXPECT_FALSE(shards_->has_capacity());
    EXPECT_TRUE(shards_->could_keep_open(20));
    all_[3]->busy = true;
    EXPECT_TRUE(shards_->could_keep_open(8));
    EXPECT_FALSE(shards_->could_keep_open(9));
}

TEST_F(OpenShardCacheTest, LimitsNumberOfOpenShards) {
    shards_ = OpenShardCache::make({1000, 1000, 8, Duration::zero()}, closers_);
    open(12);
    EXPECT_EQ(opened(), (Numbers{4, 5, 6, 7, 8, 9, 10, 11}));
}

TEST_F(OpenShardCacheTest, EvictsNothingAfterStop) {
    limit(16, 20);
    open(15);
    shards_->stop();
    closers_.run_all();
    EXPECT_EQ(shards_->count(), 15U);
}

}  // namespace
}  // namespace qdrantd::collection
