// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>

#include <algorithm>
#include <utility>

namespace qdrantd::cluster {

namespace {

using replication::ChangeKind;
using replication::PeerView;
using replication::PeerViews;
using replication::ReplicaSet;
using replication::ReplicaState;
using replication::SetChange;

constexpr std::size_t kProposalsPerShardMax = 8;
/// A leader that has not ticked for this long was paused, which must not count against the others.
constexpr Duration kLeaderPauseMin = std::chrono::seconds(1);

std::uint32_t to_ms(Duration time) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(ms, 0, UINT32_MAX));
}

bool is_for(const SetChange& change, const ReplicaSet& set) {
    return change.epoch == set.epoch && change.version == set.version;
}

/// Whether the set has moved past the version that the change was made for.
bool is_past(const SetChange& change, const ReplicaSet& set) {
    return change.epoch < set.epoch || change.version < set.version;
}

SetChange state_change(const ReplicaSet& set, const replication::ReplicaRecord& replica,
                       ReplicaState state) {
    return {.kind = ChangeKind::kSetState,
            .epoch = set.epoch,
            .version = set.version,
            .peer = replica.peer,
            .incarnation = replica.incarnation,
            .state = state};
}

/// Replicas may propose these kinds; the others come from the controller or an operator.
bool may_be_proposed(ChangeKind kind) {
    return kind == ChangeKind::kAdmit || kind == ChangeKind::kRemove ||
           kind == ChangeKind::kPromote;
}

bool is_healthy(const PeerViews& views, PeerId peer, const replication::FailoverLimits& limits) {
    const auto it = views.find(peer);
    return it != views.end() && it->second.reported && !it->second.connection_refused &&
           !it->second.report.fenced && !it->second.report.resigning && !it->second.shutting_down &&
           it->second.unresponsive_ms < limits.primary_timeout_ms;
}

}  // namespace

bool FailoverController::on_report(PeerId from, const PeerHeartbeat& report,
                                   const ReplicaSetTable& table, TimePoint now) {
    auto& peer_state = peers_[from];
    const bool was_absent =
        now - std::exchange(peer_state.last_heard, now) >= options_.absence_threshold;
    const bool is_new = peer_state.start != report.start;
    if (is_new) peer_state.absent.clear();
    if (is_new) peer_state.ran_full.clear();
    if (is_new || report.is_full_report) peer_state.reports.clear();
    peer_state.start = report.start;
    const bool was_shutting_down = std::exchange(peer_state.shutting_down, report.shutting_down);
    for (const auto& shard : report.shards) {
        const auto set = table.sets.find(shard.shard);
        if (set == table.sets.end() || set->second.find(from) == nullptr) continue;
        peer_state.reports[shard.shard] = shard.report;
        peer_state.absent.erase(shard.shard);
        record_degraded_primary(from, shard, set->second);
    }
    if (report.is_full_report) record_missing_replicas(from, peer_state, table, now);
    return is_new || was_absent || (peer_state.shutting_down && !was_shutting_down);
}

void FailoverController::record_degraded_primary(PeerId from, const ShardReport& report,
                                                 const ReplicaSet& set) {
    const bool adopted = set.primary == from && set.in_sync_count() == 1;
    if (report.report.divergence && set.in_sync(from) && !adopted && !report.report.fenced &&
        !report.report.resigning)
        degraded_primaries_[report.shard] = {from, set.version};
}

/// A degraded primary that is unreachable again is not waited for. Its writes are merged when it
/// returns.
void FailoverController::expire_degraded_primaries(const std::map<PeerId, bool>& refusing,
                                                   TimePoint now) {
    std::erase_if(degraded_primaries_, [&](const auto& entry) {
        const auto peer = entry.second.peer;
        const auto peer_state = peers_.find(peer);
        const auto it = refusing.find(peer);
        return peer_state == peers_.end() || (it != refusing.end() && it->second) ||
               to_ms(now - peer_state->second.last_heard) >= options_.limits.primary_timeout_ms;
    });
}

