// SPDX-License-Identifier: Apache-2.0
// The report that a peer sends about its replicas of a collection and the transfers that it takes
// part in, for cluster telemetry. The format is in docs/formats/peer-wire.md.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/cluster/services/collection_cluster.hpp>

namespace qdrantd::cluster {

struct ReplicaStatsReport {
    std::vector<std::pair<ShardId, ReplicaStats>> replicas;
    std::vector<std::pair<meta::TransferKey, std::string>> comments;
};

/// Identifies one incarnation of a collection.
struct CollectionIncarnation {
    std::uint64_t uid = 0;
    std::uint64_t incarnation = 0;
};

void serialize(WireCodec& codec, CollectionIncarnation& id);
void serialize(WireCodec& codec, ReplicaStatsReport& report);

/// Merges the report of `peer` into `info`. Its transfer comments are joined with those of other
/// peers.
void merge_replica_stats(CollectionClusterInfo& info, PeerId peer,
                         const ReplicaStatsReport& report);

}  // namespace qdrantd::cluster
