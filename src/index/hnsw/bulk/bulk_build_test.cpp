// SPDX-License-Identifier: Apache-2.0
// Tests that bulk builds produce graphs as good as those of incremental inserts.
#include <qdrantd/index/hnsw_index.hpp>

#include <atomic>
#include <filesystem>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/base/fault_point.hpp>

#include "index/testing/hnsw_test_data.hpp"

namespace qdrantd::index {
namespace {

using model::Distance;
using test::TestVectors;

constexpr Slot kFirst = 2048;
constexpr Slot kAll = 5000;

std::vector<Slot> slots_between(Slot from, Slot to) {
    std::vector<Slot> slots(to - from);
    std::iota(slots.begin(), slots.end(), from);
    return slots;
}

void insert_singly(HnswIndex& index, Slot from, Slot to) {
    for (Slot slot = from; slot < to; ++slot)
        index.insert(slot);
}

void build_in_bulk(HnswIndex& index, Slot from, Slot to, unsigned threads = 1) {
    const auto batch = index.begin_bulk_build(slots_between(from, to));
    ASSERT_NE(batch, nullptr);
    {
        std::vector<std::jthread> workers;
        for (unsigned i = 0; i < threads; ++i) {
            workers.emplace_back([&batch] {
                while (batch->work()) {
                }
            });
        }
    }
    ASSERT_TRUE(index.commit_bulk_build(*batch));
}

double recall_at(TestVectors& data, const HnswIndex& index, std::size_t ef) {
    constexpr std::size_t kTop = 10;
    std::size_t correct = 0;
    std::size_t expected = 0;
    for (int i = 0; i < 50; ++i) {
        const float* query = data.query();
        const auto exact = data.exact(query, kTop);
        correct += test::count_correct(index.search(query, kTop, ef, {}), exact);
        expected += exact.size();
    }
    return static_cast<double>(correct) / static_cast<double>(expected);
}

HnswOptions options_of(Distance distance) {
    HnswOptions options;
    options.distance = distance;
    return options;
}

class BulkBuildRecall : public testing::TestWithParam<Distance> {};

TEST_P(BulkBuildRecall, MatchesIncrementalInserts) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    TestVectors data(72, GetParam(), seed);
    data.append_random(kAll);
    HnswIndex inserted(options_of(GetParam()), data.rows());
    insert_singly(inserted, 0, kAll);
    HnswIndex bulk_built(options_of(GetParam()), data.rows());
    insert_singly(bulk_built, 0, kFirst);
    build_in_bulk(bulk_built, kFirst, kAll, 2);
    EXPECT_EQ(bulk_built.size(), kAll);
    for (const std::size_t ef : {32U, 100U}) {
        EXPECT_GE(recall_at(data, bulk_built, ef), recall_at(data, inserted, ef) - 0.02)
            << "beam " << ef;
    }
    // Nearly every node must be reachable.
    std::size_t unreachable = 0;
    for (Slot slot = 0; slot < kAll; slot += 3) {
        const auto hits = bulk_built.search(data.rows().row(slot), 1, 64, {});
        unreachable +=
            GetParam() != Distance::kDot && (hits.empty() || hits[0].slot != slot) ? 1U : 0U;
    }
    EXPECT_LE(unreachable, kAll / 3 / 200);
}

INSTANTIATE_TEST_SUITE_P(Metrics, BulkBuildRecall,
                         testing::Values(Distance::kCosine, Distance::kDot, Distance::kEuclid),
                         [](const auto& metric) {
                             return metric.param == Distance::kCosine ? "Cosine"
                                    : metric.param == Distance::kDot  ? "Dot"
                                                                      : "Euclid";
                         });

/// Provides an index into which the first kFirst vectors have been inserted.
class BulkBuildTest : public testing::Test {
  protected:
    BulkBuildTest() {
        data_.append_random(kAll);
        insert_singly(index_, 0, kFirst);
    }

