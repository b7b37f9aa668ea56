// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replication_consensus.hpp"

#include <algorithm>

#include "replication/mutant.hpp"
#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim {
namespace {
constexpr std::uint64_t kLossTurns = 10;
constexpr std::uint64_t kReportWaitTurns = 60;

std::uint32_t ms_between(TimePoint from, TimePoint to) {
    return static_cast<std::uint32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(to - from).count());
}
}  // namespace

Consensus::Consensus(std::vector<PeerId> peers, ReplicaSet first, Random& random,
                     Environment environment)
    : peers_(std::move(peers)),
      states_{std::move(first)},
      random_(random),
      environment_(std::move(environment)) {}

bool Consensus::has_majority(PeerId peer) const {
    if (!environment_.running(peer)) return false;
    std::size_t reached = 0;
    for (const auto other : peers_) {
        const bool both =
            other == peer || (environment_.running(other) && environment_.linked(peer, other) &&
                              environment_.linked(other, peer));
        reached += both ? 1U : 0U;
    }
    return reached * 2 > peers_.size();
}

/// A new leader waits until every peer has reported or refuses connections, for at most 3 s.
bool Consensus::awaits_reports() const {
    if (now_ >= leader_->awaits_reports_until) return false;
    return std::any_of(leader_->views.begin(), leader_->views.end(), [&](const auto& tracked) {
        return !tracked.second.view.reported && !tracked.second.view.connection_refused;
    });
}

/// No lease is granted until a degraded primary is adopted, because the others lack its writes.
bool Consensus::grants() const {
    if (!environment_.was_partitioned) return true;
    if (awaits_reports()) return mutant(Mutant::kLeaseBeforeAllReported);
    const auto next = plan_failover(state(environment_.applied(leader_->peer)), views(), {});
    const bool adopts =
        next && next->kind == ChangeKind::kForcePromote && next->epoch_floor != Epoch(0);
    return !adopts || mutant(Mutant::kLeaseBeforeAdopted);
}

PeerViews Consensus::views() const {
    PeerViews views;
    const auto now = environment_.clock(leader_->peer);
    for (const auto& [peer, tracked] : leader_->views) {
        auto view = tracked.view;
        view.unresponsive_ms = ms_between(tracked.last_contact, now);
        if (tracked.absent) view.absent_ms = ms_between(*tracked.absent, now);
        views[peer] = view;
    }
    return views;
}

void Consensus::on_report(PeerId from, const std::optional<ReplicaReport>& report) {
    if (!leader_) return;
    auto& tracked = leader_->views[from];
    tracked.last_contact = environment_.clock(leader_->peer);
    tracked.view.connection_refused = false;
    tracked.view.reported = report.has_value();
    if (report) {
        tracked.view.report = *report;
        tracked.absent.reset();
    } else if (!tracked.absent) {
        tracked.absent = tracked.last_contact;
    }
}

void Consensus::on_refused(PeerId peer, bool refused) {
    if (leader_ && leader_->views.contains(peer))
        leader_->views[peer].view.connection_refused = refused;
}

void Consensus::on_lease_request(const LeaseRequest& request, std::uint64_t now) {
    if (leader_) pending_leases_.push_back({request, now + random_.below(3)});
}

std::optional<SetChange> Consensus::plan_now() const {
    if (!majority() || awaits_reports()) return std::nullopt;
    return plan_failover(state(environment_.applied(leader_->peer)), views(), {});
}

void Consensus::on_proposal(const SetChange& change, bool screened) {
    if (!leader_ || !environment_.running(leader_->peer)) return;
    // Nor may the leader remove a replica whose report is still missing.
    if (awaits_reports()) return;
    const auto& set = state(environment_.applied(leader_->peer));
    if (screened && !allows_proposal(set, views(), {}, change)) return;
    append(change);
}

