// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>

#include <algorithm>

#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>

namespace qdrantd::cluster {

void ReplicaReportCollector::register_handlers(CallTable& table) {
    replica_calls::kReplicaReport.serve_inline(table, [this](PeerId, const auto& request) {
        PeerHeartbeat response;
        if (const auto report = deps_.local_report(request.shard))
            response.shards.push_back({request.shard, *report});
        return response;
    });
}

void ReplicaReportCollector::collect(const GlobalShardId& shard, const std::vector<PeerId>& peers,
                                     Deadline deadline, Reply<ReplicaReportMap> reply) const {
    constexpr auto kTimeout = std::chrono::seconds(2);
    ReplicaReportMap local;
    auto others = peers;
    if (std::erase(others, deps_.self) > 0) {
        if (const auto report = deps_.local_report(shard)) local[deps_.self] = *report;
    }
    replica_calls::kReplicaReport.broadcast(
        deps_.calls, others, {shard},
        Deadline::at(std::min(deadline.when(), Deadline::after(kTimeout).when())),
        [shard, reports = std::move(local), reply = std::move(reply)](const auto& all) mutable {
            for (const auto& [peer, response] : all) {
                if (response.ok() && response->shards.size() == 1 &&
                    response->shards.front().shard == shard)
                    reports[peer] = response->shards.front().report;
            }
            reply(std::move(reports));
        });
}

}  // namespace qdrantd::cluster
