// SPDX-License-Identifier: Apache-2.0
#include "cluster/sharding/replica_stats_report.hpp"

#include <algorithm>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kReportVersion = 1;

Error malformed_report() {
    return {ErrorCode::kFormat, "malformed replica statistics from another peer"};
}

ShardId take_shard(ByteReader& in) { return ShardId(static_cast<std::uint32_t>(in.varint())); }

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

std::string encode(const CollectionIncarnation& id) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kReportVersion);
    out.varint(id.uid);
    out.u64(id.incarnation);
    return bytes;
}

Result<CollectionIncarnation> decode_collection_incarnation(std::string_view bytes) {
    ByteReader in(bytes);
    const auto version = in.u8();
    CollectionIncarnation id;
    id.uid = in.varint();
    id.incarnation = in.u64();
    if (version != kReportVersion || !in.ok() || !in.at_end()) return malformed_report();
    return id;
}

std::string encode(const ReplicaStatsReport& report) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kReportVersion);
    out.varint(report.replicas.size());
    for (const auto& [shard, stats] : report.replicas) {
        out.varint(shard.value);
        for (const auto number : {stats.points, stats.vectors, stats.optimized, stats.vector_bytes,
                                  stats.payload_bytes})
            out.varint(number);
        out.str(stats.status);
    }
    out.varint(report.comments.size());
    for (const auto& [key, comment] : report.comments) {
        out.varint(key.shard.value);
        out.u8(key.to_shard ? 1 : 0);
        if (key.to_shard) out.varint(key.to_shard->value);
        out.u64(key.from.value);
        out.u64(key.to.value);
        out.str(comment);
    }
    return bytes;
}

Result<ReplicaStatsReport> decode_replica_stats_report(std::string_view bytes) {
    ByteReader in(bytes);
    if (in.u8() != kReportVersion) return malformed_report();
    ReplicaStatsReport report;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        auto& [shard, stats] = report.replicas.emplace_back();
        shard = take_shard(in);
        for (auto* number : {&stats.points, &stats.vectors, &stats.optimized, &stats.vector_bytes,
                             &stats.payload_bytes})
            *number = in.varint();
        stats.status = in.str();
    }
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        auto& [key, comment] = report.comments.emplace_back();
        key.shard = take_shard(in);
        if (in.u8() != 0) key.to_shard = take_shard(in);
        key.from = PeerId(in.u64());
        key.to = PeerId(in.u64());
        comment = in.str();
    }
    if (!in.ok() || !in.at_end()) return malformed_report();
    return report;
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
