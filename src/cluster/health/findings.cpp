// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/findings.hpp>

#include <algorithm>

#include <fmt/core.h>

#include "cluster/health/availability.hpp"

namespace qdrantd::cluster {

namespace {

/// An election takes some seconds.
constexpr Duration kElection = std::chrono::seconds(15);
constexpr std::uint64_t kMebibyte = 1ULL << 20;
constexpr std::uint64_t kGibibyte = 1ULL << 30;
/// A disk is nearly full below a tenth, but more than this is enough for a while.
constexpr std::uint64_t kEnoughDisk = 20 * kGibibyte;
constexpr std::uint64_t kLittleMemory = 20;  // a twentieth

std::string size_text(std::uint64_t bytes) {
    if (bytes < kGibibyte) return fmt::format("{} MiB", bytes / kMebibyte);
    return fmt::format("{:.1f} GiB", static_cast<double>(bytes) / static_cast<double>(kGibibyte));
}

Finding finding_of(FindingKind kind, Severity severity, std::string message, std::string next,
                   std::string action) {
    Finding finding;
    finding.kind = kind;
    finding.severity = severity;
    finding.message = std::move(message);
    finding.next = std::move(next);
    finding.action = std::move(action);
    return finding;
}

Finding finding_at(PeerId peer, Finding finding) {
    finding.peer = peer;
    return finding;
}

void find_in_quorum(const Availability& availability, std::vector<Finding>& found) {
    const auto all = availability.voters();
    const auto there = availability.reachable_voters();
    if (!availability.has_majority()) {
        found.push_back(finding_of(
            FindingKind::kNoMajority, Severity::kAtRisk,
            fmt::format("{} of {} peers can be reached, and {} are needed for a majority: "
                        "collections, aliases and copies cannot be made, changed or moved.",
                        there, all, availability.majority()),
            "It ends by itself when enough peers are back.",
            "Start the lost peers again. Where a majority is lost for good, start one that is left "
            "with `--reinit`."));
        return;
    }
    const auto& inputs = availability.inputs();
    if (!inputs.has_leader) {
        const bool lasts = inputs.leaderless_for >= kElection;
        found.push_back(finding_of(
            FindingKind::kNoLeader, lasts ? Severity::kAtRisk : Severity::kDegraded,
            "The peers have no leader now: changes of collections wait for one.",
            "One is elected within seconds.",
            lasts ? "It takes too long: look whether all peers reach each other on their p2p port."
                  : ""));
    }
    if (there < all && there == availability.majority()) {
        found.push_back(finding_of(
            FindingKind::kQuorumMargin, Severity::kDegraded,
            fmt::format("{} of {} peers can be reached, just a majority: if one more is lost, "
                        "collections cannot be changed.",
                        there, all),
            "It ends by itself when a lost peer is back.",
            "Start the lost peers again, or remove those that will not come back."));
    }
}

void find_in_peer(PeerId peer, const PeerView& view, std::uint32_t newest, bool has_majority,
                  std::vector<Finding>& found) {
    const auto add = [&](Finding finding) {
        found.push_back(finding_at(peer, std::move(finding)));
    };
    if (!view.responsive) {
        return add(finding_of(
            FindingKind::kPeerUnreachable, Severity::kDegraded,
            fmt::format(
                "Peer {} at {} {}.", peer.value, view.uri,
                view.connection_refused ? "is not running: its port refuses connections" : "does not answer"),
            "Its copies catch up when it is back.",
            // Without a majority it cannot be removed.
            has_majority
                ? fmt::format("Start it again. If it is lost for good, remove it with `DELETE "
                              "/cluster/peer/{}?force=true`, and make its copies anew on others.",
                              peer.value)
                : "Start it again."));
    }
    if (view.report.lane != "working") {
        add(finding_of(
            FindingKind::kConsensusStopped, Severity::kDegraded,
            fmt::format("Peer {} does not follow changes of collections: {}.", peer.value,
                        view.report.lane_error.empty() ? "its consensus has stopped"
                                                       : view.report.lane_error),
            "", fmt::format("Look at the log of peer {}.", peer.value)));
    }
    if (view.report.metadata_level < newest) {
        add(finding_of(FindingKind::kOlderVersion, Severity::kInfo,
                       fmt::format("Peer {} runs an older version than others.", peer.value),
                       "What is new can be used once all peers have been upgraded.",
                       "Go on with the upgrade, one peer at a time."));
    }
}

/// More than any collection's writes leave free.
std::uint64_t write_reserve_of(const HealthInputs& inputs) {
    std::uint64_t mebibytes = model::WalConfig().wal_capacity_mb;
    for (const auto& [name, record] : inputs.metadata->state.collections())
        mebibytes = std::max(mebibytes, record->config.wal.wal_capacity_mb);
    return 2 * std::min(mebibytes, kMebibyte) * kMebibyte;
}

void find_in_disk(PeerId peer, const PeerDiagnostics& is, std::uint64_t reserve, bool all_full,
                  std::vector<Finding>& found) {
    const auto low = std::max(4 * reserve, std::min(is.disk_bytes / 10, kEnoughDisk));
    if (is.disk_bytes == 0 || is.disk_free >= low) return;
    const bool full = is.disk_free < reserve;
    auto finding = finding_of(
        full ? FindingKind::kDiskFull : FindingKind::kDiskLow,
        full && all_full ? Severity::kUnavailable : Severity::kDegraded,
        fmt::format("The disk of peer {} {}: {} of {} are free.", peer.value,
                    full ? "is full" : "is nearly full", size_text(is.disk_free),
                    size_text(is.disk_bytes)),
        full && all_full ? "Writes that add data are refused until there is room; deletes go on."
        : full           ? "Copies on other peers take the writes."
                         : "When it is full, writes that add data are refused.",
        "Make room: delete what is not needed, enlarge the disk, or move shards to other peers.");
    found.push_back(finding_at(peer, std::move(finding)));
}

void find_in_condition(PeerId peer, const PeerDiagnostics& is, bool clustered,
                       std::vector<Finding>& found) {
    const auto add = [&](Finding finding) {
        found.push_back(finding_at(peer, std::move(finding)));
    };
    if (is.recovery_mode) {
        add(finding_of(FindingKind::kRecoveryMode,
                       clustered ? Severity::kDegraded : Severity::kUnavailable,
                       fmt::format("Peer {} runs in recovery mode, with the shards that it had "
                                   "closed: {}",
                                   peer.value, *is.recovery_mode),
                       "",
                       "Delete what is too much for it, then start it without "
                       "`storage.recovery_mode`."));
    } else if (!is.opened) {
        add(finding_of(FindingKind::kPeerStarting, Severity::kDegraded,
                       fmt::format("Peer {} is starting and opens its collections.", peer.value),
                       "It is ready when they are open.", ""));
    }
    if (is.memory_bytes > 0 && is.memory_free < is.memory_bytes / kLittleMemory) {
        add(finding_of(FindingKind::kMemoryLow, Severity::kDegraded,
                       fmt::format("The memory of peer {} runs out: {} of {} are left.", peer.value,
                                   size_text(is.memory_free), size_text(is.memory_bytes)),
                       "The system may end the process.",
                       "Give it more memory, keep vectors on disk or quantized, or move shards to "
                       "other peers."));
    }
}

void find_in_conditions(const HealthInputs& inputs, std::vector<Finding>& found) {
    const auto reserve = write_reserve_of(inputs);
    const bool all_full = std::all_of(inputs.peers.begin(), inputs.peers.end(), [&](const auto& one) {
        const auto& is = one.second.diagnostics;
        return !one.second.responsive || (is && is->disk_bytes > 0 && is->disk_free < reserve);
    });
    for (const auto& [peer, view] : inputs.peers) {
        if (!view.responsive || !view.diagnostics) continue;
        find_in_disk(peer, *view.diagnostics, reserve, all_full, found);
        find_in_condition(peer, *view.diagnostics, inputs.clustered, found);
    }
}

}  // namespace

std::vector<Finding> evaluate_cluster_health(const HealthInputs& inputs) {
    std::vector<Finding> found;
    if (inputs.removed) {
        found.push_back(finding_at(
            inputs.self,
            finding_of(FindingKind::kPeerRemoved, Severity::kUnavailable,
                       fmt::format("Peer {} was removed from the cluster.", inputs.self.value), "",
                       "Stop it. To let it join again, start it with `--reinit` and `--bootstrap`, "
                       "or with an empty storage folder.")));
        return found;
    }
    const Availability availability(inputs);
    if (inputs.clustered) {
        find_in_quorum(availability, found);
        std::uint32_t newest = 0;
        for (const auto& [peer, view] : inputs.peers)
            newest = std::max(newest, view.responsive ? view.report.metadata_level : 0);
        for (const auto& [peer, view] : inputs.peers)
            find_in_peer(peer, view, newest, availability.has_majority(), found);
    }
    find_in_conditions(inputs, found);
    found.insert(found.end(), inputs.backup_findings.begin(), inputs.backup_findings.end());
    for (const auto& [name, record] : inputs.metadata->state.collections()) {
        // A staged collection serves nobody, and its replicas are incomplete by design.
        if (!meta::is_staged(name)) evaluate_shard_health(availability, name, *record, found);
    }
    std::stable_sort(found.begin(), found.end(),
                     [](const auto& a, const auto& b) { return a.severity > b.severity; });
    return found;
}

std::vector<Finding> evaluate_collection_health(const HealthInputs& inputs, const std::string& name,
                                        const meta::CollectionRecord& record) {
    std::vector<Finding> found;
    evaluate_shard_health(Availability(inputs), name, record, found);
    std::stable_sort(found.begin(), found.end(),
                     [](const auto& a, const auto& b) { return a.severity > b.severity; });
    return found;
}

void FindingTracker::stamp(std::vector<Finding>& found, std::int64_t now) {
    std::map<Name, std::int64_t> since;
    for (auto& finding : found) {
        const Name name(finding.kind, finding.uid, finding.shard, finding.peer);
        const auto known = since_.find(name);
        finding.since = known == since_.end() ? now : known->second;
        since.emplace(name, finding.since);
    }
    since_ = std::move(since);
}

}  // namespace qdrantd::cluster
