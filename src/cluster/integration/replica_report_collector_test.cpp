// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>

#include <future>

#include <gtest/gtest.h>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

constexpr PeerId kAsker(1);
constexpr PeerId kHolder(2);
constexpr PeerId kClosed(3);
constexpr PeerId kSilent(4);
constexpr GlobalShardId kShard{7, 77, ShardId(1)};

replication::ReplicaReport report_at(std::uint64_t seq) {
    replication::ReplicaReport report;
    report.start = replication::ProcessStart(5);
    report.epoch = Epoch(2);
    report.appended = {Epoch(2), OpSeq(seq)};
    return report;
}

TEST(ReplicaReportCollector, WhoAnswersIsToldAndOthersAreLeftOut) {
    FakeCalls line(kAsker);
    std::map<PeerId, CallTable> tables;
    const auto of = [&line](PeerId peer, std::optional<replication::ReplicaReport> report) {
        return ReplicaReportCollector({peer, &line, [report](const GlobalShardId& shard) {
                                return shard == kShard ? report : std::nullopt;
                            }});
    };
    const auto asker = of(kAsker, report_at(10));
    auto holder = of(kHolder, report_at(20));
    auto closed = of(kClosed, std::nullopt);
    holder.register_handlers(tables[kHolder]);
    closed.register_handlers(tables[kClosed]);
    for (auto& [peer, table] : tables)
        line.handlers[peer] = &table;
    const auto ask = [&](const GlobalShardId& shard) {
        std::promise<ReplicaReportMap> told;
        asker.ask(shard, {kAsker, kHolder, kClosed, kSilent}, Deadline::never(),
                  [&](Result<ReplicaReportMap> reports) { told.set_value(*std::move(reports)); });
        return told.get_future().get();
    };
    const auto told = ask(kShard);
    ASSERT_EQ(told.size(), 2U);
    EXPECT_EQ(told.at(kAsker), report_at(10));
    EXPECT_EQ(told.at(kHolder), report_at(20));
    EXPECT_TRUE(ask({7, 78, ShardId(1)}).empty());
}

}  // namespace
}  // namespace qdrantd::cluster
