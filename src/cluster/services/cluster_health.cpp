// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/services/cluster_health.hpp>

#include <numeric>

namespace qdrantd::cluster {

namespace {

constexpr std::array<std::string_view, kFindingKinds> kNames{
    "no_majority",    "no_leader",         "quorum_margin",  "peer_unreachable", "peer_removed",
    "peer_starting",  "consensus_stopped", "older_version",  "recovery_mode",    "backup_failed",
    "shard_lost",     "shard_unavailable", "writes_stopped", "stand_in",         "unmerged_writes",
    "last_copy",      "copies_missing",    "copy_damaged",   "shard_not_opened", "index_not_built",
    "transfer_stuck", "disk_full",         "disk_low",       "memory_low",
};
static_assert(static_cast<std::size_t>(FindingKind::kMemoryLow) + 1 == kFindingKinds);

}  // namespace

std::string_view finding_name(FindingKind kind) { return kNames[static_cast<std::size_t>(kind)]; }

std::string_view severity_name(Severity severity) {
    switch (severity) {
        case Severity::kInfo:
            return "info";
        case Severity::kDegraded:
            return "degraded";
        case Severity::kAtRisk:
            return "at_risk";
        case Severity::kUnavailable:
            break;
    }
    return "unavailable";
}

std::string_view verdict_name(Severity severity) {
    return severity == Severity::kInfo ? "ok" : severity_name(severity);
}

std::size_t ClusterHealth::found() const {
    return std::accumulate(counts.begin(), counts.end(), std::size_t{0});
}

}  // namespace qdrantd::cluster
