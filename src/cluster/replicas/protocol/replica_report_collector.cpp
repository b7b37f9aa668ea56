// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>

#include <algorithm>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

namespace {

using MaybeReport = std::optional<replication::ReplicaReport>;

constexpr auto kReplicaReportTimeout = std::chrono::seconds(2);

MaybeReport extract_report(const Result<std::string>& response, const GlobalShardId& shard) {
    if (!response.ok()) return std::nullopt;
    const auto heartbeat = decode_peer_heartbeat(*response);
    if (!heartbeat.ok() || heartbeat->shards.size() != 1 ||
        heartbeat->shards.front().shard != shard)
        return std::nullopt;
    return heartbeat->shards.front().report;
}

}  // namespace

void ReplicaReportCollector::register_handlers(CallTable& table) {
    table.serve(CallKind::kReplicaReport,
                [this](PeerId, const std::string& body, Deadline, Reply<std::string> reply) {
                    std::string_view bytes = body;
                    const auto address = consume_address(bytes);
                    if (!address.ok()) return reply(address.error());
                    const GlobalShardId shard{address->uid, address->incarnation, address->shard};
                    PeerHeartbeat heartbeat;
                    if (const auto report = deps_.here(shard))
                        heartbeat.shards.push_back({shard, *report});
                    reply(encode(heartbeat));
                });
}

void ReplicaReportCollector::ask(const GlobalShardId& shard, const std::vector<PeerId>& peers,
                                 Deadline deadline, Reply<ReplicaReportMap> reply) const {
    auto gather = Gather<MaybeReport>::make(
        peers.size(),
        [peers, reply = std::move(reply)](Result<std::vector<MaybeReport>> responses) mutable {
            if (!responses.ok()) return reply(std::move(responses).error());
            ReplicaReportMap reports;
            for (std::size_t i = 0; i < peers.size(); ++i) {
                if (const auto& report = (*responses)[i]) reports[peers[i]] = *report;
            }
            reply(std::move(reports));
        });
    std::string body;
    append_address({shard.uid, shard.incarnation, shard.shard}, body);
    const auto call_deadline =
        Deadline::at(std::min(deadline.when(), Deadline::after(kReplicaReportTimeout).when()));
    std::size_t number = 0;
    for (const auto peer : peers) {
        auto part = gather->part(number++);
        if (peer == deps_.self) {
            part(deps_.here(shard));
            continue;
        }
        deps_.calls->call(
            peer, CallKind::kReplicaReport, body, call_deadline,
            [shard, part = std::move(part)](const Result<std::string>& response) mutable {
                part(extract_report(response, shard));
            });
    }
}

}  // namespace qdrantd::cluster
