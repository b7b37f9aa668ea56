// SPDX-License-Identifier: Apache-2.0
// What a peer tells another one of its copies of a collection's shards, and of transfers that it
// takes part in: for telemetry of the whole cluster. Thread safety: values, free functions.
// Errors: kFormat for damaged bytes. Format: docs/formats/peer-wire.md.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/cluster/services/collection_cluster.hpp>

namespace qdrantd::cluster {

struct ReplicaStatsReport {
    std::vector<std::pair<ShardId, ReplicaStats>> replicas;
    std::vector<std::pair<meta::TransferKey, std::string>> comments;
};

/// One life of a collection.
struct CollectionIncarnation {
    std::uint64_t uid = 0;
    std::uint64_t incarnation = 0;
};

std::string encode(const CollectionIncarnation& life);
Result<CollectionIncarnation> decode_collection_incarnation(std::string_view bytes);
std::string encode(const ReplicaStatsReport& told);
Result<ReplicaStatsReport> decode_replica_stats_report(std::string_view bytes);

/// Puts what `peer` told into `info`; what it knows of a transfer follows what others know.
void merge_replica_stats(CollectionClusterInfo& info, PeerId peer, const ReplicaStatsReport& told);

}  // namespace qdrantd::cluster
