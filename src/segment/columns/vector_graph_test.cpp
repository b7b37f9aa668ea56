// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/vector_graph.hpp"

#include <algorithm>
#include <atomic>
#include <cmath>
#include <functional>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/vector/kernel_table.hpp>

namespace qdrantd::segment {
namespace {

constexpr std::uint32_t kGraphDimension = 64;
constexpr Slot kGraphSlots = 16'000;

/// Clustered unit vectors.
class ClusteredVectors {
  public:
    ClusteredVectors() : storage_(kGraphDimension, vec::make_anonymous_chunks()) {}

    [[nodiscard]] const vec::VectorStorage& vectors() const { return storage_; }
    [[nodiscard]] Slot size() const { return size_; }

    void append(Slot count) {
        for (Slot i = 0; i < count; ++i, ++size_) {
            ASSERT_TRUE(storage_.reserve(size_).ok());
            draw(storage_.mutable_row(size_));
        }
    }
    void draw(float* row) {
        constexpr std::uint64_t kCentres = 40;
        Random centre(random_.below(kCentres));
        float squared = 0;
        for (std::uint32_t i = 0; i < kGraphDimension; ++i) {
            row[i] = static_cast<float>(centre.unit() - 0.5 + 0.6 * (random_.unit() - 0.5));
            squared += row[i] * row[i];
        }
        for (std::uint32_t i = 0; i < kGraphDimension; ++i)
            row[i] /= std::sqrt(squared);
    }

  private:
    Random random_{20261};
    vec::VectorStorage storage_;
    Slot size_ = 0;
};

bool is_wanted(Slot slot) { return slot % 5 != 0; }

/// Indexes the wanted slots of `data` on two threads.
void index_all(VectorGraph& graph, const ClusteredVectors& data) {
    std::vector<std::jthread> threads;
    for (int i = 0; i < 2; ++i) {
        threads.emplace_back([&] {
            while (graph.indexed_end() < data.size())
                graph.index_pending(128, data.size(), is_wanted);
        });
    }
}

/// Returns how many of the ten nearest slots a search finds.
std::size_t count_found(const VectorGraph& graph, const ClusteredVectors& data,
                        const float* query) {
    constexpr std::size_t kTop = 10;
    std::vector<float> scores;
    for (Slot slot = 0; slot < data.size(); ++slot) {
        if (is_wanted(slot))
            scores.push_back(vec::kernels().dot(query, data.vectors().row(slot), kGraphDimension));
    }
    std::partial_sort(scores.begin(), scores.begin() + kTop, scores.end(), std::greater<>{});
    std::size_t found = 0;
    for (const auto& hit : graph.index().search(query, kTop, 100, {}))
        found += hit.raw >= scores[kTop - 1] ? 1U : 0U;
    return found;
}

TEST(BulkBuildPolicy, WaitsForALargerBacklogDuringIngest) {
    constexpr std::size_t kIndexed = 100'000;
    BulkBuildPolicy policy;
    EXPECT_FALSE(policy.is_due(100, 100, 90'000)) << "too few indexed slots for the quantizer";
    EXPECT_FALSE(policy.is_due(9000, 9000, 18'000)) << "the backlog is too small";
    EXPECT_TRUE(policy.is_due(kIndexed, 100'000, 150'000));
    EXPECT_FALSE(policy.is_due(kIndexed, 100'000, 130'000));
    EXPECT_FALSE(policy.is_due(kIndexed, 104'100, 134'000)) << "ingest continues";
    EXPECT_FALSE(policy.is_due(kIndexed, 107'000, 134'000)) << "ingest may continue";
    EXPECT_TRUE(policy.is_due(kIndexed, 108'200, 134'000)) << "ingest has stopped";
}

TEST(VectorGraph, BulkBuildsLargeBacklogsAndInsertsSmallOnes) {
    ClusteredVectors data;
    data.append(kGraphSlots);
    VectorGraph graph(index::HnswOptions(), data.vectors());
    index_all(graph, data);
    EXPECT_EQ(graph.indexed_end(), kGraphSlots);
    EXPECT_EQ(graph.index().size(), kGraphSlots - kGraphSlots / 5);
    data.append(100);
    index_all(graph, data);
    EXPECT_EQ(graph.indexed_end(), kGraphSlots + 100);
    std::size_t found = 0;
    std::vector<float> query(kGraphDimension);
    for (int i = 0; i < 50; ++i) {
        data.draw(query.data());
        found += count_found(graph, data, query.data());
    }
    EXPECT_GE(found, 480U);
}

TEST(VectorGraph, PauseExposesNoPartialInserts) {
    ClusteredVectors data;
    data.append(kGraphSlots);
    VectorGraph graph(index::HnswOptions(), data.vectors());
    const std::jthread worker([&] { index_all(graph, data); });
    for (Slot indexed_end = 0; indexed_end < kGraphSlots;) {
        const VectorGraph::Pause pause(graph);
        indexed_end = graph.indexed_end();
        for (Slot slot = indexed_end; slot < kGraphSlots; ++slot)
            ASSERT_FALSE(graph.index().contains(slot)) << slot << " of " << indexed_end;
        ASSERT_EQ(graph.index().size(), indexed_end - (indexed_end + 4) / 5);
    }
}

}  // namespace
}  // namespace qdrantd::segment
