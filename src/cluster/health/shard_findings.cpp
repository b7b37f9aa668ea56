// SPDX-License-Identifier: Apache-2.0
// Findings about shards: how many of their copies are there, and what is the matter with one.
#include <algorithm>

#include <fmt/format.h>

#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/base/redaction.hpp>

#include "cluster/health/availability.hpp"

namespace qdrantd::cluster {

namespace {

using replication::ReplicaState;

/// The copies of one shard, by what can be said of them now.
struct ReplicaCounts {
    std::vector<PeerId> there;   // up to date, and they answer
    std::vector<PeerId> away;    // up to date, and they do not
    std::vector<PeerId> behind;  // to be filled, on peers that are there
    std::vector<PeerId> gone;    // to be filled, on peers that are not
    std::size_t wanted = 1;

    /// On whatever peer, in whatever state.
    [[nodiscard]] std::size_t known() const {
        return there.size() + away.size() + behind.size() + gone.size();
    }
};

ReplicaCounts copies_of(const Availability& availability, const meta::CollectionRecord& record,
                 const meta::ShardPlacement& placement) {
    ReplicaCounts replicas;
    std::size_t listeners = 0;
    for (const auto& copy : placement.set.replicas) {
        if (copy.state == ReplicaState::kDropped) continue;
        // After `--reinit` the metadata still lists the replicas of the peers that were lost.
        if (!copy.in_sync && !availability.inputs().peers.contains(copy.peer)) continue;
        if (copy.state == ReplicaState::kListener) {
            ++listeners;
        } else if (copy.in_sync) {
            const bool serves = availability.serves(copy.peer, record.uid, placement.shard);
            (serves ? replicas.there : replicas.away).push_back(copy.peer);
        } else {
            (availability.is_reachable(copy.peer) ? replicas.behind : replicas.gone).push_back(copy.peer);
        }
    }
    const std::size_t factor = record.config.params.replication_factor;
    // A listener's copy does not serve where the last other one is lost, so it cannot be the
    // second.
    const auto least = std::clamp<std::size_t>(factor, 1, 2);
    replicas.wanted = std::max(factor - std::min(factor, listeners), least);
    return replicas;
}

std::optional<PeerId> peer_without_copy(const Availability& availability,
                                        const meta::ShardPlacement& placement) {
    const auto marks = PlacementLabels::of(availability.inputs().metadata->state);
    for (const auto& [peer, view] : availability.inputs().peers) {
        if (view.responsive && !placement.has(peer) && marks.may_host_replicas(peer)) return peer;
    }
    return std::nullopt;
}

/// What brings back the copies that are missing, without an operator.
std::string next_of(const Availability& availability, const meta::ShardPlacement& placement,
                    const ReplicaCounts& replicas) {
    std::vector<std::string> steps;
    if (!replicas.behind.empty()) {
        steps.push_back(
            fmt::format("The copy on {} is filled from the others.", format_peer_list(replicas.behind)));
    }
    auto away = replicas.away;
    away.insert(away.end(), replicas.gone.begin(), replicas.gone.end());
    if (!away.empty()) {
        steps.push_back(
            fmt::format("The copy on {} catches up when it is back.", format_peer_list(away)));
    }
    const auto mended = availability.inputs().repair_delay;
    const bool can_mend =
        mended && availability.has_majority() && peer_without_copy(availability, placement);
    if (can_mend && replicas.known() < replicas.wanted) {
        steps.emplace_back("The autopilot makes another copy.");
    } else if (can_mend && !away.empty()) {
        const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(*mended).count();
        steps.push_back(fmt::format(
            "The autopilot makes another one elsewhere when that takes longer than {} s.",
            seconds));
    }
    return fmt::format("{}", fmt::join(steps, " "));
}

/// How one more copy is made.
std::string action_of(const Availability& availability, const meta::ShardPlacement& placement,
                      const ReplicaCounts& replicas) {
    const bool too_few = replicas.known() < replicas.wanted;
    if (!too_few && replicas.away.empty() && replicas.gone.empty()) return {};
    const auto target = peer_without_copy(availability, placement);
    if (!target) {
        return too_few ? "Every peer that is there has a copy: add a peer, or lower "
                         "`replication_factor`."
                       : "Start the lost peer again.";
    }
    return fmt::format(
        "{} another copy with `replicate_shard`: shard_id {}, from_peer_id {}, "
        "to_peer_id {}.",
        too_few ? "Make" : "Start the lost peer again, or make", placement.shard.value,
        replicas.there.front().value, target->value);
}

/// How to recover a shard whose in-sync replicas are lost, with the smallest loss first.
std::string recovery_advice(const Availability& availability, const meta::CollectionRecord& record,
                            const meta::ShardPlacement& placement) {
    const auto best = availability.best_stale_replica(record, placement);
    if (!best) return "Recover the shard from a snapshot or a backup.";
    return fmt::format(
        "Promote the most recent healthy replica with `force_promote_replica`: shard_id {}, "
        "peer_id "
        "{}, accept_data_loss true. That loses only the writes that this replica has missed, if "
        "any; a snapshot or a backup is better only if it is newer.",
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

/// Of a shard whose copies that are away cannot be taken out, for there is no majority. False: the
/// copies that are left will take writes as soon as some come.
bool find_without_majority(const Availability& availability, const meta::CollectionRecord& record,
                           const meta::ShardPlacement& placement, const ReplicaCounts& replicas,
                           Finding& finding) {
    const auto shard = placement.shard.value;
    const auto& name = finding.collection;
    finding.action = "Start the lost peers again.";
    if (const auto alone = availability.degraded_primary_of(record.uid, placement.shard)) {
        const auto peer = alone->first;
        finding.kind = FindingKind::kDegradedPrimary;
        finding.severity = Severity::kAtRisk;
        finding.peer = peer;
        finding.message = fmt::format(
            "The copy of shard {} of `{}` on peer {} takes writes alone, for no "
            "majority of peers is there: {} operations have one copy.",
            shard, name, peer.value, alone->second->operations);
        finding.next = "The other copies get them when their peers are back.";
        return true;
    }
    const auto why = availability.why_no_degraded_primary(record, placement);
    if (why.empty()) return false;
    finding.message = fmt::format(
        "Shard {} of `{}` takes no writes: its copy on {} cannot be reached, no majority of peers "
        "is there, and {}. Reads are answered.",
        shard, name, format_peer_list(replicas.away), why);
    finding.next = "Writes go on when enough peers are back.";
    return true;
}

/// At most one finding: the worst that is true of the shard.
std::optional<Finding> find_in_copies(const Availability& availability, const std::string& name,
                                      const meta::CollectionRecord& record,
                                      const meta::ShardPlacement& placement) {
    const auto replicas = copies_of(availability, record, placement);
    const auto shard = placement.shard.value;
    const auto make = [&](FindingKind kind, Severity severity) {
        auto finding = shard_finding(kind, severity, name, record, placement.shard);
        finding.replicas = {replicas.there.size(), replicas.wanted};
        return finding;
    };
    if (placement.is_lost()) {
        auto finding = make(FindingKind::kShardLost, Severity::kUnavailable);
        finding.message = fmt::format(
            "Shard {} of `{}` has no copy left that is up to date: "
            "requests that need it fail.",
            shard, name);
        finding.action = recovery_advice(availability, record, placement);
        if (!replicas.gone.empty()) {
            finding.action +=
                fmt::format(" An older replica on {} can be promoted once it is back.",
                            format_peer_list(replicas.gone));
        }
        return finding;
    }
    if (replicas.there.empty()) {
        auto finding = make(FindingKind::kShardUnavailable, Severity::kUnavailable);
        if (std::all_of(replicas.away.begin(), replicas.away.end(),
                        [&](PeerId peer) { return availability.is_reachable(peer); })) {
            finding.message = fmt::format(
                "Shard {} of `{}` cannot be used: its in-sync replica on {} is corrupt or closed.",
                shard, name, format_peer_list(replicas.away));
            finding.action =
                "If that replica cannot be opened again, the shard must be recovered. " +
                recovery_advice(availability, record, placement);
            return finding;
        }
        const auto away = format_peer_list(replicas.away);
        finding.message = fmt::format(
            "Shard {} of `{}` cannot be used: its copy on {} does not "
            "answer. Requests that need it fail.",
            shard, name, away);
        finding.next = "It serves again as soon as a peer with a copy is back.";
        finding.action = fmt::format(
            "Bring back {}, which loses nothing. If that is impossible, the shard must be "
            "recovered. {}",
            away, recovery_advice(availability, record, placement));
        return finding;
    }
    if (!availability.has_majority() && !replicas.away.empty()) {
        auto finding = make(FindingKind::kWritesStopped, Severity::kUnavailable);
        if (find_without_majority(availability, record, placement, replicas, finding)) return finding;
    }
    if (replicas.there.size() >= replicas.wanted) return std::nullopt;
    const bool last = replicas.there.size() == 1;
    auto finding = make(last ? FindingKind::kLastReplica : FindingKind::kReplicasMissing,
                        last ? Severity::kAtRisk : Severity::kDegraded);
    finding.message = fmt::format("Shard {} of `{}` has {} of {} copies.", shard, name,
                                  replicas.there.size(), replicas.wanted);
    if (last) {
        finding.peer = replicas.there.front();
        const auto peer = replicas.there.front().value;
        finding.message +=
            replicas.known() == 1
                ? fmt::format(" If peer {} is lost, so are the shard's points.", peer)
                : fmt::format(" Without peer {} the shard cannot be used.", peer);
    }
    finding.next = next_of(availability, placement, replicas);
    finding.action = action_of(availability, placement, replicas);
    return finding;
}

/// Of writes without quorum that only `peer` has. Their shard may no longer exist.
std::optional<Finding> find_in_unmerged(const Availability& availability, const std::string& name,
                                        const meta::CollectionRecord& record, PeerId peer,
                                        const ReplicaProblem& trouble) {
    const auto shard = trouble.shard.shard;
    // The finding `stand_in` covers a replica that is still accepting them.
    const auto stand_in = availability.degraded_primary_of(record.uid, shard);
    if (!availability.has_majority() && stand_in && stand_in->first == peer) return std::nullopt;
    const bool superseded = trouble.kind == ReplicaProblem::Kind::kSuperseded;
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
    } else if (trouble.reason.empty()) {
        finding.message += " and that are not merged yet.";
        finding.next = "They are merged as soon as the peer reaches the primary.";
    } else {
        finding.message +=
            fmt::format(" and that cannot be merged: {}.", redact_paths(trouble.reason));
        finding.action = fmt::format("Repeat the writes, and then delete {}.", files);
    }
    return finding;
}

/// Of one copy, by what its own peer tells. Nothing of one that is closed on purpose.
std::optional<Finding> find_in_trouble(const Availability& availability, const std::string& name,
                                       const meta::CollectionRecord& record, PeerId peer,
                                       const ReplicaProblem& trouble) {
    using Kind = ReplicaProblem::Kind;
    if (trouble.kind == Kind::kUnmerged || trouble.kind == Kind::kSuperseded)
        return find_in_unmerged(availability, name, record, peer, trouble);
    const auto shard = trouble.shard.shard;
    const auto placed =
        std::find_if(record.shards.begin(), record.shards.end(),
                     [&](const meta::ShardPlacement& one) { return one.shard == shard; });
    if (placed == record.shards.end()) return std::nullopt;
    const auto& replicas = placed->set.replicas;
    const bool others = std::any_of(replicas.begin(), replicas.end(), [&](const auto& copy) {
        return copy.in_sync && copy.peer != peer && availability.serves(copy.peer, record.uid, shard);
    });
    const auto reason = redact_paths(trouble.reason);
    const auto copy =
        availability.inputs().clustered
            ? fmt::format("The copy of shard {} of `{}` on peer {}", shard.value, name, peer.value)
            : fmt::format("Shard {} of `{}`", shard.value, name);
    const auto alone = trouble.serves ? Severity::kAtRisk : Severity::kUnavailable;
    const auto make = [&](FindingKind kind, Severity severity, std::string message) {
        auto finding = shard_finding(kind, severity, name, record, shard);
        finding.peer = peer;
        finding.message = std::move(message);
        return finding;
    };
    switch (trouble.kind) {
        case Kind::kCorrupt:
        case Kind::kNotOpened: {
            const bool corrupt = trouble.kind == Kind::kCorrupt;
            auto finding = make(corrupt ? FindingKind::kReplicaCorrupt : FindingKind::kShardNotOpened,
                                others ? Severity::kDegraded : alone,
                                fmt::format("{} {}: {}.", copy,
                                            corrupt ? "is damaged" : "cannot be opened", reason));
            if (others) {
                finding.next = "It is filled anew from another copy.";
            } else {
                finding.action = recovery_advice(availability, record, *placed);
            }
            return finding;
        }
        case Kind::kIndex: {
            auto finding = make(
                FindingKind::kIndexNotBuilt, Severity::kDegraded,
                fmt::format("{} lacks a payload index that could not be built: {}.", copy, reason));
            finding.action = "Delete the index and create it again.";
            return finding;
        }
        case Kind::kTransferStalled: {
            const auto what = reason.empty()
                                  ? fmt::format("has got nothing for {} s", trouble.seconds)
                                  : fmt::format("could not be filled at the last try: {}", reason);
            auto finding = make(FindingKind::kTransferStuck, Severity::kDegraded,
                                fmt::format("{} is to be filled, and {}.", copy, what));
            finding.next = "It is tried again and again, with growing pauses.";
            finding.action = fmt::format("Look at the log and the disk of peer {}.", peer.value);
            return finding;
        }
        case Kind::kDegradedPrimary:  // told of the shard
        case Kind::kUnmerged:
        case Kind::kSuperseded:
        case Kind::kClosed:
            break;
    }
    return std::nullopt;
}

}  // namespace

void evaluate_shard_health(const Availability& availability, const std::string& name,
                    const meta::CollectionRecord& record, std::vector<Finding>& found) {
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
        found.push_back(*std::move(finding));
    };
    if (availability.inputs().clustered) {
        for (const auto& placement : record.shards) {
            // One that is still being made for a tenant has one copy, and serves nothing yet.
            if (placement.stage != meta::ShardStage::kActive) continue;
            add(find_in_copies(availability, name, record, placement));
        }
    }
    for (const auto& [peer, trouble] : availability.problems_of(record))
        add(find_in_trouble(availability, name, record, peer, *trouble));
}

}  // namespace qdrantd::cluster