/// Whether every in-sync replica has reported, which reveals any degraded primary.
bool FailoverController::all_members_reported(const ReplicaSetTable& table,
                                              const std::map<PeerId, bool>& refusing,
                                              TimePoint now) const {
    if (now - elected_ >= options_.initial_report_timeout) return true;
    for (const auto& [shard, set] : table.sets) {
        for (const auto& replica : set.replicas) {
            if (!replica.in_sync || refusing.at(replica.peer)) continue;
            const auto peer_state = peers_.find(replica.peer);
            if (peer_state == peers_.end() || !peer_state->second.reports.contains(shard))
                return false;
        }
    }
    return true;
}

/// Only a full report shows that a replica is missing.
void FailoverController::record_missing_replicas(PeerId peer, PeerState& peer_state,
                                                 const ReplicaSetTable& table, TimePoint now) {
    for (const auto& [shard, set] : table.sets) {
        if (set.in_sync(peer) && !peer_state.reports.contains(shard))
            peer_state.absent.try_emplace(shard, now);
    }
}

void FailoverController::on_proposals(const std::vector<ShardChange>& changes,
                                      const ReplicaSetTable& table) {
    for (const auto& [shard, change] : changes) {
        const auto set = table.sets.find(shard);
        if (set == table.sets.end() || is_past(change, set->second)) continue;
        if (!may_be_proposed(change.kind)) continue;
        auto& waiting = proposals_[shard];
        std::erase_if(waiting, [&](const auto& old) { return is_past(old, set->second); });
        if (waiting.size() < kProposalsPerShardMax &&
            std::find(waiting.begin(), waiting.end(), change) == waiting.end())
            waiting.push_back(change);
    }
}

void FailoverController::compensate_own_pause(TimePoint now) {
    const auto pause = now - last_tick_;
    last_tick_ = now;
    if (pause < kLeaderPauseMin) return;
    for (auto& [name, progress] : recovery_progress_)
        progress.last_progress = std::min(now, progress.last_progress + pause);
    for (auto& [peer, peer_state] : peers_) {
        peer_state.last_heard = std::min(now, peer_state.last_heard + pause);
        for (auto& [shard, since] : peer_state.absent)
            since = std::min(now, since + pause);
    }
}

std::map<PeerId, bool> FailoverController::record_refused_connections(
    const ReplicaSetTable& table, const IsConnectionRefused& connection_refused, TimePoint now) {
    std::map<PeerId, bool> refusing;
    for (const auto& [shard, set] : table.sets) {
        for (const auto& replica : set.replicas) {
            const auto [it, is_new] = refusing.try_emplace(replica.peer, false);
            if (is_new) it->second = connection_refused(replica.peer);
        }
    }
    for (const auto& [peer, is_refusing] : refusing) {
        if (is_refusing) connection_refused_since_.try_emplace(peer, now);
    }
    std::erase_if(connection_refused_since_, [&](const auto& entry) {
        const auto it = refusing.find(entry.first);
        return it == refusing.end() || !it->second;
    });
    return refusing;
}

PeerViews FailoverController::views_of(const GlobalShardId& shard, const ReplicaSet& set,
                                       const IsConnectionRefused& connection_refused,
                                       TimePoint now) const {
    PeerViews views;
    for (const auto& replica : set.replicas) {
        auto& view = views[replica.peer];
        view.connection_refused = connection_refused(replica.peer);
        const auto it = peers_.find(replica.peer);
        view.unresponsive_ms = to_ms(now - (it == peers_.end() ? elected_ : it->second.last_heard));
        if (const auto since = connection_refused_since_.find(replica.peer);
            since != connection_refused_since_.end() &&
            now - since->second >= options_.connection_refused_timeout)
            view.unresponsive_ms =
                std::max(view.unresponsive_ms, options_.limits.replica_timeout_ms);
        if (it == peers_.end()) continue;
        const auto& peer_state = it->second;
        view.shutting_down = peer_state.shutting_down;
        if (const auto since = peer_state.absent.find(shard); since != peer_state.absent.end())
            view.absent_ms = to_ms(now - since->second);
        if (const auto report = peer_state.reports.find(shard);
            report != peer_state.reports.end()) {
            view.report = report->second;
            view.reported = true;
        }
    }
    return views;
}

