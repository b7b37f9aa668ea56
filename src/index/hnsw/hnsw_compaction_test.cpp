// SPDX-License-Identifier: Apache-2.0
// Tests that a compacted index is as good as a new one, by comparison with exact search.
#include <qdrantd/index/hnsw_compaction.hpp>

#include <cstdio>
#include <cstring>
#include <numeric>
#include <thread>

#include <gtest/gtest.h>

#include <qdrantd/base/memory/memory_budget.hpp>

#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index {
namespace {

/// An index whose vectors are replaced by each compaction.
class CompactedIndex {
  public:
    static constexpr std::uint32_t kDimension = 48;

    explicit CompactedIndex(model::Distance distance = model::Distance::kCosine)
        : source(kDimension, distance, test::test_seed()) {
        options.distance = distance;
        data = make_data();
        index = std::make_unique<HnswIndex>(options, data->rows());
    }

    Slot append(const float* vector) { return append_to(*data, vector); }
    void insert_random(Slot count) {
        for (Slot i = 0; i < count; ++i)
            index->insert(append(source.query()));
    }
    /// Shuffles the slots that `keeps` accepts. Returns false if the graph was not carried over.
    bool compact(const std::function<bool(Slot)>& keeps) {
        std::vector<Slot> order(data->size());
        std::iota(order.begin(), order.end(), 0U);
        std::shuffle(order.begin(), order.end(), source.random());
        auto next = make_data();
        new_slots.assign(order.size(), kNoSlot);
        for (const Slot old : order) {
            if (keeps(old)) new_slots[old] = append_to(*next, data->rows().row(old));
        }
        const auto compaction = HnswCompaction::begin(*index, options, next->rows(), new_slots);
        if (compaction == nullptr) return false;
        const auto work = [&] {
            while (compaction->work()) {
            }
        };
        std::thread second(work);
        work();
        second.join();
        index = compaction->finish();
        data = std::move(next);
        EXPECT_EQ(index->size(), compaction->indexed_end());
        for (Slot slot = compaction->indexed_end(); slot < data->size(); ++slot)
            index->insert(slot);
        return true;
    }
    /// Returns by how much the recall is below that of a new index.
    double recall_loss() {
        constexpr int kQueries = 300;
        HnswIndex fresh(options, data->rows());
        for (Slot slot = 0; slot < data->size(); ++slot)
            fresh.insert(slot);
        double loss = 0;
        for (int i = 0; i < kQueries; ++i) {
            const float* query = source.query();
            const auto exact = data->exact(query, 10);
            loss +=
                static_cast<double>(test::count_correct(fresh.search(query, 10, 48, {}), exact));
            loss -=
                static_cast<double>(test::count_correct(index->search(query, 10, 48, {}), exact));
        }
        return loss / kQueries / 10;
    }
    /// Counts the vectors that a search for themselves does not find.
    [[nodiscard]] std::size_t unreachable() const {
        std::size_t count = 0;
        for (Slot slot = 0; slot < data->size(); ++slot) {
            const auto hits = index->search(data->rows().row(slot), 4, 64, {});
            count += std::ranges::find(hits, slot, &ScoredSlot::slot) == hits.end() ? 1U : 0U;
        }
        return count;
    }

    test::TestVectors source;  // draws vectors and queries
    HnswOptions options;
    std::unique_ptr<test::TestVectors> data;
    std::unique_ptr<HnswIndex> index;
    std::vector<Slot> new_slots;