    const std::uint64_t seed_ = test::test_seed();
    const testing::ScopedTrace trace_{__FILE__, __LINE__, test::replay(seed_)};
    TestVectors data_{72, Distance::kCosine, seed_};
    HnswIndex index_{options_of(Distance::kCosine), data_.rows()};
};

TEST_F(BulkBuildTest, SupportsLaterInsertsAndSaving) {
    build_in_bulk(index_, kFirst, kAll - 500);
    insert_singly(index_, kAll - 500, kAll);
    EXPECT_GE(recall_at(data_, index_, 100), 0.97);
    const std::string path = testing::TempDir() + "batch-graph";
    ASSERT_TRUE(index_.save(path).ok());
    const auto loaded = HnswIndex::load(options_of(Distance::kCosine), data_.rows(), path);
    std::filesystem::remove(path);
    ASSERT_TRUE(loaded.ok()) << describe(loaded.error());
    EXPECT_EQ((*loaded)->size(), kAll);
}

TEST(BulkBuild, StoresEqualVectorsAsOneNode) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    TestVectors data(72, Distance::kCosine, seed);
    data.append_random(kFirst);
    const std::vector<float> duplicate(data.rows().row(7), data.rows().row(7) + 72);
    for (Slot slot = kFirst; slot < kAll; ++slot) {
        if (slot % 2 == 0) {
            data.append([&](float* row) { std::copy(duplicate.begin(), duplicate.end(), row); });
        } else {
            data.append_random();
        }
    }
    HnswIndex index(options_of(Distance::kCosine), data.rows());
    insert_singly(index, 0, kFirst);
    build_in_bulk(index, kFirst, kAll, 2);
    EXPECT_EQ(index.size(), kAll);
    EXPECT_GE(recall_at(data, index, 100), 0.97);
    EXPECT_EQ(index.search(duplicate.data(), 1400, 1400, {}).size(), 1400U);
}

/// Returns the fraction of vectors that a search for themselves finds. The vectors form tight
/// clusters of `size`, as texts from one template do.
double found_in_clusters(std::size_t size, std::uint64_t seed, bool in_batch) {
    TestVectors data(72, Distance::kCosine, seed);
    std::vector<float> centre(72);
    for (Slot slot = 0; slot < kAll; ++slot) {
        if (slot % size == 0) {
            for (float& number : centre)
                number = static_cast<float>(data.random().unit() - 0.5);
        }
        data.append([&](float* row) {
            for (std::size_t i = 0; i < centre.size(); ++i)
                row[i] = centre[i] + 0.1F * static_cast<float>(data.random().unit() - 0.5);
        });
    }
    HnswIndex index(options_of(Distance::kCosine), data.rows());
    insert_singly(index, 0, kFirst);
    if (in_batch) {
        build_in_bulk(index, kFirst, kAll);
    } else {
        insert_singly(index, kFirst, kAll);
    }
    std::size_t correct = 0;
    for (Slot slot = 0; slot < kAll; slot += 10) {
        const auto hits = index.search(data.rows().row(slot), 1, 64, {});
        correct += !hits.empty() && hits.front().slot == slot ? 1U : 0U;
    }
    return static_cast<double>(correct) / (kAll / 10.0);
}

TEST(HnswIndex, TightClustersAreReached) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    for (const std::size_t size : {5U, 12U, 40U, 200U}) {
        EXPECT_GE(found_in_clusters(size, seed, false), 0.98) << "inserted, clusters of " << size;
        EXPECT_GE(found_in_clusters(size, seed, true), 0.98) << "bulk build, clusters of " << size;
    }
}

