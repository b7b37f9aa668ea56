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
        if (auto change = when_all_doubt()) return change;
        if (auto change = replace_primary()) return change;
        if (auto change = remove_who_goes()) return change;
        return follow_peers();
    }

    /// Another member than `peer` that is known to be there and to hold all it acknowledged.
    bool survivor_without(PeerId peer) const {
        for (const auto& copy : set_.replicas) {
            const auto* view = find(copy.peer);
            if (copy.in_sync && copy.peer != peer && view != nullptr && well(*view)) return true;
        }
        return false;
    }

    /// Another member that could reign, and rather than one that listens or has no room.
    bool other_serves(PeerId peer) const {
        for (const auto& copy : set_.replicas) {
            const auto* view = find(copy.peer);
            if (copy.in_sync && copy.peer != peer && view != nullptr && well(*view) &&
                !view->report.resigning && !yields(*view))
                return true;
        }
        return false;
    }

    bool can_reign(PeerId peer, ProcessStart start) const {
        const auto* view = find(peer);
        return view != nullptr && well(*view) && !view->report.resigning &&
               view->report.start == start && !may_leave(peer, *view);
    }

  private:
    const PeerView* find(PeerId peer) const {
        const auto at = views_.find(peer);
        return at == views_.end() ? nullptr : &at->second;
    }
    bool last_response_tick(const PeerView& view) const {
        return view.reported && !view.connection_refused && view.unresponsive_ms < limits_.primary_timeout_ms;
    }
    /// Its process is about to end, and another member that could reign goes on.
    bool may_leave(PeerId peer, const PeerView& view) const {
        if (!view.shutting_down) return false;
        return std::any_of(set_.replicas.begin(), set_.replicas.end(), [&](const auto& copy) {
            const auto* other = find(copy.peer);
            return copy.in_sync && copy.peer != peer && other != nullptr && well(*other) &&
                   !other->report.resigning && !other->shutting_down;
        });
    }
    static bool yields(const PeerView& view) { return view.report.is_listener || view.report.full; }
    bool well(const PeerView& view) const { return last_response_tick(view) && !view.report.fenced; }

    SetChange change(ChangeKind kind, PeerId peer, ProcessStart start) const {
        SetChange made;
        made.kind = kind;
        made.epoch = set_.epoch;
        made.version = set_.version;
        made.peer = peer;
        made.start = start;
        return made;
    }

    /// A member that stood in has all that was ever acknowledged, and more than the others. Of
    /// several the one with the longest log; the others have theirs merged.
    std::optional<SetChange> adopt() const {
        const PeerView* best = nullptr;
        PeerId chosen;
        auto epoch_floor = set_.epoch;
        for (const auto& copy : set_.replicas) {
            const auto* view = find(copy.peer);
            if (view == nullptr || !last_response_tick(*view)) continue;
            epoch_floor = std::max(epoch_floor, view->report.epoch);
            const bool member = copy.in_sync || mutant(Mutant::kOutsiderAdopted);
            if (!member || !view->report.divergence || view->report.fenced || view->report.resigning)
                continue;
            if (best != nullptr && view->report.appended.seq <= best->report.appended.seq) continue;
            best = view;
            chosen = copy.peer;
        }
        // It may not have told yet that it knows.
        const bool done = best != nullptr && set_.primary == chosen &&
                          set_.primary_start == best->report.start && set_.in_sync_count() == 1;
        if (best == nullptr || done) return std::nullopt;
        auto made = change(ChangeKind::kForcePromote, chosen, best->report.start);
        made.epoch_floor = epoch_floor;
        return made;
    }

    /// Every member is there and doubts: the longest log is the best there is.
    std::optional<SetChange> when_all_doubt() const {
        const PeerView* best = nullptr;
        PeerId chosen;
        for (const auto& copy : set_.replicas) {
            if (!copy.in_sync) continue;
            const auto* view = find(copy.peer);
            if (view == nullptr || !last_response_tick(*view) || !view->report.fenced) return std::nullopt;
            const bool longer = best == nullptr || view->report.appended > best->report.appended;
            if (mutant(Mutant::kPromoteShortestLog) ? best == nullptr || !longer : longer) {
                best = view;
                chosen = copy.peer;
            }
        }
        if (best == nullptr) return std::nullopt;
        return change(ChangeKind::kForcePromote, chosen, best->report.start);
    }

    /// The latest epoch that a copy knows and that was never given here: it was in a cluster that
    /// went its own way, and would follow nobody who reigns in an earlier one.
    Epoch foreign_epoch() const {
        Epoch latest(0);
        for (const auto& copy : set_.replicas) {
            const auto* view = find(copy.peer);
            if (copy.state == ReplicaState::kDropped || view == nullptr || !view->reported) continue;
            if (view->report.epoch > set_.epoch) latest = std::max(latest, view->report.epoch);
        }
        return latest;
    }

    std::optional<SetChange> replace_primary() const {
        const auto* view = find(set_.primary);
        const bool silent =
            view == nullptr || view->connection_refused || view->unresponsive_ms >= limits_.primary_timeout_ms;
        // Its process lives, so nobody finds it silent, but the shard is not open there.
        const bool absent = !silent && !view->reported &&
                            view->absent_ms >= limits_.primary_timeout_ms &&
                            !mutant(Mutant::kAbsentPrimaryStays);
        const bool shutting_down = !silent && may_leave(set_.primary, *view);
        const auto foreign = foreign_epoch();
        const bool unfit = silent || absent || shutting_down || foreign != Epoch(0) ||
                           (view->reported &&
                            (view->report.start != set_.primary_start || view->report.resigning ||
                             view->report.fenced || (yields(*view) && other_serves(set_.primary))));
        if (!unfit) return std::nullopt;
        const PeerView* best = nullptr;
        PeerId chosen;
        for (const auto& copy : set_.replicas) {
            const auto* candidate = find(copy.peer);
            const bool member = copy.in_sync || (mutant(Mutant::kPromoteLongestLog) &&
                                                 copy.state == ReplicaState::kCatchingUp);
            if (!member || candidate == nullptr || !well(*candidate) || candidate->report.resigning)
                continue;
            if (yields(*candidate) && other_serves(copy.peer)) continue;
            if (may_leave(copy.peer, *candidate)) continue;
            // Among equals it stays where it was, so that the reigns stay spread.
            const bool stays = copy.peer == set_.primary && best != nullptr &&
                               candidate->report.appended == best->report.appended;
            if (best != nullptr && candidate->report.appended <= best->report.appended && !stays)
                continue;
            best = candidate;
            chosen = copy.peer;
        }
        if (best == nullptr) return std::nullopt;
        auto made = change(ChangeKind::kPromote, chosen, best->report.start);
        if ((silent || shutting_down) && chosen != set_.primary) made.removed = set_.primary;
        made.epoch_floor = foreign;
        return made;
    }

    std::optional<SetChange> remove_who_goes() const {
        for (const auto& copy : set_.replicas) {
            const auto* view = find(copy.peer);
            const bool silent = view == nullptr || view->unresponsive_ms >= limits_.replica_timeout_ms;
            const bool goes = silent || may_leave(copy.peer, *view);
            if (copy.in_sync && copy.peer != set_.primary && goes && survivor_without(copy.peer))
                return change(ChangeKind::kRemove, copy.peer, {});
        }
        return std::nullopt;
    }

    /// A listener's copies leave the set, but for the last that serves; they catch up again when
    /// their peer does not listen any more.
    std::optional<SetChange> follow_peers() const {
        for (const auto& copy : set_.replicas) {
            const auto* view = find(copy.peer);
            if (view == nullptr || !last_response_tick(*view)) continue;
            // What it took alone is merged first: who listens is asked for nothing any more.
            if (copy.in_sync && copy.peer != set_.primary && view->report.is_listener &&
                !view->report.divergence && other_serves(copy.peer)) {
                auto made = change(ChangeKind::kRemove, copy.peer, {});
                made.state = ReplicaState::kListener;
                return made;
            }
            if (copy.state == ReplicaState::kListener && !view->report.is_listener) {
                auto made = change(ChangeKind::kSetState, copy.peer, {});
                made.state = ReplicaState::kCatchingUp;
                return made;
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

SetChange adjust_admission(const ReplicaSet& set, const PeerViews& views, const FailoverLimits& limits,
                       const SetChange& change) {
    const auto view = views.find(change.peer);
    const bool is_listener = view != views.end() && view->second.report.is_listener;
    auto made = change;
    if (!is_listener || !Planner(set, views, limits).other_serves(change.peer)) return made;
    made.kind = ChangeKind::kSetState;
    made.state = ReplicaState::kListener;
    return made;
}

bool allows_proposal(const ReplicaSet& set, const PeerViews& views, const FailoverLimits& limits,
            const SetChange& change) {
    // Who takes over by agreement is there, in the process that agreed.
    if (change.kind == ChangeKind::kPromote)
        return Planner(set, views, limits).can_reign(change.peer, change.start);
    if (change.kind != ChangeKind::kRemove || !set.in_sync(change.peer)) return true;
    // It answers with errors until it is adopted, which comes next.
    if (const auto at = views.find(change.peer);
        at != views.end() && at->second.report.divergence &&
        Planner(set, views, limits).can_reign(change.peer, at->second.report.start))
        return false;
    if (mutant(Mutant::kRemoveWithoutSurvivor)) return true;
    return Planner(set, views, limits).survivor_without(change.peer);
}

}  // namespace qdrantd::replication