/// Whether the primary's process has restarted and has not opened its replica yet. A primary that
/// has never served does not count.
bool FailoverController::primary_restarted(const GlobalShardId& shard,
                                           const ReplicaSet& set) const {
    const auto it = peers_.find(set.primary);
    return it != peers_.end() && set.find(set.primary) != nullptr &&
           !it->second.reports.contains(shard) && it->second.start != set.primary_start &&
           set.primary_start != replication::ProcessStart();
}

std::vector<ShardChange> FailoverController::next(const ReplicaSetTable& table,
                                                  const IsConnectionRefused& connection_refused,
                                                  TimePoint now) {
    compensate_own_pause(now);
    drop_obsolete_changes(table);
    update_recovery_progress(table, now);
    count_transfers(table, now);
    const auto refusing = record_refused_connections(table, connection_refused, now);
    const IsConnectionRefused cached_connection_refused = [&](PeerId peer) {
        return refusing.at(peer);
    };
    expire_degraded_primaries(refusing, now);
    awaiting_reports_ = awaiting_reports_ && !all_members_reported(table, refusing, now);
    if (awaiting_reports_) return {};
    std::vector<ShardChange> changes;
    for (const auto& [shard, set] : table.sets) {
        if (changes.size() == options_.changes_max) break;
        if (const auto it = pending_changes_.find(shard); it != pending_changes_.end()) {
            const auto wait = it->second.unknown ? options_.retry_after : options_.outcome_timeout;
            if (now - it->second.proposed < wait) continue;
            if (!it->second.unknown) mark_hold_unknown(shard, it->second.change);
            pending_changes_.erase(it);
        }
        auto change = choose_change(shard, set, cached_connection_refused, now);
        if (!change) continue;
        begin_change(shard, set, *change, now);
        changes.push_back({shard, *change});
    }
    return changes;
}

std::optional<SetChange> FailoverController::choose_change(
    const GlobalShardId& shard, const ReplicaSet& set,
    const IsConnectionRefused& connection_refused, TimePoint now) {
    const auto reported_views = views_of(shard, set, connection_refused, now);
    std::optional<SetChange> planned;
    if (primary_restarted(shard, set)) {
        // Present the restarted primary as resigning, so that it is not a candidate.
        auto views = reported_views;
        auto& view = views[set.primary];
        view.report.start = peers_.at(set.primary).start;
        view.report.resigning = true;
        view.reported = true;
        planned = replication::plan_failover(set, views, options_.limits);
    } else {
        planned = replication::plan_failover(set, reported_views, options_.limits);
    }
    if (planned && replication::allows_proposal(set, reported_views, options_.limits, *planned))
        return planned;
    if (auto change = choose_proposal(shard, set, reported_views)) return change;
    if (auto change = choose_activation(shard, set, reported_views, now)) return change;
    return choose_recovery(shard, set, reported_views, now);
}

std::optional<SetChange> FailoverController::choose_proposal(const GlobalShardId& shard,
                                                             const ReplicaSet& set,
                                                             const PeerViews& views) {
    const auto it = proposals_.find(shard);
    if (it == proposals_.end()) return std::nullopt;
    auto& waiting = it->second;
    std::optional<SetChange> chosen;
    // Proposals for a version that is not applied here yet stay queued. A rejected proposal is
    // dropped, because its replica repeats it.
    std::erase_if(waiting, [&](const SetChange& change) {
        if (is_past(change, set)) return true;
        if (chosen || !is_for(change, set)) return false;
        if (!replication::allows_proposal(set, views, options_.limits, change)) return true;
        chosen = change.kind == ChangeKind::kAdmit
                     ? replication::adjust_admission(set, views, options_.limits, change)
                     : change;
        return true;
    });
    if (waiting.empty()) proposals_.erase(it);
    return chosen;
}

