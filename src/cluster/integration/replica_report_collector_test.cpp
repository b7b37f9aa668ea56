// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>

#include <future>

#include <gtest/gtest.h>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

constexpr PeerId kRequester(1);
constexpr PeerId kHolder(2);
constexpr PeerId kClosed(3);
constexpr PeerId kUnresponsive(4);
constexpr GlobalShardId kShard{7, 77, ShardId(1)};

replication::ReplicaReport report_at(std::uint64_t seq) {
    replication::ReplicaReport report;
    report.start = replication::ProcessStart(5);
    report.epoch = Epoch(2);
    report.appended = {Epoch(2), OpSeq(seq)};
    return report;
}

TEST(ReplicaReportCollector, CollectsReportsOfResponsivePeersOnly) {
    FakeCalls calls(kRequester);
    std::map<PeerId, CallTable> tables;
    const auto collector_on = [&calls](PeerId peer,
                                       std::optional<replication::ReplicaReport> report) {
        return ReplicaReportCollector({peer, &calls, [report](const GlobalShardId& shard) {
                                           return shard == kShard ? report : std::nullopt;
                                       }});
    };
    const auto requester = collector_on(kRequester, report_at(10));
    auto holder = collector_on(kHolder, report_at(20));
    auto closed = collector_on(kClosed, std::nullopt);
    holder.register_handlers(tables[kHolder]);
    closed.register_handlers(tables[kClosed]);
    for (auto& [peer, table] : tables)
        calls.handlers[peer] = &table;
    const auto collect = [&](const GlobalShardId& shard) {
        std::promise<ReplicaReportMap> promise;
        requester.collect(
            shard, {kRequester, kHolder, kClosed, kUnresponsive}, Deadline::never(),
            [&](Result<ReplicaReportMap> reports) { promise.set_value(*std::move(reports)); });
        return promise.get_future().get();
    };
    const auto collected = collect(kShard);
    ASSERT_EQ(collected.size(), 2U);
    EXPECT_EQ(collected.at(kRequester), report_at(10));
    EXPECT_EQ(collected.at(kHolder), report_at(20));
    EXPECT_TRUE(collect({7, 78, ShardId(1)}).empty());
}

}  // namespace
}  // namespace qdrantd::cluster
