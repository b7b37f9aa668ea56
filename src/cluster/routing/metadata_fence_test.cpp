// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/metadata_fence.hpp>

#include <atomic>
#include <condition_variable>
#include <deque>
#include <future>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

class MetadataFenceTest : public ::testing::Test {
  protected:
    MetadataFenceTest() {
        MetadataFence::Dependencies deps;
        deps.has_lease = [this] { return has_lease_.load(); };
        deps.without_quorum = [this] { return without_quorum_.load(); };
        deps.routes_current = [this](std::string_view name) {
            return name != "resharded" || rerouted_.load();
        };
        deps.barrier = [this](Deadline, Reply<std::uint64_t> reply) {
            const std::lock_guard lock(mutex_);
            barriers_.push_back(std::move(reply));
            barrier_started_.notify_all();
        };
        deps.executor = &executor_;
        deps.waiting_max = 3;
        fence_ = std::make_shared<MetadataFence>(std::move(deps));
    }
    ~MetadataFenceTest() override { fence_->stop(); }

    std::future<Status> wait(std::string_view name, Deadline deadline = Deadline::never()) {
        const auto promise = std::make_shared<std::promise<Status>>();
        fence_->wait(name, deadline,
                     [promise](Status status) { promise->set_value(std::move(status)); });
        return promise->get_future();
    }
    Reply<std::uint64_t> next_barrier() {
        std::unique_lock lock(mutex_);
        barrier_started_.wait(lock, [this] { return !barriers_.empty(); });
        auto reply = std::move(barriers_.front());
        barriers_.pop_front();
        return reply;
    }
    static bool is_pending(const std::future<Status>& result) {
        return result.wait_for(Duration::zero()) == std::future_status::timeout;
    }

    std::atomic<bool> has_lease_ = false;
    std::atomic<bool> without_quorum_ = false;
    std::atomic<bool> rerouted_ = false;
    std::mutex mutex_;
    std::condition_variable barrier_started_;
    std::deque<Reply<std::uint64_t>> barriers_;
    ThreadPool executor_{{.name = "fence"}};
    std::shared_ptr<MetadataFence> fence_;
};

TEST_F(MetadataFenceTest, OpensWithALeaseOrWithoutQuorum) {
    for (auto* reason : {&has_lease_, &without_quorum_}) {
        EXPECT_FALSE(fence_->is_open("docs"));
        auto request = wait("docs");
        *reason = true;
        EXPECT_TRUE(fence_->is_open("docs"));
        EXPECT_TRUE(request.get().ok());
        *reason = false;
    }
}

TEST_F(MetadataFenceTest, ABarrierReleasesOnlyRequestsThatArrivedBeforeIt) {
    auto early = wait("docs");
    auto first = next_barrier();
    auto late = wait("docs");
    first(std::uint64_t{7});
    EXPECT_TRUE(early.get().ok());
    next_barrier()(Error{ErrorCode::kTimeout, "no leader"});
    auto third = next_barrier();
    EXPECT_TRUE(is_pending(late));
    third(std::uint64_t{8});
    EXPECT_TRUE(late.get().ok());
}

TEST_F(MetadataFenceTest, OutdatedRoutesHoldUpOnlyTheirCollection) {
    has_lease_ = true;
    EXPECT_FALSE(fence_->is_open("resharded"));
    auto held = wait("resharded");
    EXPECT_TRUE(wait("docs").get().ok());
    EXPECT_TRUE(is_pending(held));
    rerouted_ = true;
    EXPECT_TRUE(held.get().ok());
}

TEST_F(MetadataFenceTest, BoundsWaitTimeAndWaiterCountAndFailsOnStop) {
    const auto expired = wait("docs", Deadline::after(std::chrono::milliseconds(1))).get();
    ASSERT_FALSE(expired.ok());
    EXPECT_EQ(expired.error().code, ErrorCode::kUnavailable);
    std::vector<std::future<Status>> waiting;
    for (int i = 0; i < 3; ++i)
        waiting.push_back(wait("docs"));
    EXPECT_FALSE(wait("docs").get().ok());
    EXPECT_TRUE(is_pending(waiting.back()));
    fence_->stop();
    for (auto& request : waiting)
        EXPECT_FALSE(request.get().ok());
    EXPECT_FALSE(wait("docs").get().ok());
}

}  // namespace
}  // namespace qdrantd::cluster
