// SPDX-License-Identifier: Apache-2.0
// Findings about shards: how many replicas are available, and the problems of single replicas.
#include <algorithm>

#include <fmt/format.h>

#include <qdrantd/base/redaction.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>

#include "cluster/health/availability.hpp"

namespace qdrantd::cluster {

namespace {

using replication::ReplicaState;

/// The replicas of one shard, grouped by their current state.
struct ReplicaGroups {
    std::vector<PeerId> serving;      // in sync and serving
    std::vector<PeerId> unavailable;  // in sync, but not serving
    std::vector<PeerId> resyncing;    // out of sync, on reachable peers
    std::vector<PeerId> offline;      // out of sync, on unreachable peers
    std::size_t desired = 1;

    /// Counts the replicas in all four groups.
    [[nodiscard]] std::size_t known() const {
        return serving.size() + unavailable.size() + resyncing.size() + offline.size();
    }
};

ReplicaGroups group_replicas(const Availability& availability, const meta::CollectionRecord& record,
                             const meta::ShardPlacement& placement) {
    ReplicaGroups replicas;
    std::size_t listeners = 0;
    for (const auto& replica : placement.set.replicas) {
        if (replica.state == ReplicaState::kDropped) continue;
        // After `--reinit` the metadata still lists the replicas of the peers that were lost.
        if (!replica.in_sync && !availability.inputs().peers.contains(replica.peer)) continue;
        if (replica.state == ReplicaState::kListener) {
            ++listeners;
        } else if (replica.in_sync) {
            const bool serves = availability.serves(replica.peer, record.uid, placement.shard);
            (serves ? replicas.serving : replicas.unavailable).push_back(replica.peer);
        } else {
            (availability.is_reachable(replica.peer) ? replicas.resyncing : replicas.offline)
                .push_back(replica.peer);
        }
    }
    const std::size_t factor = record.config.params.replication_factor;
    // A listener's replica cannot take over from the last regular one, so it never counts as the
    // second replica.
    const auto desired_min = std::clamp<std::size_t>(factor, 1, 2);
    replicas.desired = std::max(factor - std::min(factor, listeners), desired_min);
    return replicas;
}

std::optional<PeerId> peer_without_replica(const Availability& availability,
                                           const meta::ShardPlacement& placement) {
    const auto labels = PlacementLabels::of(availability.inputs().metadata->state);
    for (const auto& [peer, view] : availability.inputs().peers) {
        if (view.responsive && !placement.has(peer) && labels.may_host_replicas(peer)) return peer;
    }
    return std::nullopt;
}

/// Describes how the missing replicas come back without an operator.
std::string describe_self_repair(const Availability& availability,
                                 const meta::ShardPlacement& placement,
                                 const ReplicaGroups& replicas) {
    std::vector<std::string> steps;
    if (!replicas.resyncing.empty()) {
        steps.push_back(fmt::format("The replica on {} is being resynced.",
                                    format_peer_list(replicas.resyncing)));
    }
    auto unavailable = replicas.unavailable;
    unavailable.insert(unavailable.end(), replicas.offline.begin(), replicas.offline.end());
    if (!unavailable.empty()) {
        steps.push_back(fmt::format("The replica on {} catches up when its peer is back.",
                                    format_peer_list(unavailable)));
    }
    const auto repair_delay = availability.inputs().repair_delay;
    const bool can_repair = repair_delay && availability.has_majority() &&
                            peer_without_replica(availability, placement);
    if (can_repair && replicas.known() < replicas.desired) {
        steps.emplace_back("The autopilot creates another replica.");
    } else if (can_repair && !unavailable.empty()) {
        const auto seconds =
            std::chrono::duration_cast<std::chrono::seconds>(*repair_delay).count();
        steps.push_back(fmt::format(
            "The autopilot creates a replacement elsewhere if that takes longer than {} s.",
            seconds));
    }
    return fmt::format("{}", fmt::join(steps, " "));
}

/// Tells the operator how to add a replica.
std::string replication_advice(const Availability& availability,
                               const meta::ShardPlacement& placement,
                               const ReplicaGroups& replicas) {
    const bool too_few = replicas.known() < replicas.desired;
    if (!too_few && replicas.unavailable.empty() && replicas.offline.empty()) return {};
    const auto target = peer_without_replica(availability, placement);
    if (!target) {
        return too_few ? "Every reachable peer has a replica: add a peer, or lower "
                         "`replication_factor`."
                       : "Start the lost peer again.";
    }
    return fmt::format(
        "{} another replica with `replicate_shard`: shard_id {}, from_peer_id {}, "
        "to_peer_id {}.",
        too_few ? "Create" : "Start the lost peer again, or create", placement.shard.value,
        replicas.serving.front().value, target->value);
}

/// How to recover a shard whose in-sync replicas are lost, with the smallest loss first.
std::string recovery_advice(const Availability& availability, const meta::CollectionRecord& record,
                            const meta::ShardPlacement& placement) {
    const auto best = availability.best_stale_replica(record, placement);
    if (!best) return "Recover the shard from a snapshot or a backup.";
    return fmt::format(
        "Promote the most recent healthy replica with `force_promote_replica`: shard_id {}, "
        "peer_id {}, accept_data_loss true. That loses only the writes that this replica has "
        "missed, if any; a snapshot or a backup is better only if it is newer.",
        placement.shard.value, best->value);
}

/// False for a shard that resharding or `replicate_points` is still filling, or has emptied.
bool takes_requests(const meta::CollectionRecord& record, ShardId shard) {
    const auto& resharding = record.resharding;
    if (resharding && resharding->shard == shard && resharding->excludes_shard()) return false;
    return std::any_of(record.shards.begin(), record.shards.end(), [shard](const auto& placement) {
        return placement.shard == shard && (placement.stage == meta::ShardStage::kActive ||
                                            placement.stage == meta::ShardStage::kActiveRead);
    });
}

Finding shard_finding(FindingKind kind, Severity severity, const std::string& name,
                      const meta::CollectionRecord& record, ShardId shard) {
    Finding finding;
    finding.kind = kind;
    finding.severity = severity;
    finding.collection = name;
    finding.uid = record.uid;
    finding.shard = shard;
    return finding;
}

/// Completes `finding` for a shard whose unavailable replicas cannot leave the in-sync set because
/// there is no quorum. Returns false if the remaining replicas will accept writes once they arrive.
bool evaluate_without_quorum(const Availability& availability, const meta::CollectionRecord& record,
                             const meta::ShardPlacement& placement, const ReplicaGroups& replicas,
                             Finding& finding) {
    const auto shard = placement.shard.value;
    const auto& name = finding.collection;
    finding.action = "Start the lost peers again.";
    if (const auto degraded = availability.degraded_primary_of(record.uid, placement.shard)) {
        const auto peer = degraded->first;
        finding.kind = FindingKind::kDegradedPrimary;
        finding.severity = Severity::kAtRisk;
        finding.peer = peer;
        finding.message = fmt::format(
            "The replica of shard {} of `{}` on peer {} accepts writes without quorum, because no "
            "majority of peers is reachable: {} operations exist on this replica only.",
            shard, name, peer.value, degraded->second->operations);
        finding.next = "The other replicas receive them when their peers are back.";
        return true;
    }
    const auto reason = availability.why_no_degraded_primary(record, placement);
    if (reason.empty()) return false;
    finding.message = fmt::format(
        "Shard {} of `{}` accepts no writes: its replica on {} cannot be reached, no majority of "
        "peers is reachable, and {}. Reads are still served.",
        shard, name, format_peer_list(replicas.unavailable), reason);
    finding.next = "Writes resume when enough peers are back.";
    return true;
}

/// Returns the most severe finding about the shard's replica count, if there is one.
std::optional<Finding> evaluate_replica_count(const Availability& availability,
                                              const std::string& name,
                                              const meta::CollectionRecord& record,
                                              const meta::ShardPlacement& placement) {
    const auto replicas = group_replicas(availability, record, placement);
    const auto shard = placement.shard.value;
    const auto make = [&](FindingKind kind, Severity severity) {
        auto finding = shard_finding(kind, severity, name, record, placement.shard);
        finding.replicas = {replicas.serving.size(), replicas.desired};
        return finding;
    };
    if (placement.is_lost()) {
        auto finding = make(FindingKind::kShardLost, Severity::kUnavailable);
        finding.message = fmt::format(
            "Shard {} of `{}` has no in-sync replica left: "
            "requests that need it fail.",
            shard, name);
        finding.action = recovery_advice(availability, record, placement);
        if (!replicas.offline.empty()) {
            finding.action +=
                fmt::format(" An older replica on {} can be promoted once it is back.",
                            format_peer_list(replicas.offline));
        }
        return finding;
    }
    if (replicas.serving.empty()) {
        auto finding = make(FindingKind::kShardUnavailable, Severity::kUnavailable);
        if (std::all_of(replicas.unavailable.begin(), replicas.unavailable.end(),
                        [&](PeerId peer) { return availability.is_reachable(peer); })) {
            finding.message = fmt::format(
                "Shard {} of `{}` cannot be used: its in-sync replica on {} is corrupt or closed.",
                shard, name, format_peer_list(replicas.unavailable));
            finding.action =
                "If that replica cannot be opened again, the shard must be recovered. " +
                recovery_advice(availability, record, placement);
            return finding;
        }
        const auto unavailable = format_peer_list(replicas.unavailable);
        finding.message = fmt::format(
            "Shard {} of `{}` cannot be used: its replica on {} is not responding. Requests that "
            "need it fail.",
            shard, name, unavailable);
        finding.next = "It serves again as soon as a peer with a replica is back.";
        finding.action = fmt::format(
            "Bring back {}, which loses nothing. If that is impossible, the shard must be "
            "recovered. {}",
            unavailable, recovery_advice(availability, record, placement));
        return finding;
    }
    if (!availability.has_majority() && !replicas.unavailable.empty()) {
        auto finding = make(FindingKind::kWritesStopped, Severity::kUnavailable);
        if (evaluate_without_quorum(availability, record, placement, replicas, finding))
            return finding;
    }
    if (replicas.serving.size() >= replicas.desired) return std::nullopt;
    const bool last = replicas.serving.size() == 1;
    auto finding = make(last ? FindingKind::kLastReplica : FindingKind::kReplicasMissing,
                        last ? Severity::kAtRisk : Severity::kDegraded);
    finding.message = fmt::format("Shard {} of `{}` has {} of {} replicas.", shard, name,
                                  replicas.serving.size(), replicas.desired);
    if (last) {
        finding.peer = replicas.serving.front();
        const auto peer = replicas.serving.front().value;
        finding.message +=
            replicas.known() == 1
                ? fmt::format(" If peer {} is lost, so are the shard's points.", peer)
                : fmt::format(" If peer {} also fails, the shard becomes unavailable.", peer);
    }
    finding.next = describe_self_repair(availability, placement, replicas);
    finding.action = replication_advice(availability, placement, replicas);
    return finding;
}

/// Reports writes accepted without quorum that only `peer` has. Their shard may no longer exist.
std::optional<Finding> evaluate_unmerged_writes(const Availability& availability,
                                                const std::string& name,
                                                const meta::CollectionRecord& record, PeerId peer,
                                                const ReplicaProblem& problem) {
    const auto shard = problem.shard.shard;
    // While the replica still accepts such writes, the `stand_in` finding covers them.
    const auto degraded = availability.degraded_primary_of(record.uid, shard);
    if (!availability.has_majority() && degraded && degraded->first == peer) return std::nullopt;
    const bool superseded = problem.kind == ReplicaProblem::Kind::kSuperseded;
    auto finding =
        shard_finding(FindingKind::kUnmergedWrites,
                      superseded ? Severity::kInfo : Severity::kAtRisk, name, record, shard);
    finding.peer = peer;
    finding.message =
        fmt::format("Peer {} holds writes to shard {} of `{}` that it acknowledged without quorum",
                    peer.value, shard.value, name);
    const auto files = fmt::format("`collections/unmerged/{}-{}-{}-*` in the storage of peer {}",
                                   record.uid, record.incarnation, shard.value, peer.value);
    if (superseded) {
        finding.message += ". A forced promotion or a snapshot recovery replaced them.";
        finding.action = fmt::format("Delete {} when you no longer need the files.", files);
    } else if (problem.reason.empty()) {
        finding.message += " and that are not merged yet.";
        finding.next = "They are merged as soon as the peer reaches the primary.";
    } else {
        finding.message +=
            fmt::format(" and that cannot be merged: {}.", redact_paths(problem.reason));
        finding.action = fmt::format("Repeat the writes, and then delete {}.", files);
    }
    return finding;
}

/// Turns a problem that a replica's peer reported into a finding. A replica that is closed on
/// purpose yields none.
std::optional<Finding> evaluate_replica_problem(const Availability& availability,
                                                const std::string& name,
                                                const meta::CollectionRecord& record, PeerId peer,
                                                const ReplicaProblem& problem) {
    using Kind = ReplicaProblem::Kind;
    if (problem.kind == Kind::kUnmerged || problem.kind == Kind::kSuperseded)
        return evaluate_unmerged_writes(availability, name, record, peer, problem);
    const auto shard = problem.shard.shard;
    const auto placed = std::find_if(
        record.shards.begin(), record.shards.end(),
        [&](const meta::ShardPlacement& placement) { return placement.shard == shard; });
    if (placed == record.shards.end()) return std::nullopt;
    const auto& replicas = placed->set.replicas;
    const bool others_serve =
        std::any_of(replicas.begin(), replicas.end(), [&](const auto& replica) {
            return replica.in_sync && replica.peer != peer &&
                   availability.serves(replica.peer, record.uid, shard);
        });
    const auto reason = redact_paths(problem.reason);
    const auto subject = availability.inputs().clustered
                             ? fmt::format("The replica of shard {} of `{}` on peer {}",
                                           shard.value, name, peer.value)
                             : fmt::format("Shard {} of `{}`", shard.value, name);
    const auto severity_if_last = problem.serves ? Severity::kAtRisk : Severity::kUnavailable;
    const auto make = [&](FindingKind kind, Severity severity, std::string message) {
        auto finding = shard_finding(kind, severity, name, record, shard);
        finding.peer = peer;
        finding.message = std::move(message);
        return finding;
    };
    switch (problem.kind) {
        case Kind::kCorrupt:
        case Kind::kNotOpened: {
            const bool corrupt = problem.kind == Kind::kCorrupt;
            auto finding =
                make(corrupt ? FindingKind::kReplicaCorrupt : FindingKind::kShardNotOpened,
                     others_serve ? Severity::kDegraded : severity_if_last,
                     fmt::format("{} {}: {}.", subject, corrupt ? "is corrupt" : "cannot be opened",
                                 reason));
            if (others_serve) {
                finding.next = "It is being resynced from another replica.";
            } else {
                finding.action = recovery_advice(availability, record, *placed);
            }
            return finding;
        }
        case Kind::kIndex: {
            auto finding = make(FindingKind::kIndexNotBuilt, Severity::kDegraded,
                                fmt::format("{} lacks a payload index that could not be built: {}.",
                                            subject, reason));
            finding.action = "Delete the index and create it again.";
            return finding;
        }
        case Kind::kTransferStalled: {
            const auto detail = reason.empty()
                                    ? fmt::format("has received nothing for {} s", problem.seconds)
                                    : fmt::format("the last attempt failed: {}", reason);
            auto finding = make(FindingKind::kTransferStuck, Severity::kDegraded,
                                fmt::format("{} needs a resync, but {}.", subject, detail));
            finding.next = "The resync is retried with increasing backoff.";
            finding.action = fmt::format("Check the log and the disk of peer {}.", peer.value);
            return finding;
        }
        case Kind::kDegradedPrimary:  // reported for the shard as a whole
        case Kind::kUnmerged:
        case Kind::kSuperseded:
        case Kind::kClosed:
            break;
    }
    return std::nullopt;
}

}  // namespace

void evaluate_shard_health(const Availability& availability, const std::string& name,
                           const meta::CollectionRecord& record, std::vector<Finding>& findings) {
    const auto add = [&](std::optional<Finding> finding) {
        if (!finding) return;
        // Unmerged writes are at risk whether or not their shard still serves requests.
        if (finding->severity > Severity::kDegraded &&
            finding->kind != FindingKind::kUnmergedWrites &&
            !takes_requests(record, *finding->shard)) {
            const bool unusable = finding->severity == Severity::kUnavailable;
            if (unusable && finding->replicas) {
                finding->message =
                    fmt::format("Shard {} of `{}` cannot be used, which holds up the resharding.",
                                finding->shard->value, name);
                if (record.resharding && record.resharding->may_abort())
                    finding->action = "Bring its replicas back, or call `abort_resharding`.";
            }
            finding->severity = Severity::kDegraded;
            finding->message += " Other shards serve all requests meanwhile.";
        }
        findings.push_back(*std::move(finding));
    };
    if (availability.inputs().clustered) {
        for (const auto& placement : record.shards) {
            // A shard that is still being filled for a tenant has one replica and serves nothing
            // yet.
            if (placement.stage != meta::ShardStage::kActive) continue;
            add(evaluate_replica_count(availability, name, record, placement));
        }
    }
    for (const auto& [peer, problem] : availability.problems_of(record))
        add(evaluate_replica_problem(availability, name, record, peer, *problem));
}

}  // namespace qdrantd::cluster
