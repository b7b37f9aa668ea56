// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/metrics/request_statistics.hpp>

#include <thread>

#include <gtest/gtest.h>

namespace qdrantd::metrics {
namespace {

using std::chrono::milliseconds;

constexpr std::string_view kSearch = "/search";
constexpr std::string_view kPost = "POST";

RequestSample sample(std::string_view collection, int status = 200,
                     Duration latency = milliseconds(2)) {
    return {kPost, kSearch, status, status == 200, collection, latency};
}

/// Returns the statistics of one collection and status.
LatencyStatistics latency_of(const RequestStatistics& statistics, std::string_view collection,
                             int status = 200) {
    for (const auto& series : statistics.read_by_collection()) {
        if (series.collection == collection && series.status == status) return series.latency;
    }
    return {};
}

TEST(RequestStatisticsTest, CountsByEndpointAndStatus) {
    RequestStatistics statistics;
    statistics.record(sample("a"));
    statistics.record(sample("b"));
    statistics.record(sample("a", 404));
    statistics.record({"GET", "/", 200, true, {}, milliseconds(1)});
    const auto all = statistics.read();
    ASSERT_EQ(all.size(), 3U);
    EXPECT_EQ(all[0].endpoint, "/");
    EXPECT_EQ(all[1].endpoint, kSearch);
    EXPECT_EQ(all[1].method, kPost);
    EXPECT_EQ(all[1].status, 200);
    EXPECT_EQ(all[1].collection, "");
    EXPECT_EQ(all[1].latency.count, 2U);
    EXPECT_EQ(all[2].status, 404);
    EXPECT_EQ(latency_of(statistics, "a").count, 1U);
    EXPECT_EQ(latency_of(statistics, "a", 404).count, 1U);
    EXPECT_EQ(latency_of(statistics, "b").count, 1U);
}

TEST(RequestStatisticsTest, AveragesTheLast128) {
    RequestStatistics statistics;
    statistics.record(sample({}, 200, milliseconds(900)));
    for (int i = 0; i < 64; ++i)
        statistics.record(sample({}, 200, milliseconds(10)));
    EXPECT_EQ(statistics.read()[0].latency.average, (900'000U + 64 * 10'000U) / 65);
    for (int i = 0; i < 64; ++i)
        statistics.record(sample({}, 200, milliseconds(20)));
    const auto latency = statistics.read()[0].latency;
    EXPECT_EQ(latency.average, 15'000U);
    EXPECT_EQ(latency.shortest, 10'000U);
    EXPECT_EQ(latency.longest, 900'000U);
    EXPECT_EQ(latency.total, 900'000U + 64 * 30'000U);
}

TEST(RequestStatisticsTest, CountsLatenciesInBuckets) {
    RequestStatistics statistics;
    for (const auto latency :
         {milliseconds(1), milliseconds(2), milliseconds(5), milliseconds(70'000)})
        statistics.record(sample({}, 200, latency));
    const auto buckets = statistics.read()[0].latency.buckets;
    EXPECT_EQ(buckets[0], 1U);  // upper bounds are inclusive
    EXPECT_EQ(buckets[1], 2U);
    EXPECT_EQ(buckets.back(), 1U);
}

TEST(RequestStatisticsTest, GroupsCollectionsWithoutASuccessfulRequest) {
    RequestStatistics statistics;
    for (const auto* name : {"x1", "x2", "later"})
        statistics.record(sample(name, 404));
    EXPECT_EQ(latency_of(statistics, kOtherCollections, 404).count, 3U);
    EXPECT_EQ(statistics.read_by_collection().size(), 1U);
    statistics.record(sample("later"));
    statistics.record(sample("later", 404));
    EXPECT_EQ(latency_of(statistics, "later", 404).count, 1U);
}

TEST(RequestStatisticsTest, LimitsSeriesAndEvictsIdleCollections) {
    ManualClock clock;
    RequestStatistics statistics({2, std::chrono::hours(1)}, clock);
    for (const auto* name : {"a", "b", "c", "d"})
        statistics.record(sample(name));
    EXPECT_EQ(latency_of(statistics, "a").count, 1U);
    EXPECT_EQ(latency_of(statistics, "c").count, 0U);
    EXPECT_EQ(latency_of(statistics, kOtherCollections).count, 2U);
    clock.advance(std::chrono::minutes(50));
    statistics.record(sample("b"));
    clock.advance(std::chrono::minutes(20));
    statistics.record(sample("e"));  // evicts "a"
    EXPECT_EQ(latency_of(statistics, "a").count, 0U);
    EXPECT_EQ(latency_of(statistics, "b").count, 2U);
    EXPECT_EQ(latency_of(statistics, "e").count, 1U);
    EXPECT_EQ(statistics.read()[0].latency.count, 6U);
}

TEST(RequestStatisticsTest, CountsAllRequestsFromConcurrentThreads) {
    RequestStatistics statistics;
    constexpr int kThreads = 8;
    constexpr int kPerThread = 2000;
    std::vector<std::thread> threads;
    for (int i = 0; i < kThreads; ++i) {
        threads.emplace_back([&] {
            for (int j = 0; j < kPerThread; ++j)
                statistics.record(sample(j % 2 == 0 ? "even" : "odd"));
        });
    }
    for (auto& thread : threads)
        thread.join();
    EXPECT_EQ(statistics.read()[0].latency.count, kThreads * kPerThread);
    EXPECT_EQ(latency_of(statistics, "odd").count, kThreads * kPerThread / 2);
}

}  // namespace
}  // namespace qdrantd::metrics
