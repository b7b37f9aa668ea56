// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/health/findings.hpp>

#include <algorithm>

#include <fmt/core.h>

#include "cluster/health/availability.hpp"

namespace qdrantd::cluster {

namespace {

/// An election that takes longer than this is treated as stuck.
constexpr Duration kElectionTimeMax = std::chrono::seconds(15);
constexpr std::uint64_t kMebibyte = 1ULL << 20;
constexpr std::uint64_t kGibibyte = 1ULL << 30;
/// A disk is nearly full below 10 % of free space, unless it still has this much.
constexpr std::uint64_t kAmpleDiskBytes = 20 * kGibibyte;
constexpr std::uint64_t kLowMemoryDivisor = 20;  // memory is low if less than 1/20 is free

std::string format_size(std::uint64_t bytes) {
    if (bytes < kGibibyte) return fmt::format("{} MiB", bytes / kMebibyte);
    return fmt::format("{:.1f} GiB", static_cast<double>(bytes) / static_cast<double>(kGibibyte));
}

Finding make_finding(FindingKind kind, Severity severity, std::string message, std::string next,
                     std::string action) {
    Finding finding;
    finding.kind = kind;
    finding.severity = severity;
    finding.message = std::move(message);
    finding.next = std::move(next);
    finding.action = std::move(action);
    return finding;
}

Finding with_peer(PeerId peer, Finding finding) {
    finding.peer = peer;
    return finding;
}

void evaluate_quorum(const Availability& availability, std::vector<Finding>& findings) {
    const auto voters = availability.voters();
    const auto reachable = availability.reachable_voters();
    if (!availability.has_majority()) {
        findings.push_back(make_finding(
            FindingKind::kNoMajority, Severity::kAtRisk,
            fmt::format("{} of {} peers can be reached, and {} are needed for a majority: "
                        "collections, aliases and replicas cannot be created, changed or moved.",
                        reachable, voters, availability.majority()),
            "This resolves itself when enough peers are back.",
            "Start the lost peers again. If a majority is permanently lost, start a surviving peer "
            "with `--reinit`."));
        return;
    }
    const auto& inputs = availability.inputs();
    if (!inputs.has_leader) {
        const bool stuck = inputs.leaderless_for >= kElectionTimeMax;
        findings.push_back(
            make_finding(FindingKind::kNoLeader, stuck ? Severity::kAtRisk : Severity::kDegraded,
                         "The cluster has no leader: changes to collections wait for one.",
                         "A leader is normally elected within seconds.",
                         stuck ? "The election is taking too long: check that all peers can reach "
                                 "each other on their p2p port."
                               : ""));
    }
    if (reachable < voters && reachable == availability.majority()) {
        findings.push_back(make_finding(
            FindingKind::kQuorumMargin, Severity::kDegraded,
            fmt::format("{} of {} peers can be reached, a bare majority: if one more is lost, "
                        "collections cannot be changed.",
                        reachable, voters),
            "This resolves itself when a lost peer is back.",
            "Start the lost peers again, or remove those that will not come back."));
    }
}

void evaluate_peer(PeerId peer, const PeerView& view, std::uint32_t newest_version,
                   bool has_majority, std::vector<Finding>& findings) {
    const auto add = [&](Finding finding) {
        findings.push_back(with_peer(peer, std::move(finding)));
    };
    if (!view.responsive) {
        return add(make_finding(
            FindingKind::kPeerUnreachable, Severity::kDegraded,
            fmt::format("Peer {} at {} {}.", peer.value, view.uri,
                        view.connection_refused ? "is not running: its port refuses connections"
                                                : "is not responding"),
            "Its replicas catch up when it is back.",
            // A peer cannot be removed without quorum.
            has_majority
                ? fmt::format(
                      "Start it again. If it is permanently lost, remove it with `DELETE "
                      "/cluster/peer/{}?force=true`, and recreate its replicas on other peers.",
                      peer.value)
                : "Start it again."));
    }
    if (view.report.thread_state != "working") {
        add(make_finding(
            FindingKind::kConsensusStopped, Severity::kDegraded,
            fmt::format("Peer {} is not applying changes to collections: {}.", peer.value,
                        view.report.thread_error.empty() ? "its consensus has stopped"
                                                         : view.report.thread_error),
            "", fmt::format("Check the log of peer {}.", peer.value)));
    }
    if (view.report.feature_version < newest_version) {
        add(make_finding(FindingKind::kOlderVersion, Severity::kInfo,
                         fmt::format("Peer {} runs an older version than other peers.", peer.value),
                         "New features can be used once all peers have been upgraded.",
                         "Continue the upgrade, one peer at a time."));
    }
}

/// The largest disk reserve that writes to any collection leave free, in bytes.
std::uint64_t write_reserve_of(const HealthInputs& inputs) {
    std::uint64_t mebibytes = model::WalConfig().wal_capacity_mb;
    for (const auto& [name, record] : inputs.metadata->state.collections())
        mebibytes = std::max(mebibytes, record->config.wal.wal_capacity_mb);
    return 2 * std::min(mebibytes, kMebibyte) * kMebibyte;
}

void evaluate_disk(PeerId peer, const PeerDiagnostics& diagnostics, std::uint64_t reserve,
                   bool all_full, std::vector<Finding>& findings) {
    const auto low = std::max(4 * reserve, std::min(diagnostics.disk_bytes / 10, kAmpleDiskBytes));
    if (diagnostics.disk_bytes == 0 || diagnostics.disk_free >= low) return;
    const bool full = diagnostics.disk_free < reserve;
    auto finding = make_finding(
        full ? FindingKind::kDiskFull : FindingKind::kDiskLow,
        full && all_full ? Severity::kUnavailable : Severity::kDegraded,
        fmt::format("The disk of peer {} {}: {} of {} are free.", peer.value,
                    full ? "is full" : "is nearly full", format_size(diagnostics.disk_free),
                    format_size(diagnostics.disk_bytes)),
        full && all_full
            ? "Writes that add data are rejected until space is freed; deletes still work."
        : full ? "Replicas on other peers accept the writes."
               : "When it is full, writes that add data are rejected.",
        "Free disk space: delete unneeded data, enlarge the disk, or move shards to other peers.");
    findings.push_back(with_peer(peer, std::move(finding)));
}

void evaluate_peer_state(PeerId peer, const PeerDiagnostics& diagnostics, bool clustered,
                         std::vector<Finding>& findings) {
    const auto add = [&](Finding finding) {
        findings.push_back(with_peer(peer, std::move(finding)));
    };
    if (diagnostics.recovery_mode) {
        add(make_finding(FindingKind::kRecoveryMode,
                         clustered ? Severity::kDegraded : Severity::kUnavailable,
                         fmt::format("Peer {} runs in recovery mode, and its shards are closed: {}",
                                     peer.value, *diagnostics.recovery_mode),
                         "",
                         "Delete the data that overloads the peer, then start it without "
                         "`storage.recovery_mode`."));
    } else if (!diagnostics.opened) {
        add(make_finding(
            FindingKind::kPeerStarting, Severity::kDegraded,
            fmt::format("Peer {} is starting and is opening its collections.", peer.value),
            "It is ready when they are open.", ""));
    }
    if (diagnostics.memory_bytes > 0 &&
        diagnostics.memory_free < diagnostics.memory_bytes / kLowMemoryDivisor) {
        add(make_finding(
            FindingKind::kMemoryLow, Severity::kDegraded,
            fmt::format("Peer {} is running out of memory: {} of {} are left.", peer.value,
                        format_size(diagnostics.memory_free),
                        format_size(diagnostics.memory_bytes)),
            diagnostics.memory_free == 0
                ? "Writes that add data and large queries are rejected until memory is freed; "
                  "deletes still work."
                : "Writes may be delayed or rejected, and the operating system may kill the "
                  "process.",
            "Give it more memory, delete data, keep vectors on disk or quantized, or move shards "
            "to other peers. `GET /memory` on that peer shows what uses the memory."));
    }
}

void evaluate_diagnostics(const HealthInputs& inputs, std::vector<Finding>& findings) {
    const auto reserve = write_reserve_of(inputs);
    const bool all_full =
        std::all_of(inputs.peers.begin(), inputs.peers.end(), [&](const auto& entry) {
            const auto& diagnostics = entry.second.diagnostics;
            return !entry.second.responsive ||
                   (diagnostics && diagnostics->disk_bytes > 0 && diagnostics->disk_free < reserve);
        });
    for (const auto& [peer, view] : inputs.peers) {
        if (!view.responsive || !view.diagnostics) continue;
        evaluate_disk(peer, *view.diagnostics, reserve, all_full, findings);
        evaluate_peer_state(peer, *view.diagnostics, inputs.clustered, findings);
    }
}

}  // namespace

std::vector<Finding> evaluate_cluster_health(const HealthInputs& inputs) {
    std::vector<Finding> findings;
    if (inputs.removed) {
        findings.push_back(with_peer(
            inputs.self,
            make_finding(
                FindingKind::kPeerRemoved, Severity::kUnavailable,
                fmt::format("Peer {} was removed from the cluster.", inputs.self.value), "",
                "Stop it. To let it join again, start it with `--reinit` and `--bootstrap`, "
                "or with an empty storage directory.")));
        return findings;
    }
    const Availability availability(inputs);
    if (inputs.clustered) {
        evaluate_quorum(availability, findings);
        std::uint32_t newest_version = 0;
        for (const auto& [peer, view] : inputs.peers)
            newest_version =
                std::max(newest_version, view.responsive ? view.report.feature_version : 0);
        for (const auto& [peer, view] : inputs.peers)
            evaluate_peer(peer, view, newest_version, availability.has_majority(), findings);
    }
    evaluate_diagnostics(inputs, findings);
    findings.insert(findings.end(), inputs.backup_findings.begin(), inputs.backup_findings.end());
    for (const auto& [name, record] : inputs.metadata->state.collections()) {
        // A staged collection serves no requests, and its replicas are incomplete by design.
        if (!meta::is_staged(name)) evaluate_shard_health(availability, name, *record, findings);
    }
    std::stable_sort(findings.begin(), findings.end(),
                     [](const auto& a, const auto& b) { return a.severity > b.severity; });
    return findings;
}

std::vector<Finding> evaluate_collection_health(const HealthInputs& inputs, const std::string& name,
                                                const meta::CollectionRecord& record) {
    std::vector<Finding> findings;
    evaluate_shard_health(Availability(inputs), name, record, findings);
    std::stable_sort(findings.begin(), findings.end(),
                     [](const auto& a, const auto& b) { return a.severity > b.severity; });
    return findings;
}

void FindingTracker::stamp(std::vector<Finding>& findings, std::int64_t now) {
    std::map<Name, std::int64_t> since;
    for (auto& finding : findings) {
        const Name name(finding.kind, finding.uid, finding.shard, finding.peer);
        const auto known = since_.find(name);
        finding.since = known == since_.end() ? now : known->second;
        since.emplace(name, finding.since);
    }
    since_ = std::move(since);
}

}  // namespace qdrantd::cluster