// A zero vector is nearer to each vector than any other is, so it occludes their mutual edges.
TEST(HnswIndex, OutliersThatAreInsertedLaterAreReached) {
    constexpr Slot kBulkEnd = 8000;
    constexpr Slot kRows = 11'000;
    TestVectors data(100, Distance::kEuclid, 1);
    for (Slot slot = 0; slot < kRows; ++slot) {
        data.append([&](float* row) {
            const double size = slot % 200 == 0 ? 0 : 1 + data.random().unit() / 4;
            for (std::size_t i = 0; i < 100; ++i)
                row[i] = static_cast<float>(size * (data.random().unit() - 0.5));
        });
    }
    HnswIndex index(options_of(Distance::kEuclid), data.rows());
    insert_singly(index, 0, kFirst);
    build_in_bulk(index, kFirst, kBulkEnd);
    insert_singly(index, kBulkEnd, kRows);
    std::size_t unreachable = 0;
    for (Slot slot = kBulkEnd; slot < kBulkEnd + 1000; ++slot)
        unreachable += index.search(data.rows().row(slot), 1, 700, {}).front().raw < 0 ? 1U : 0U;
    EXPECT_LE(unreachable, 8U);
}

TEST(BulkBuild, VectorsThatOverflowAreReached) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    TestVectors data(72, Distance::kEuclid, seed);
    data.append_random(kFirst);
    for (Slot slot = kFirst; slot < kAll; ++slot) {
        if (slot % 300 == 0) {
            data.append(
                [&](float* row) { std::fill_n(row, 72, 1e20F * static_cast<float>(slot)); });
        } else {
            data.append_random();
        }
    }
    HnswIndex index(options_of(Distance::kEuclid), data.rows());
    insert_singly(index, 0, kFirst);
    build_in_bulk(index, kFirst, kAll);
    EXPECT_EQ(index.search(data.query(), kAll, kAll, {}).size(), kAll);
}

TEST(BulkBuild, LeavesNoStateBehindWhenOutOfMemory) {
    const std::uint64_t seed = test::test_seed();
    SCOPED_TRACE(test::replay(seed));
    TestVectors data(72, Distance::kCosine, seed);
    data.append_random(kFirst + 1);
    const std::vector<float> last(data.rows().row(kFirst), data.rows().row(kFirst) + 72);
    data.append([&](float* row) { std::copy(last.begin(), last.end(), row); });
    HnswIndex index(options_of(Distance::kCosine), data.rows());
    insert_singly(index, 0, kFirst);
    const auto batch = index.begin_bulk_build({kFirst + 1, kFirst});
    ASSERT_NE(batch, nullptr);
    install_fault_handler([](std::string_view name) { return name == "index.batch"; });
    while (batch->work()) {
    }
    install_fault_handler({});
    EXPECT_FALSE(index.commit_bulk_build(*batch));
    // The duplicate was deleted meanwhile and is never inserted.
    index.insert(kFirst);
    const auto hits = index.search(last.data(), 1, 64, {});
    ASSERT_EQ(hits.size(), 1U);
    EXPECT_EQ(hits.front().slot, kFirst);
}

TEST_F(BulkBuildTest, AllowsConcurrentSearches) {
    std::vector<float> query(data_.query(), data_.query() + 72);
    query.resize(data_.rows().stride());
    std::atomic<bool> done{false};
    std::size_t incomplete = 0;
    std::size_t searches = 0;
    std::jthread reader([&] {
        do {
            incomplete += index_.search(query.data(), 10, 64, {}).size() < 10 ? 1U : 0U;
            ++searches;
        } while (!done);
    });
    build_in_bulk(index_, kFirst, kAll);
    done = true;
    reader.join();
    EXPECT_GT(searches, 0U);
    EXPECT_EQ(incomplete, 0U);
}

TEST(BulkBuild, IsUnavailableWithoutSuitableQuantization) {
    TestVectors data(72, Distance::kManhattan, 1);
    data.append_random(kFirst);
    HnswIndex index(options_of(Distance::kManhattan), data.rows());
    insert_singly(index, 0, 2000);
    EXPECT_EQ(index.begin_bulk_build(slots_between(2000, kFirst)), nullptr);
    HnswIndex empty(options_of(Distance::kCosine), data.rows());
    EXPECT_EQ(empty.begin_bulk_build(slots_between(0, kFirst)), nullptr);
}

}  // namespace
}  // namespace qdrantd::index
