// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/protocol/replica_report_collector.hpp>

#include <algorithm>

#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/base/concurrency/gather.hpp>

namespace qdrantd::cluster {

namespace {

using MaybeReport = std::optional<replication::ReplicaReport>;

constexpr auto kAnswerTime = std::chrono::seconds(2);

MaybeReport report_in(const Result<std::string>& answer, const GlobalShardId& shard) {
    if (!answer.ok()) return std::nullopt;
    const auto standing = decode_peer_heartbeat(*answer);
    if (!standing.ok() || standing->shards.size() != 1 || standing->shards.front().shard != shard)
        return std::nullopt;
    return standing->shards.front().report;
}

}  // namespace

void ReplicaReportCollector::register_handlers(CallTable& table) {
    table.serve(CallKind::kReplicaReport,
                [this](PeerId, const std::string& body, Deadline, Reply<std::string> reply) {
                    std::string_view bytes = body;
                    const auto address = consume_address(bytes);
                    if (!address.ok()) return reply(address.error());
                    const GlobalShardId shard{address->uid, address->incarnation, address->shard};
                    PeerHeartbeat standing;
                    if (const auto report = deps_.here(shard))
                        standing.shards.push_back({shard, *report});
                    reply(encode(standing));
                });
}

void ReplicaReportCollector::ask(const GlobalShardId& shard, const std::vector<PeerId>& peers, Deadline deadline,
                      Reply<ReplicaReportMap> reply) const {
    auto gather = Gather<MaybeReport>::make(
        peers.size(),
        [peers, reply = std::move(reply)](Result<std::vector<MaybeReport>> answers) mutable {
            if (!answers.ok()) return reply(std::move(answers).error());
            ReplicaReportMap reports;
            for (std::size_t i = 0; i < peers.size(); ++i) {
                if (const auto& report = (*answers)[i]) reports[peers[i]] = *report;
            }
            reply(std::move(reports));
        });
    std::string body;
    append_address({shard.uid, shard.incarnation, shard.shard}, body);
    const auto within =
        Deadline::at(std::min(deadline.when(), Deadline::after(kAnswerTime).when()));
    std::size_t number = 0;
    for (const auto peer : peers) {
        auto part = gather->part(number++);
        if (peer == deps_.self) {
            part(deps_.here(shard));
            continue;
        }
        deps_.calls->call(
            peer, CallKind::kReplicaReport, body, within,
            [shard, part = std::move(part)](const Result<std::string>& answer) mutable {
                part(report_in(answer, shard));
            });
    }
}

}  // namespace qdrantd::cluster
