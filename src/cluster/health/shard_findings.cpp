// SPDX-License-Identifier: Apache-2.0
// Findings about shards: how many of their copies are there, and what is the matter with one.
#include <algorithm>

#include <fmt/format.h>

#include <qdrantd/cluster/placement/placement_marks.hpp>
#include <qdrantd/common/public_text.hpp>

#include "cluster/health/standing.hpp"

namespace qdrantd::cluster {

namespace {

using replication::CopyState;

/// The copies of one shard, by what can be said of them now.
struct Copies {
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

Copies copies_of(const Standing& standing, const meta::CollectionRecord& record,
                 const meta::ShardPlacement& placement) {
    Copies copies;
    std::size_t listeners = 0;
    for (const auto& copy : placement.set.copies) {
        if (copy.state == CopyState::kGone) continue;
        // After `--reinit` the metadata still lists the replicas of the peers that were lost.
        if (!copy.in_sync && !standing.facts().peers.contains(copy.peer)) continue;
        if (copy.state == CopyState::kListener) {
            ++listeners;
        } else if (copy.in_sync) {
            const bool serves = standing.serves(copy.peer, record.uid, placement.shard);
            (serves ? copies.there : copies.away).push_back(copy.peer);
        } else {
            (standing.is_there(copy.peer) ? copies.behind : copies.gone).push_back(copy.peer);
        }
    }
    const std::size_t factor = record.config.params.replication_factor;
    // A listener's copy does not serve where the last other one is lost, so it cannot be the
    // second.
    const auto least = std::clamp<std::size_t>(factor, 1, 2);
    copies.wanted = std::max(factor - std::min(factor, listeners), least);
    return copies;
}

std::optional<PeerId> peer_without_copy(const Standing& standing,
                                        const meta::ShardPlacement& placement) {
    const auto marks = PlacementMarks::of(standing.facts().metadata->state);
    for (const auto& [peer, view] : standing.facts().peers) {
        if (view.answers && !placement.has(peer) && marks.gets_copies(peer)) return peer;
    }
    return std::nullopt;
}

/// What brings back the copies that are missing, without an operator.
std::string next_of(const Standing& standing, const meta::ShardPlacement& placement,
                    const Copies& copies) {
    std::vector<std::string> steps;
    if (!copies.behind.empty()) {
        steps.push_back(
            fmt::format("The copy on {} is filled from the others.", peers_text(copies.behind)));
    }
    auto away = copies.away;
    away.insert(away.end(), copies.gone.begin(), copies.gone.end());
    if (!away.empty()) {
        steps.push_back(
            fmt::format("The copy on {} catches up when it is back.", peers_text(away)));
    }
    const auto mended = standing.facts().mended_after;
    const bool can_mend =
        mended && standing.has_majority() && peer_without_copy(standing, placement);
    if (can_mend && copies.known() < copies.wanted) {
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
std::string action_of(const Standing& standing, const meta::ShardPlacement& placement,
                      const Copies& copies) {
    const bool too_few = copies.known() < copies.wanted;
    if (!too_few && copies.away.empty() && copies.gone.empty()) return {};
    const auto target = peer_without_copy(standing, placement);
    if (!target) {
        return too_few ? "Every peer that is there has a copy: add a peer, or lower "
                         "`replication_factor`."
                       : "Start the lost peer again.";
    }
    return fmt::format(
        "{} another copy with `replicate_shard`: shard_id {}, from_peer_id {}, "
        "to_peer_id {}.",
        too_few ? "Make" : "Start the lost peer again, or make", placement.shard.value,
        copies.there.front().value, target->value);
}

/// How to recover a shard whose in-sync replicas are lost, with the smallest loss first.
std::string recovery_advice(const Standing& standing, const meta::CollectionRecord& record,
                            const meta::ShardPlacement& placement) {
    const auto best = standing.best_stale_replica(record, placement);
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
    if (resharding && resharding->shard == shard && resharding->leaves_out_shard()) return false;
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
bool find_without_majority(const Standing& standing, const meta::CollectionRecord& record,
                           const meta::ShardPlacement& placement, const Copies& copies,
                           Finding& finding) {
    const auto shard = placement.shard.value;
    const auto& name = finding.collection;
    finding.action = "Start the lost peers again.";
    if (const auto alone = standing.stand_in_of(record.uid, placement.shard)) {
        const auto peer = alone->first;
        finding.kind = FindingKind::kStandIn;
        finding.severity = Severity::kAtRisk;
        finding.peer = peer;
        finding.message = fmt::format(
            "The copy of shard {} of `{}` on peer {} takes writes alone, for no "
            "majority of peers is there: {} operations have one copy.",
            shard, name, peer.value, alone->second->operations);
        finding.next = "The other copies get them when their peers are back.";
        return true;
    }
    const auto why = standing.why_no_stand_in(record, placement);
    if (why.empty()) return false;
    finding.message = fmt::format(
        "Shard {} of `{}` takes no writes: its copy on {} cannot be reached, no majority of peers "
        "is there, and {}. Reads are answered.",
        shard, name, peers_text(copies.away), why);
    finding.next = "Writes go on when enough peers are back.";
    return true;
}

/// At most one finding: the worst that is true of the shard.
std::optional<Finding> find_in_copies(const Standing& standing, const std::string& name,
                                      const meta::CollectionRecord& record,
                                      const meta::ShardPlacement& placement) {
    const auto copies = copies_of(standing, record, placement);
    const auto shard = placement.shard.value;
    const auto make = [&](FindingKind kind, Severity severity) {
        auto finding = shard_finding(kind, severity, name, record, placement.shard);
        finding.copies = {copies.there.size(), copies.wanted};
        return finding;
    };
    if (placement.is_lost()) {
        auto finding = make(FindingKind::kShardLost, Severity::kUnavailable);
        finding.message = fmt::format(
            "Shard {} of `{}` has no copy left that is up to date: "
            "requests that need it fail.",
            shard, name);
        finding.action = recovery_advice(standing, record, placement);
        if (!copies.gone.empty()) {
            finding.action +=
                fmt::format(" An older replica on {} can be promoted once it is back.",
                            peers_text(copies.gone));
        }
        return finding;
    }
    if (copies.there.empty()) {
        auto finding = make(FindingKind::kShardUnavailable, Severity::kUnavailable);
        if (std::all_of(copies.away.begin(), copies.away.end(),
                        [&](PeerId peer) { return standing.is_there(peer); })) {
            finding.message = fmt::format(
                "Shard {} of `{}` cannot be used: its in-sync replica on {} is corrupt or closed.",
                shard, name, peers_text(copies.away));
            finding.action =
                "If that replica cannot be opened again, the shard must be recovered. " +
                recovery_advice(standing, record, placement);
            return finding;
        }
        const auto away = peers_text(copies.away);
        finding.message = fmt::format(
            "Shard {} of `{}` cannot be used: its copy on {} does not "
            "answer. Requests that need it fail.",
            shard, name, away);
        finding.next = "It serves again as soon as a peer with a copy is back.";
        finding.action = fmt::format(
            "Bring back {}, which loses nothing. If that is impossible, the shard must be "
            "recovered. {}",
            away, recovery_advice(standing, record, placement));
        return finding;
    }
    if (!standing.has_majority() && !copies.away.empty()) {
        auto finding = make(FindingKind::kWritesStopped, Severity::kUnavailable);
        if (find_without_majority(standing, record, placement, copies, finding)) return finding;
    }
    if (copies.there.size() >= copies.wanted) return std::nullopt;
    const bool last = copies.there.size() == 1;
    auto finding = make(last ? FindingKind::kLastCopy : FindingKind::kCopiesMissing,
                        last ? Severity::kAtRisk : Severity::kDegraded);
    finding.message = fmt::format("Shard {} of `{}` has {} of {} copies.", shard, name,
                                  copies.there.size(), copies.wanted);
    if (last) {
        finding.peer = copies.there.front();
        const auto peer = copies.there.front().value;
        finding.message +=
            copies.known() == 1
                ? fmt::format(" If peer {} is lost, so are the shard's points.", peer)
                : fmt::format(" Without peer {} the shard cannot be used.", peer);
    }
    finding.next = next_of(standing, placement, copies);
    finding.action = action_of(standing, placement, copies);
    return finding;
}

/// Of writes without quorum that only `peer` has. Their shard may no longer exist.
std::optional<Finding> find_in_unmerged(const Standing& standing, const std::string& name,
                                        const meta::CollectionRecord& record, PeerId peer,
                                        const CopyTrouble& trouble) {
    const auto shard = trouble.shard.shard;
    // The finding `stand_in` covers a replica that is still accepting them.
    const auto stand_in = standing.stand_in_of(record.uid, shard);
    if (!standing.has_majority() && stand_in && stand_in->first == peer) return std::nullopt;
    const bool superseded = trouble.kind == CopyTrouble::Kind::kSuperseded;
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
            fmt::format(" and that cannot be merged: {}.", without_folders(trouble.reason));
        finding.action = fmt::format("Repeat the writes, and then delete {}.", files);
    }
    return finding;
}

/// Of one copy, by what its own peer tells. Nothing of one that is closed on purpose.
std::optional<Finding> find_in_trouble(const Standing& standing, const std::string& name,
                                       const meta::CollectionRecord& record, PeerId peer,
                                       const CopyTrouble& trouble) {
    using Kind = CopyTrouble::Kind;
    if (trouble.kind == Kind::kUnmerged || trouble.kind == Kind::kSuperseded)
        return find_in_unmerged(standing, name, record, peer, trouble);
    const auto shard = trouble.shard.shard;
    const auto placed =
        std::find_if(record.shards.begin(), record.shards.end(),
                     [&](const meta::ShardPlacement& one) { return one.shard == shard; });
    if (placed == record.shards.end()) return std::nullopt;
    const auto& copies = placed->set.copies;
    const bool others = std::any_of(copies.begin(), copies.end(), [&](const auto& copy) {
        return copy.in_sync && copy.peer != peer && standing.serves(copy.peer, record.uid, shard);
    });
    const auto reason = without_folders(trouble.reason);
    const auto copy =
        standing.facts().clustered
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
        case Kind::kDamaged:
        case Kind::kNotOpened: {
            const bool damaged = trouble.kind == Kind::kDamaged;
            auto finding = make(damaged ? FindingKind::kCopyDamaged : FindingKind::kShardNotOpened,
                                others ? Severity::kDegraded : alone,
                                fmt::format("{} {}: {}.", copy,
                                            damaged ? "is damaged" : "cannot be opened", reason));
            if (others) {
                finding.next = "It is filled anew from another copy.";
            } else {
                finding.action = recovery_advice(standing, record, *placed);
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
        case Kind::kStuck: {
            const auto what = reason.empty()
                                  ? fmt::format("has got nothing for {} s", trouble.seconds)
                                  : fmt::format("could not be filled at the last try: {}", reason);
            auto finding = make(FindingKind::kTransferStuck, Severity::kDegraded,
                                fmt::format("{} is to be filled, and {}.", copy, what));
            finding.next = "It is tried again and again, with growing pauses.";
            finding.action = fmt::format("Look at the log and the disk of peer {}.", peer.value);
            return finding;
        }
        case Kind::kStandIn:  // told of the shard
        case Kind::kUnmerged:
        case Kind::kSuperseded:
        case Kind::kClosed:
            break;
    }
    return std::nullopt;
}

}  // namespace

void find_in_shards(const Standing& standing, const std::string& name,
                    const meta::CollectionRecord& record, std::vector<Finding>& found) {
    const auto add = [&](std::optional<Finding> finding) {
        if (!finding) return;
        // Unmerged writes are at risk whether or not their shard still serves requests.
        if (finding->severity > Severity::kDegraded &&
            finding->kind != FindingKind::kUnmergedWrites &&
            !takes_requests(record, *finding->shard)) {
            const bool unusable = finding->severity == Severity::kUnavailable;
            if (unusable && finding->copies) {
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
    if (standing.facts().clustered) {
        for (const auto& placement : record.shards) {
            // One that is still being made for a tenant has one copy, and serves nothing yet.
            if (placement.stage != meta::ShardStage::kActive) continue;
            add(find_in_copies(standing, name, record, placement));
        }
    }
    for (const auto& [peer, trouble] : standing.troubles_of(record))
        add(find_in_trouble(standing, name, record, peer, *trouble));
}

}  // namespace qdrantd::cluster
