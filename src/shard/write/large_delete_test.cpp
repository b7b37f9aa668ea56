// SPDX-License-Identifier: Apache-2.0
// Tests that a delete of several mutations is atomic and keeps its place among the updates.
#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {
namespace {

/// The parameter selects a delete by filter instead of by id.
class LargeDeleteTest : public ::testing::TestWithParam<bool> {
  protected:
    using Response = std::future<Result<model::UpdateResult>>;
    static constexpr std::uint64_t kStored = 21'000;  // two mutations

    void SetUp() override {
        ASSERT_TRUE(Shard::destroy(directory_).ok());
        open();
        std::vector<model::Point> points;
        for (std::uint64_t id = 1; id <= kStored; ++id)
            points.push_back(test_point(id, 1));
        auto stored = send(*shard_, upsert(std::move(points)));
        writers_.run_all();
        ASSERT_TRUE(stored.get().ok());
    }
    void TearDown() override {
        install_fault_handler({});
        writers_.run_all();
        shard_.reset();
        ASSERT_TRUE(Shard::destroy(directory_).ok());
    }
    void open() {
        shard_.reset();
        auto options = env_.options(directory_);
        options.writers = &writers_;
        options.config.optimizers.indexing_threshold = 0;
        options.config.optimizers.deleted_threshold = 1;
        shard_ = Shard::open(std::move(options)).value();
    }
    Response delete_all() {
        if (GetParam()) return send(*shard_, model::DeletePoints{model::Filter{}});
        std::vector<model::PointId> ids;
        for (std::uint64_t id = 1; id <= kStored; ++id)
            ids.emplace_back(id);
        return send(*shard_, model::DeletePoints{std::move(ids)});
    }
    /// Calls `action` before the given batch, counted from 1, and fails the batch if it returns
    /// true.
    static void before_batch(int number, std::function<bool()> action) {
        const auto left = std::make_shared<int>(number);
        install_fault_handler([left, action = std::move(action)](std::string_view name) {
            return name == "shard.batch.before" && --*left == 0 && action();
        });
    }
    static std::uint64_t seq_of(Response& response) { return *response.get().value().operation_id; }
    [[nodiscard]] std::vector<std::uint64_t> stored_ids() const {
        std::vector<std::uint64_t> ids;
        const auto points = all_points(*shard_).value();
        for (const auto& [id, record] : points)
            ids.push_back(id.number());
        return ids;
    }

    const std::string directory_ = ::testing::TempDir() + "/large_delete_test";
    ShardTestEnv env_;
    ManualExecutor writers_;
    std::unique_ptr<Shard> shard_;
};

TEST_P(LargeDeleteTest, IsWrittenInOneBatch) {
    auto removal = delete_all();
    before_batch(2, [] { return true; });
    writers_.run_all();
    ASSERT_TRUE(removal.get().ok());
    EXPECT_TRUE(stored_ids().empty());
}

TEST_P(LargeDeleteTest, CompletesBeforeALaterUpsert) {
    auto removal = delete_all();
    auto later = send(*shard_, upsert({test_point(kStored, 2)}));
    writers_.run_all();
    EXPECT_LT(seq_of(removal), seq_of(later));
    EXPECT_EQ(stored_ids(), std::vector{kStored});
}

INSTANTIATE_TEST_SUITE_P(ByFilter, LargeDeleteTest, ::testing::Bool());

}  // namespace
}  // namespace qdrantd::shard