/// Activates a replica once its index has caught up; until then its searches would be slow.
std::optional<SetChange> FailoverController::choose_activation(const GlobalShardId& shard,
                                                               const ReplicaSet& set,
                                                               const PeerViews& views,
                                                               TimePoint now) {
    std::optional<std::uint64_t> active_backlog_min;  // over the active replicas
    bool has_active = false;
    for (const auto& replica : set.replicas) {
        if (!replica.in_sync || replica.state != ReplicaState::kActive) continue;
        has_active = true;
        const auto backlog = views.at(replica.peer).report.unindexed_vectors;
        if (backlog) active_backlog_min = std::min(active_backlog_min.value_or(*backlog), *backlog);
    }
    for (const auto& replica : set.replicas) {
        const ReplicaId name(shard, replica.peer);
        if (!replica.in_sync || replica.state != ReplicaState::kCatchingUp) {
            indexing_progress_.erase(name);
            continue;
        }
        auto& indexing =
            indexing_progress_.try_emplace(name, IndexingProgress{now, now}).first->second;
        // A replica reports no backlog until it has learned that it is in sync.
        const auto backlog = views.at(replica.peer).report.unindexed_vectors;
        if (backlog && *backlog < indexing.unindexed_min) {
            indexing.unindexed_min = *backlog;
            indexing.last_progress = now;
        }
        const bool caught_up =
            backlog && (!has_active || (active_backlog_min && *backlog <= *active_backlog_min));
        if (!caught_up && now - indexing.last_progress < options_.indexing_stall_timeout &&
            now - indexing.since < options_.indexing_wait_max)
            continue;
        return state_change(set, replica, ReplicaState::kActive);
    }
    return std::nullopt;
}

std::optional<SetChange> FailoverController::choose_recovery(const GlobalShardId& shard,
                                                             const ReplicaSet& set,
                                                             const PeerViews& views,
                                                             TimePoint now) {
    for (const auto& replica : set.replicas) {
        const ReplicaId name(shard, replica.peer);
        if (replica.state != ReplicaState::kDead) dead_since_.erase(name);
        if (replica.state != ReplicaState::kDead && views.at(replica.peer).report.full)
            peers_.at(replica.peer).ran_full.insert(shard);
        if (replica.state == ReplicaState::kDead) {
            const auto since = dead_since_.try_emplace(name, now).first->second;
            const bool can_recover = is_healthy(views, replica.peer, options_.limits) &&
                                     is_healthy(views, set.primary, options_.limits) &&
                                     has_space_to_recover(name, set.primary, views) &&
                                     !views.at(replica.peer).report.divergence;
            const auto delay = recover_immediately_.contains(name) ? Duration(0) : backoff_of(name);
            if (!can_recover || now - since < delay ||
                !has_transfer_slot(shard, set.primary, replica.peer))
                continue;
            dead_since_.erase(name);
            recover_immediately_.erase(name);
            ++incoming_[{shard.uid, replica.peer}];
            ++outgoing_[{shard.uid, set.primary}];
            return state_change(set, replica, ReplicaState::kCatchingUp);
        }
        const auto view = views.find(replica.peer);
        if (replica.state == ReplicaState::kCatchingUp && !replica.in_sync && view != views.end() &&
            (view->second.unresponsive_ms >= to_ms(options_.catch_up_timeout) ||
             !is_progressing(name, options_.stall_timeout, now)))
            return state_change(set, replica, ReplicaState::kDead);
    }
    return std::nullopt;
}

/// A restart alone must not cost a peer with a full disk its replicas. However, a replica that
/// dropped out while its disk was full would only drop out again, and one that lags far behind
/// would need too much space.
bool FailoverController::has_space_to_recover(const ReplicaId& name, PeerId primary,
                                              const PeerViews& views) const {
    const auto& [shard, peer] = name;
    const auto& report = views.at(peer).report;
    if (!report.full) return true;
    return !peers_.at(peer).ran_full.contains(shard) &&
           views.at(primary).report.appended.seq.value <=
               report.appended.seq.value + options_.full_replica_lag_max;
}

bool FailoverController::has_transfer_slot(const GlobalShardId& shard, PeerId from,
                                           PeerId to) const {
    const auto below = [&](const Load& load, PeerId peer, std::uint32_t limit) {
        const auto it = load.find({shard.uid, peer});
        return (it == load.end() ? 0U : it->second) < limit;
    };
    return below(incoming_, to, options_.incoming_max) &&
           below(outgoing_, from, options_.outgoing_max);
}