  private:
    [[nodiscard]] std::unique_ptr<test::TestVectors> make_data() const {
        // Cosine would normalize the vectors again, which changes their last bits.
        const bool is_cosine = options.distance == model::Distance::kCosine;
        return std::make_unique<test::TestVectors>(
            kDimension, is_cosine ? model::Distance::kDot : options.distance, 1);
    }
    static Slot append_to(test::TestVectors& to, const float* vector) {
        return to.append([&](float* row) { std::memcpy(row, vector, kDimension * sizeof(float)); });
    }
};

class HnswCompactionChurn : public testing::TestWithParam<model::Distance> {};

TEST_P(HnswCompactionChurn, KeepsTheRecallOfANewIndex) {
    SCOPED_TRACE(test::replay(test::test_seed()));
    CompactedIndex graph(GetParam());
    for (int round = 0; round < 6; ++round) {
        graph.insert_random(3000 - graph.data->size());
        ASSERT_TRUE(graph.compact([](Slot slot) { return slot % 3 != 0; }));
    }
    EXPECT_LE(graph.recall_loss(), 0.01);
}

INSTANTIATE_TEST_SUITE_P(Metrics, HnswCompactionChurn,
                         testing::Values(model::Distance::kCosine, model::Distance::kDot,
                                         model::Distance::kEuclid, model::Distance::kManhattan));

TEST(HnswCompaction, ConnectsTheSurvivorsOfADeletedRegion) {
    CompactedIndex graph;
    graph.insert_random(4000);
    ASSERT_TRUE(graph.compact(
        [&](Slot slot) { return graph.data->rows().row(slot)[0] > 0 || slot % 50 == 0; }));
    EXPECT_LE(graph.unreachable(), 2U);
    EXPECT_LE(graph.recall_loss(), 0.01);
}

TEST(HnswCompaction, KeepsDuplicatesOfDeletedNodesAndInsertsUnindexedSlots) {
    CompactedIndex graph;
    graph.insert_random(2000);
    for (Slot i = 0; i < 600; ++i)
        graph.index->insert(graph.append(graph.data->rows().row(i % 300)));
    for (Slot i = 0; i < 200; ++i)
        graph.append(graph.source.query());
    ASSERT_TRUE(graph.compact([](Slot slot) { return slot >= 200; }));
    EXPECT_EQ(graph.index->size(), 2600U);
    EXPECT_LE(graph.unreachable(), 2U);
    // Loading checks that every edge leads to a node of its level.
    const std::string path = testing::TempDir() + "/compacted_graph";
    ASSERT_TRUE(graph.index->save(path).ok());
    EXPECT_TRUE(HnswIndex::load(graph.options, graph.data->rows(), path).ok());
    std::remove(path.c_str());
}

TEST(HnswCompaction, CopiesTheQuantizedVectors) {
    CompactedIndex graph;
    graph.insert_random(2000);
    const float* query = graph.source.query();
    std::vector<float> before;
    for (Slot slot = 0; slot < 2000; ++slot)
        before.push_back(graph.index->scorer(query)->raw(slot));
    ASSERT_TRUE(graph.compact([](Slot slot) { return slot % 4 != 0; }));
    EXPECT_EQ(graph.index->quantize_some(0), 0U);
    const auto scorer = graph.index->scorer(query);
    for (Slot old = 1; old < 2000; old += 2)
        ASSERT_EQ(scorer->raw(graph.new_slots[old]), before[old]) << old;
}

TEST(HnswCompaction, BuildsNoDuplicateTableForAnIndexWithoutEdges) {
    CompactedIndex graph;
    graph.options.linked = false;
    graph.index = std::make_unique<HnswIndex>(graph.options, graph.data->rows());
    graph.insert_random(3000);
    ASSERT_TRUE(graph.compact([](Slot slot) { return slot % 4 != 0; }));
    const auto before = graph.index->memory().edges;
    graph.insert_random(1);
    EXPECT_LT(graph.index->memory().edges, before + 1024);
}

TEST(HnswCompaction, DeclinesIfLittleRemainsOrTheOptionsDiffer) {
    CompactedIndex graph;
    graph.insert_random(3600);
    EXPECT_FALSE(graph.compact([](Slot slot) { return slot % 3 == 0; }));
    graph.options.m = 8;
    EXPECT_FALSE(graph.compact([](Slot) { return true; }));
}

TEST(HnswMemory, SearchesDoNotNoticeSpillingAndRestoring) {
    CompactedIndex graph;
    graph.insert_random(1500);
    const auto finds_itself = [&](Slot slot) {
        return graph.index->search(graph.data->rows().row(slot), 1, 64, {}).at(0).slot == slot;
    };
    const std::jthread searcher([&](const std::stop_token& stop) {
        while (!stop.stop_requested())
            ASSERT_TRUE(finds_itself(7));
    });
    int spilled = 0;
    while (graph.index->spill_some(testing::TempDir()).value())
        ++spilled;
    EXPECT_EQ(spilled, 2) << "one region each of edges and of quantized vectors";
    graph.insert_random(1000);
    while (graph.index->restore_some().value())
        --spilled;
    EXPECT_EQ(spilled, 0);
    graph.insert_random(500);
    EXPECT_LE(graph.unreachable(), 2U);
    EXPECT_FALSE(graph.index->spill_some("/no/such/directory").ok());
}

TEST(HnswMemory, BulkBuildsTakeOnlyWhatTheBudgetAllows) {
    CompactedIndex graph;
    graph.insert_random(2048);
    memory_budget().reconcile(1000UL << 20U, 300UL << 20U);
    EXPECT_EQ(graph.index->bulk_build_slots_max(50'000), 50'000U);
    const auto taken = graph.index->bulk_build_slots_max(4'000'000);
    memory_budget().reconcile(1000UL << 20U, 800UL << 20U);
    EXPECT_EQ(graph.index->bulk_build_slots_max(50'000), 0U);
    memory_budget().reconcile(0, 0);
    EXPECT_GT(taken, 90'000U);
    EXPECT_LT(taken, 140'000U);
}

}  // namespace
}  // namespace qdrantd::index