void Consensus::append(SetChange change) {
    if (uncommitted_.size() > 30) return;
    UncommittedEntry entry;
    // Earlier entries may still change which replicas this one removes, so hold the lease of every
    // replica that it could remove.
    for (const auto& replica : newest().replicas) {
        const bool named =
            change.kind == ChangeKind::kForcePromote
                ? replica.peer != change.peer
                : replica.peer ==
                      (change.kind == ChangeKind::kRemove ? change.peer : change.removed);
        if (named) entry.removes.push_back(replica.peer);
    }
    change.lease_ms = 0;
    for (const auto peer : entry.removes) {
        change.lease_ms = std::max(
            change.lease_ms, leader_->grantor.on_removal(peer, environment_.clock(leader_->peer)));
    }
    entry.change = change;
    // A slow majority leaves time for lease requests between the append and the commit.
    entry.at = std::max(now_ + 1 + random_.below(random_.chance(0.2) ? 40 : 3),
                        uncommitted_.empty() ? 0 : uncommitted_.back().at);
    uncommitted_.push_back(entry);
}

void Consensus::commit_one(const UncommittedEntry& entry) {
    auto set = newest();
    const bool done = apply(set, entry.change);
    if (!done && set != newest()) throw Violation("8 a void change changed something");
    const bool current =
        entry.change.epoch == newest().epoch && entry.change.version == newest().version;
    if (done && !current) throw Violation("8 a change for an older version of the set is applied");
    if (set.in_sync_count() == 0) throw Violation("1 the in-sync set is empty");
    states_.push_back(set);
    environment_.committed(entry.change, done);
}

void Consensus::elect(std::uint64_t now) {
    std::vector<PeerId> candidates;
    for (const auto peer : peers_) {
        if (has_majority(peer)) candidates.push_back(peer);
    }
    if (candidates.empty()) return;
    const auto chosen = candidates[random_.below(candidates.size())];
    // An uncommitted entry may or may not be in the new leader's log.
    for (const auto& entry : uncommitted_) {
        if (random_.chance(0.5)) commit_one(entry);
    }
    uncommitted_.clear();
    pending_leases_.clear();
    states_.push_back(newest());  // The new leader's first entry.
    leader_.emplace(
        Leader{chosen, LeaseGrantor(environment_.clock(chosen), commit()), commit(), {}, 0});
    for (const auto peer : peers_) {
        auto& tracked = leader_->views[peer];
        tracked.last_contact = environment_.clock(chosen);
    }
    if (environment_.was_partitioned && environment_.was_partitioned(chosen))
        leader_->awaits_reports_until = now + kReportWaitTurns;
    lost_since_ = now;
}

void Consensus::depose(std::uint64_t now) {
    leader_.reset();
    elect_at_ = now + 1 + random_.below(20);
}

void Consensus::turn(std::uint64_t now, const std::function<void(PeerId, LeaseGrant)>& grant) {
    now_ = now;
    if (!leader_) {
        if (now >= elect_at_) elect(now);
        return;
    }
    if (!has_majority(leader_->peer)) {
        if (now - lost_since_ > kLossTurns) depose(now);
        return;
    }
    lost_since_ = now;
    while (!uncommitted_.empty() && uncommitted_.front().at <= now) {
        const auto entry = uncommitted_.front();
        uncommitted_.pop_front();
        const auto before = newest();
        commit_one(entry);
        for (const auto peer : entry.removes) {
            const bool removed = before.in_sync(peer) && !newest().in_sync(peer);
            leader_->grantor.on_removal_resolved(peer,
                                                 removed ? std::optional(commit()) : std::nullopt);
        }
    }
    while (!pending_leases_.empty() && pending_leases_.front().at <= now) {
        const auto request = pending_leases_.front().request;
        pending_leases_.pop_front();
        if (!grants()) continue;
        // Until its first entry is applied, a leader may not know what was committed.
        const auto applied = environment_.applied(leader_->peer);
        const auto known = applied < leader_->term_start_index ? applied : commit();
        const auto granted =
            leader_->grantor.on_request(request, environment_.clock(leader_->peer), known, applied);
        if (granted) grant(request.peer, *granted);
    }
}

}  // namespace qdrantd::replication::sim