/// Tracks when each recovering replica last received log entries or snapshot data.
void FailoverController::update_recovery_progress(const ReplicaSetTable& table, TimePoint now) {
    for (const auto& [shard, set] : table.sets) {
        for (const auto& replica : set.replicas) {
            const ReplicaId name(shard, replica.peer);
            if (replica.in_sync || replica.state == ReplicaState::kDropped ||
                replica.state == ReplicaState::kListener) {
                recovery_progress_.erase(name);
                continue;
            }
            const bool catching_up = replica.state == ReplicaState::kCatchingUp;
            const auto known = recovery_progress_.find(name);
            if (known == recovery_progress_.end() && !catching_up) continue;
            auto& progress =
                known == recovery_progress_.end() ? recovery_progress_[name] : known->second;
            const bool starts = catching_up && !progress.catching_up;
            if (!catching_up && progress.catching_up) ++progress.aborted_count;
            progress.catching_up = catching_up;
            if (starts) progress.last_progress = now;
            const auto peer_state = peers_.find(replica.peer);
            if (peer_state == peers_.end()) continue;
            const auto report = peer_state->second.reports.find(shard);
            if (report == peer_state->second.reports.end()) continue;
            const auto appended = report->second.appended.seq;
            if (starts || appended > progress.appended || report->second.resyncing)
                progress.last_progress = now;
            progress.appended = starts ? appended : std::max(progress.appended, appended);
        }
    }
}

bool FailoverController::is_progressing(const ReplicaId& name, Duration within,
                                        TimePoint now) const {
    const auto it = recovery_progress_.find(name);
    return it == recovery_progress_.end() || now - it->second.last_progress < within;
}

Duration FailoverController::backoff_of(const ReplicaId& name) const {
    const auto it = recovery_progress_.find(name);
    auto delay = options_.recovery_delay;
    for (std::uint32_t i = 1; it != recovery_progress_.end() && i < it->second.aborted_count; ++i) {
        if (delay >= options_.recovery_delay_max) break;
        delay *= 2;
    }
    return std::min(delay, options_.recovery_delay_max);
}

std::vector<PrimaryMove> FailoverController::plan_rebalance(
    const ReplicaSetTable& table, const IsConnectionRefused& connection_refused, TimePoint now) {
    const auto is_healthy = [&](const GlobalShardId& shard, PeerId peer) {
        const auto it = peers_.find(peer);
        if (it == peers_.end() || connection_refused(peer) ||
            now - it->second.last_heard >= kLeaderPauseMin || it->second.shutting_down)
            return false;
        const auto report = it->second.reports.find(shard);
        // A listener or a replica with a full disk would give up the primary role again.
        return report != it->second.reports.end() && !report->second.fenced &&
               !report->second.resigning && !report->second.is_listener && !report->second.full;
    };
    return balancer_.next(table, is_healthy, now);
}

/// A stalled catch-up is not counted, so that it cannot block the others indefinitely.
void FailoverController::count_transfers(const ReplicaSetTable& table, TimePoint now) {
    incoming_.clear();
    outgoing_.clear();
    for (const auto& [shard, set] : table.sets) {
        for (const auto& replica : set.replicas) {
            if (replica.in_sync || replica.state != ReplicaState::kCatchingUp ||
                !is_progressing({shard, replica.peer}, options_.progress_window, now))
                continue;
            ++incoming_[{shard.uid, replica.peer}];
            ++outgoing_[{shard.uid, set.primary}];
        }
    }
}

/// Records a change as pending. From now on the removed peers get no lease, and the change carries
/// the time for which their old leases may still run.
void FailoverController::begin_change(const GlobalShardId& shard, const ReplicaSet& set,
                                      SetChange& change, TimePoint now) {
    auto removed = replication::removed_by(set, change);
    change.lease_ms = 0;
    for (const auto peer : removed)
        change.lease_ms = std::max(change.lease_ms, grantor_.on_removal(peer, now));
    // When a degraded primary is adopted, the other replicas lack only its writes.
    if (change.kind == ChangeKind::kForcePromote && change.epoch_floor != Epoch(0)) {
        for (const auto peer : removed)
            recover_immediately_.emplace(shard, peer);
    }
    if (!removed.empty()) holds_.push_back({shard, change, std::move(removed), next_hold_++});
    pending_changes_[shard] = {change, now, false};
}

