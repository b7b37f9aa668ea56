// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/replication/failover.hpp>

#include "replication/mutant.hpp"

namespace qdrantd::replication {
namespace {

class Planner {
  public:
    Planner(const ReplicaSet& set, const PeerViews& views, const FailoverLimits& limits)
        : set_(set), views_(views), limits_(limits) {}

    std::optional<SetChange> next() const {
        if (auto change = adopt()) return change;
        if (auto change = promote_if_all_fenced()) return change;
        if (auto change = replace_primary()) return change;
        if (auto change = remove_departed()) return change;
        return reconcile_listeners();
    }

    /// Returns whether an in-sync replica other than `peer` is responsive and not fenced.
    bool has_survivor_without(PeerId peer) const {
        for (const auto& replica : set_.replicas) {
            const auto* view = find(replica.peer);
            if (replica.in_sync && replica.peer != peer && view != nullptr && is_healthy(*view))
                return true;
        }
        return false;
    }

    /// Returns whether another in-sync replica could be primary and is neither a listener nor full.
    bool has_other_serving_replica(PeerId peer) const {
        for (const auto& replica : set_.replicas) {
            const auto* view = find(replica.peer);
            if (replica.in_sync && replica.peer != peer && view != nullptr && is_healthy(*view) &&
                !view->report.resigning && !should_yield(*view))
                return true;
        }
        return false;
    }

    bool can_be_primary(PeerId peer, ProcessStart start) const {
        const auto* view = find(peer);
        return view != nullptr && is_healthy(*view) && !view->report.resigning &&
               view->report.start == start && !may_leave(peer, *view);
    }

  private:
    const PeerView* find(PeerId peer) const {
        const auto it = views_.find(peer);
        return it == views_.end() ? nullptr : &it->second;
    }
    bool is_responsive(const PeerView& view) const {
        return view.reported && !view.connection_refused &&
               view.unresponsive_ms < limits_.primary_timeout_ms;
    }
    /// Returns whether the peer is shutting down and another in-sync replica can be primary.
    bool may_leave(PeerId peer, const PeerView& view) const {
        if (!view.shutting_down) return false;
        return std::any_of(set_.replicas.begin(), set_.replicas.end(), [&](const auto& replica) {
            const auto* other = find(replica.peer);
            return replica.in_sync && replica.peer != peer && other != nullptr &&
                   is_healthy(*other) && !other->report.resigning && !other->shutting_down;
        });
    }
    static bool should_yield(const PeerView& view) {
        return view.report.is_listener || view.report.full;
    }
    bool is_healthy(const PeerView& view) const {
        return is_responsive(view) && !view.report.fenced;
    }

    SetChange change(ChangeKind kind, PeerId peer, ProcessStart start) const {
        SetChange result;
        result.kind = kind;
        result.epoch = set_.epoch;
        result.version = set_.version;
        result.peer = peer;
        result.start = start;
        return result;
    }

    /// An in-sync degraded primary has every acknowledged write plus its own. If there are several,
    /// the longest log is adopted and the others are merged into it.
    std::optional<SetChange> adopt() const {
        const PeerView* best = nullptr;
        PeerId chosen;
        auto epoch_floor = set_.epoch;
        for (const auto& replica : set_.replicas) {
            const auto* view = find(replica.peer);
            if (view == nullptr || !is_responsive(*view)) continue;
            epoch_floor = std::max(epoch_floor, view->report.epoch);
            const bool member = replica.in_sync || mutant(Mutant::kOutsiderAdopted);
            if (!member || !view->report.divergence || view->report.fenced ||
                view->report.resigning)
                continue;
            if (best != nullptr && view->report.appended.seq <= best->report.appended.seq) continue;
            best = view;
            chosen = replica.peer;
        }
        // The adopted replica may not have reported yet that it has cleared its marker.
        const bool done = best != nullptr && set_.primary == chosen &&
                          set_.primary_start == best->report.start && set_.in_sync_count() == 1;
        if (best == nullptr || done) return std::nullopt;
        auto result = change(ChangeKind::kForcePromote, chosen, best->report.start);
        result.epoch_floor = epoch_floor;
        return result;
    }

    /// If every in-sync replica is responsive but fenced, the longest log is the best available.
    std::optional<SetChange> promote_if_all_fenced() const {
        const PeerView* best = nullptr;
        PeerId chosen;
        for (const auto& replica : set_.replicas) {
            if (!replica.in_sync) continue;
            const auto* view = find(replica.peer);
            if (view == nullptr || !is_responsive(*view) || !view->report.fenced)
                return std::nullopt;
            const bool longer = best == nullptr || view->report.appended > best->report.appended;
            if (mutant(Mutant::kPromoteShortestLog) ? best == nullptr || !longer : longer) {
                best = view;
                chosen = replica.peer;
            }
        }
        if (best == nullptr) return std::nullopt;
        return change(ChangeKind::kForcePromote, chosen, best->report.start);
    }

    /// Returns the latest reported epoch that this cluster never issued. Such a replica was part of
    /// a cluster that split off, and would not follow a primary of an earlier epoch.
    Epoch foreign_epoch() const {
        Epoch latest(0);
        for (const auto& replica : set_.replicas) {
            const auto* view = find(replica.peer);
            if (replica.state == ReplicaState::kDropped || view == nullptr || !view->reported)
                continue;
            if (view->report.epoch > set_.epoch) latest = std::max(latest, view->report.epoch);
        }
        return latest;
    }

