// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/segment/live_points.hpp>
#include <qdrantd/segment/segment_compaction.hpp>

#include "segment/testing/segment_fixture.hpp"

namespace qdrantd::segment {
namespace {

constexpr std::uint32_t kCompactedDimension = 64;

/// The parameter selects multivectors.
class SegmentCompactionTest : public testing::TestWithParam<bool> {
  protected:
    static model::CollectionConfig config() {
        auto result = config_of(kCompactedDimension, model::Distance::kEuclid);
        result.params.vectors.by_name[""].multivector = GetParam();
        result.optimizers.indexing_threshold = 1;
        result.hnsw.full_scan_threshold = 1;
        return result;
    }
    static model::VectorValue vector_of(std::uint64_t id) {
        Random random(id);
        std::vector<float> values(kCompactedDimension * (GetParam() ? 1 + id % 2 : 1));
        for (auto& value : values)
            value = static_cast<float>(random.unit());
        if (GetParam()) return model::MultiVector{kCompactedDimension, std::move(values)};
        return values;
    }
    static bool has_vector(std::uint64_t id) { return id % 10 != 0; }

    /// Deletes every third point.
    void fill_source() {
        PutPoints put;
        RemovePoints remove;
        for (std::uint64_t id = 0; id < kCount; ++id) {
            put.points.push_back({model::PointId(id), {}, {}});
            if (has_vector(id)) put.points.back().vectors.push_back({"", vector_of(id)});
            if (id % 3 == 0) remove.ids.emplace_back(id);
        }
        source_.apply(put);
        source_.index_all();
        source_.apply(remove);
    }
    void compact() {
        SegmentCompaction compaction(*source_, *target_);
        PutPoints put;
        std::vector<Slot> new_slots;
        const auto add = [&](OpSeq, model::Point point) {
            put.points.push_back(std::move(point));
            return Status();
        };
        ASSERT_TRUE(source_->live_points().for_each_in_storage_order(add, &new_slots).ok());
        target_.apply(put);
        const auto slots = static_cast<Slot>(put.points.size());
        ASSERT_TRUE(compaction.offload_vectors(slots).ok());
        compaction.begin_graphs(new_slots, slots);
        while (compaction.work()) {
        }
        compaction.finish_graphs();
    }
    /// Counts the points that a search for their own vector does not return first.
    std::size_t count_missed() {
        std::size_t missed = 0;
        for (std::uint64_t id = 1; id < kCount; id += 21) {
            if (!has_vector(id)) continue;
            model::QueryRequest request;
            request.nearest = model::NearestQuery{vector_of(id)};
            request.limit = 1;
            const auto hits = target_->query(request, Deadline::never()).value();
            missed += numeric_ids(hits) == std::vector{id} ? 0U : 1U;
        }
        return missed;
    }

    static constexpr std::uint64_t kCount = 2100;
    SegmentFixture source_{config(), "_source"};
    SegmentFixture target_{config(), "_target"};
};

TEST_P(SegmentCompactionTest, CarriesTheGraphOver) {
    fill_source();
    compact();
    EXPECT_EQ(target_->index_some(0), 0U);
    EXPECT_EQ(count_missed(), 0U);
    target_.checkpoint(true);
    ASSERT_TRUE(target_.reopen().ok());
    EXPECT_EQ(target_->index_some(0), 0U);
    EXPECT_EQ(count_missed(), 0U);
}

TEST_P(SegmentCompactionTest, LeavesAGraphWithOtherSettingsToTheIndexer) {
    fill_source();
    target_.config().hnsw.m = 8;
    ASSERT_TRUE(target_->set_config(target_.config()).ok());
    compact();
    EXPECT_GT(target_->index_some(0), 0U);
    target_.index_all();
    EXPECT_EQ(count_missed(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Multivectors, SegmentCompactionTest, testing::Bool());

}  // namespace
}  // namespace qdrantd::segment
