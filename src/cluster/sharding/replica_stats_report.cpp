// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/replica_stats_report.hpp"

#include <algorithm>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kReportVersion = 1;

/// Returns where the target's part of a comment begins, or the comment's size if it has none.
std::size_t target_part(std::string_view comment) {
    return std::min({comment.find("downloading ("), comment.find("restoring ("), comment.size()});
}

/// A comment has at most one part from the sender, followed by one from the target. If the source
/// is not the primary, both report a stage; the primary sends the data, so its report wins.
std::string join_comments(std::string_view existing, std::string_view added, bool from_source) {
    constexpr std::string_view kSeparator = " | ";
    auto sender = existing.substr(0, target_part(existing));
    auto target = existing.substr(sender.size());
    if (sender.ends_with(kSeparator)) sender.remove_suffix(kSeparator.size());
    if (target_part(added) == 0) {
        target = added;
    } else if (sender.empty() || !from_source) {
        sender = added;
    }
    std::string joined(sender);
    if (!sender.empty() && !target.empty()) joined += kSeparator;
    joined += target;
    return joined;
}

}  // namespace

void serialize(WireCodec& codec, CollectionIncarnation& id) {
    codec.constant(kReportVersion);
    codec.varint(id.uid);
    codec.u64(id.incarnation);
    codec.require_end();
}

void serialize(WireCodec& codec, ReplicaStatsReport& report) {
    codec.constant(kReportVersion);
    codec.list(report.replicas, [&](std::pair<ShardId, ReplicaStats>& replica) {
        auto& [shard, stats] = replica;
        codec.varint(shard, stats.points, stats.vectors, stats.optimized, stats.vector_bytes,
                     stats.payload_bytes);
        codec.str(stats.status);
    });
    codec.list(report.comments, [&](std::pair<meta::TransferKey, std::string>& entry) {
        auto& [key, comment] = entry;
        codec.varint(key.shard);
        codec.optional(key.to_shard, [&](ShardId& shard) { codec.varint(shard); });
        codec.u64(key.from, key.to);
        codec.str(comment);
    });
    codec.require_end();
}

void merge_replica_stats(CollectionClusterInfo& info, PeerId peer,
                         const ReplicaStatsReport& report) {
    for (const auto& [shard, stats] : report.replicas) {
        for (auto* replicas : {&info.local, &info.remote}) {
            for (auto& replica : *replicas) {
                if (replica.shard == shard && replica.peer == peer) replica.stats = stats;
            }
        }
    }
    info.comments.resize(info.transfers.size());
    for (const auto& [key, comment] : report.comments) {
        const auto listed =
            std::find_if(info.transfers.begin(), info.transfers.end(),
                         [&key = key](const auto& transfer) { return transfer.key == key; });
        if (listed == info.transfers.end() || comment.empty()) continue;
        auto& existing = info.comments[static_cast<std::size_t>(listed - info.transfers.begin())];
        existing = join_comments(existing, comment, key.from == peer);
    }
}

}  // namespace qdrantd::cluster