    std::optional<SetChange> replace_primary() const {
        const auto* view = find(set_.primary);
        const bool unresponsive = view == nullptr || view->connection_refused ||
                                  view->unresponsive_ms >= limits_.primary_timeout_ms;
        // The process is responsive, but the shard is not open there.
        const bool absent = !unresponsive && !view->reported &&
                            view->absent_ms >= limits_.primary_timeout_ms &&
                            !mutant(Mutant::kAbsentPrimaryStays);
        const bool shutting_down = !unresponsive && may_leave(set_.primary, *view);
        const auto foreign = foreign_epoch();
        const bool must_replace =
            unresponsive || absent || shutting_down || foreign != Epoch(0) ||
            (view->reported && (view->report.start != set_.primary_start ||
                                view->report.resigning || view->report.fenced ||
                                (should_yield(*view) && has_other_serving_replica(set_.primary))));
        if (!must_replace) return std::nullopt;
        const PeerView* best = nullptr;
        PeerId chosen;
        for (const auto& replica : set_.replicas) {
            const auto* candidate = find(replica.peer);
            const bool member = replica.in_sync || (mutant(Mutant::kPromoteLongestLog) &&
                                                    replica.state == ReplicaState::kCatchingUp);
            if (!member || candidate == nullptr || !is_healthy(*candidate) ||
                candidate->report.resigning)
                continue;
            if (should_yield(*candidate) && has_other_serving_replica(replica.peer)) continue;
            if (may_leave(replica.peer, *candidate)) continue;
            // A tie favours the current primary, which keeps the primaries balanced across peers.
            const bool stays = replica.peer == set_.primary && best != nullptr &&
                               candidate->report.appended == best->report.appended;
            if (best != nullptr && candidate->report.appended <= best->report.appended && !stays)
                continue;
            best = candidate;
            chosen = replica.peer;
        }
        if (best == nullptr) return std::nullopt;
        auto result = change(ChangeKind::kPromote, chosen, best->report.start);
        if ((unresponsive || shutting_down) && chosen != set_.primary)
            result.removed = set_.primary;
        result.epoch_floor = foreign;
        return result;
    }

    std::optional<SetChange> remove_departed() const {
        for (const auto& replica : set_.replicas) {
            const auto* view = find(replica.peer);
            const bool unresponsive =
                view == nullptr || view->unresponsive_ms >= limits_.replica_timeout_ms;
            const bool departed = unresponsive || may_leave(replica.peer, *view);
            if (replica.in_sync && replica.peer != set_.primary && departed &&
                has_survivor_without(replica.peer))
                return change(ChangeKind::kRemove, replica.peer, {});
        }
        return std::nullopt;
    }

    /// Replicas on listener peers leave the in-sync set, except for the last one that can serve.
    /// They catch up again when their peer stops being a listener.
    std::optional<SetChange> reconcile_listeners() const {
        for (const auto& replica : set_.replicas) {
            const auto* view = find(replica.peer);
            if (view == nullptr || !is_responsive(*view)) continue;
            // Degraded writes must be merged first, because a listener receives no further
            // requests.
            if (replica.in_sync && replica.peer != set_.primary && view->report.is_listener &&
                !view->report.divergence && has_other_serving_replica(replica.peer)) {
                auto result = change(ChangeKind::kRemove, replica.peer, {});
                result.state = ReplicaState::kListener;
                return result;
            }
            if (replica.state == ReplicaState::kListener && !view->report.is_listener) {
                auto result = change(ChangeKind::kSetState, replica.peer, {});
                result.state = ReplicaState::kCatchingUp;
                return result;
            }
        }
        return std::nullopt;
    }

    const ReplicaSet& set_;
    const PeerViews& views_;
    const FailoverLimits& limits_;
};

}  // namespace

std::optional<SetChange> plan_failover(const ReplicaSet& set, const PeerViews& views,
                                       const FailoverLimits& limits) {
    return Planner(set, views, limits).next();
}

SetChange adjust_admission(const ReplicaSet& set, const PeerViews& views,
                           const FailoverLimits& limits, const SetChange& change) {
    const auto view = views.find(change.peer);
    const bool is_listener = view != views.end() && view->second.report.is_listener;
    auto result = change;
    if (!is_listener || !Planner(set, views, limits).has_other_serving_replica(change.peer))
        return result;
    result.kind = ChangeKind::kSetState;
    result.state = ReplicaState::kListener;
    return result;
}

bool allows_proposal(const ReplicaSet& set, const PeerViews& views, const FailoverLimits& limits,
                     const SetChange& change) {
    // The target of a leadership transfer must be healthy and still run the same process.
    if (change.kind == ChangeKind::kPromote)
        return Planner(set, views, limits).can_be_primary(change.peer, change.start);
    if (change.kind != ChangeKind::kRemove || !set.in_sync(change.peer)) return true;
    // A diverged replica responds with errors only until its adoption, which is the next change.
    if (const auto it = views.find(change.peer);
        it != views.end() && it->second.report.divergence &&
        Planner(set, views, limits).can_be_primary(change.peer, it->second.report.start))
        return false;
    if (mutant(Mutant::kRemoveWithoutSurvivor)) return true;
    return Planner(set, views, limits).has_survivor_without(change.peer);
}

}  // namespace qdrantd::replication