template <typename IsOver>
void FailoverController::end_holds(const ReplicaSetTable& table, IsOver is_over) {
    std::erase_if(holds_, [&](const LeaseHold& hold) {
        if (!is_over(hold)) return false;
        for (const auto peer : hold.peers)
            grantor_.on_removal_resolved(peer, table.index);
        return true;
    });
}

/// Drops the state that the applied replica sets have made obsolete, whether or not an outcome was
/// reported.
void FailoverController::drop_obsolete_changes(const ReplicaSetTable& table) {
    std::erase_if(pending_changes_, [&](const auto& entry) {
        const auto set = table.sets.find(entry.first);
        return set == table.sets.end() || is_past(entry.second.change, set->second);
    });
    end_holds(table, [&](const LeaseHold& hold) {
        const auto set = table.sets.find(hold.shard);
        return set == table.sets.end() || is_past(hold.change, set->second);
    });
    std::erase_if(degraded_primaries_, [&](const auto& entry) {
        const auto set = table.sets.find(entry.first);
        return set == table.sets.end() || set->second.version > entry.second.version;
    });
    const auto is_deleted = [&](const auto& entry) { return !table.sets.contains(entry.first); };
    const auto replica_is_deleted = [&](const auto& entry) { return is_deleted(entry.first); };
    std::erase_if(proposals_, is_deleted);
    std::erase_if(recover_immediately_, is_deleted);
    std::erase_if(dead_since_, replica_is_deleted);
    std::erase_if(recovery_progress_, replica_is_deleted);
    std::erase_if(indexing_progress_, replica_is_deleted);
    for (auto& [peer, peer_state] : peers_) {
        std::erase_if(peer_state.reports, is_deleted);
        std::erase_if(peer_state.absent, is_deleted);
        std::erase_if(peer_state.ran_full,
                      [&](const GlobalShardId& name) { return !table.sets.contains(name); });
    }
}

void FailoverController::on_applied(const std::vector<ShardChange>& changes,
                                    const ReplicaSetTable& table) {
    drop_obsolete_changes(table);
    // What remains of the entry had no effect on its replica sets.
    for (const auto& [shard, change] : changes) {
        if (const auto it = pending_changes_.find(shard);
            it != pending_changes_.end() && it->second.change == change)
            pending_changes_.erase(it);
        end_holds(table, [name = shard, applied = change](const LeaseHold& hold) {
            return hold.shard == name && hold.change == applied;
        });
    }
}

void FailoverController::outcome_unknown(const std::vector<ShardChange>& changes) {
    for (const auto& [shard, change] : changes) {
        const auto it = pending_changes_.find(shard);
        if (it != pending_changes_.end() && it->second.change == change) it->second.unknown = true;
        mark_hold_unknown(shard, change);
    }
}

/// Among equal changes, the outcome belongs to the oldest one.
void FailoverController::mark_hold_unknown(const GlobalShardId& shard, const SetChange& change) {
    const auto hold = std::find_if(holds_.begin(), holds_.end(), [&](const LeaseHold& entry) {
        return entry.shard == shard && entry.change == change && !entry.outcome_unknown;
    });
    if (hold != holds_.end()) hold->outcome_unknown = true;
}

std::vector<std::uint64_t> FailoverController::unresolved_holds() const {
    std::vector<std::uint64_t> numbers;
    for (const auto& hold : holds_) {
        if (hold.outcome_unknown) numbers.push_back(hold.number);
    }
    return numbers;
}

void FailoverController::resolve_holds(const std::vector<std::uint64_t>& numbers,
                                       const ReplicaSetTable& table) {
    drop_obsolete_changes(table);
    end_holds(table, [&](const LeaseHold& hold) {
        return std::find(numbers.begin(), numbers.end(), hold.number) != numbers.end();
    });
}

std::optional<replication::LeaseGrant> FailoverController::grant(
    const replication::LeaseRequest& request, std::uint64_t index, TimePoint now) {
    if (awaiting_reports_ || !degraded_primaries_.empty()) return std::nullopt;
    return grantor_.on_request(request, now, index, index);
}

}  // namespace qdrantd::cluster
