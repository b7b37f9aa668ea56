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

constexpr std::uint32_t kDimension = 64;
constexpr Slot kAll = 16'000;

/// Unit vectors around some centres.
class Rows {
  public:
    Rows() : rows_(kDimension, vec::make_anonymous_chunks()) {}

    [[nodiscard]] const vec::VectorStorage& rows() const { return rows_; }
    [[nodiscard]] Slot size() const { return size_; }

    void append(Slot count) {
        for (Slot i = 0; i < count; ++i, ++size_) {
            ASSERT_TRUE(rows_.reserve(size_).ok());
            draw(rows_.mutable_row(size_));
        }
    }
    void draw(float* row) {
        constexpr std::uint64_t kCentres = 40;
        Random centre(random_.below(kCentres));
        float squared = 0;
        for (std::uint32_t i = 0; i < kDimension; ++i) {
            row[i] = static_cast<float>(centre.unit() - 0.5 + 0.6 * (random_.unit() - 0.5));
            squared += row[i] * row[i];
        }
        for (std::uint32_t i = 0; i < kDimension; ++i)
            row[i] /= std::sqrt(squared);
    }

  private:
    Random random_{20261};
    vec::VectorStorage rows_;
    Slot size_ = 0;
};

bool is_wanted(Slot slot) { return slot % 5 != 0; }

/// Links the wanted ones of `data` by two threads.
void index_all(VectorGraph& graph, const Rows& data) {
    std::vector<std::jthread> threads;
    for (int i = 0; i < 2; ++i) {
        threads.emplace_back([&] {
            while (graph.indexed_end() < data.size())
                graph.index_pending(128, data.size(), is_wanted);
        });
    }
}

/// How many of the ten nearest slots a search finds.
std::size_t count_found(const VectorGraph& graph, const Rows& data, const float* query) {
    constexpr std::size_t kTop = 10;
    std::vector<float> scores;
    for (Slot slot = 0; slot < data.size(); ++slot) {
        if (is_wanted(slot))
            scores.push_back(vec::kernels().dot(query, data.rows().row(slot), kDimension));
    }
    std::partial_sort(scores.begin(), scores.begin() + kTop, scores.end(), std::greater<>{});
    std::size_t found = 0;
    for (const auto& hit : graph.index().search(query, kTop, 100, {}))
        found += hit.raw >= scores[kTop - 1] ? 1U : 0U;
    return found;
}

TEST(BulkBuildPolicy, WaitsForMoreWhileSlotsKeepComing) {
    constexpr std::size_t kLinked = 100'000;
    BulkBuildPolicy timing;
    EXPECT_FALSE(timing.is_due(100, 100, 90'000)) << "no codes yet";
    EXPECT_FALSE(timing.is_due(9000, 9000, 18'000)) << "few wait";
    EXPECT_TRUE(timing.is_due(kLinked, 100'000, 150'000));
    EXPECT_FALSE(timing.is_due(kLinked, 100'000, 130'000));
    EXPECT_FALSE(timing.is_due(kLinked, 104'100, 134'000)) << "more have come";
    EXPECT_FALSE(timing.is_due(kLinked, 107'000, 134'000)) << "some may still come";
    EXPECT_TRUE(timing.is_due(kLinked, 108'200, 134'000)) << "none came for a while";
}

TEST(VectorGraph, LinksManySlotsTogetherAndTheRestOneByOne) {
    Rows data;
    data.append(kAll);
    VectorGraph graph(index::HnswOptions(), data.rows());
    index_all(graph, data);
    EXPECT_EQ(graph.indexed_end(), kAll);
    EXPECT_EQ(graph.index().size(), kAll - kAll / 5);
    data.append(100);
    index_all(graph, data);
    EXPECT_EQ(graph.indexed_end(), kAll + 100);
    std::size_t found = 0;
    std::vector<float> query(kDimension);
    for (int i = 0; i < 50; ++i) {
        data.draw(query.data());
        found += count_found(graph, data, query.data());
    }
    EXPECT_GE(found, 480U);
}

TEST(VectorGraph, PausesShowNothingHalfLinked) {
    Rows data;
    data.append(kAll);
    VectorGraph graph(index::HnswOptions(), data.rows());
    const std::jthread worker([&] { index_all(graph, data); });
    for (Slot indexed_end = 0; indexed_end < kAll;) {
        const VectorGraph::Pause pause(graph);
        indexed_end = graph.indexed_end();
        for (Slot slot = indexed_end; slot < kAll; ++slot)
            ASSERT_FALSE(graph.index().contains(slot)) << slot << " of " << indexed_end;
        ASSERT_EQ(graph.index().size(), indexed_end - (indexed_end + 4) / 5);
    }
}

}  // namespace
}  // namespace qdrantd::segment
