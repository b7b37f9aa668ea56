// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/failover_controller.hpp>

#include <algorithm>
#include <utility>

namespace qdrantd::cluster {

namespace {

using replication::ChangeKind;
using replication::ReplicaState;
using replication::PeerView;
using replication::PeerViews;
using replication::ReplicaSet;
using replication::SetChange;

constexpr std::size_t kProposalsOfShardMax = 8;
/// A leader that did nothing so long was stopped; others were not silent for that.
constexpr Duration kOwnPause = std::chrono::seconds(1);

std::uint32_t to_ms(Duration time) {
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(time).count();
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(ms, 0, UINT32_MAX));
}

bool is_for(const SetChange& change, const ReplicaSet& set) {
    return change.epoch == set.epoch && change.version == set.version;
}

/// The set is, or will be, beyond what the change was made for.
bool is_past(const SetChange& change, const ReplicaSet& set) {
    return change.epoch < set.epoch || change.version < set.version;
}

/// Copies propose these; all others are the controller's or an operator's.
bool may_be_proposed(ChangeKind kind) {
    return kind == ChangeKind::kAdmit || kind == ChangeKind::kRemove ||
           kind == ChangeKind::kPromote;
}

bool is_well(const PeerViews& views, PeerId peer, const replication::FailoverLimits& limits) {
    const auto at = views.find(peer);
    return at != views.end() && at->second.reported && !at->second.connection_refused &&
           !at->second.report.fenced && !at->second.report.resigning && !at->second.shutting_down &&
           at->second.unresponsive_ms < limits.primary_timeout_ms;
}

}  // namespace

bool FailoverController::on_report(PeerId from, const PeerHeartbeat& report, const ReplicaSetTable& table,
                           TimePoint now) {
    auto& seen = peers_[from];
    const bool was_silent = now - std::exchange(seen.heard, now) >= options_.absence_threshold;
    const bool is_new = seen.start != report.start;
    if (is_new) seen.absent.clear();
    if (is_new) seen.ran_full.clear();
    if (is_new || report.is_full_report) seen.reports.clear();
    seen.start = report.start;
    const bool left = std::exchange(seen.shutting_down, report.shutting_down);
    for (const auto& shard : report.shards) {
        const auto set = table.sets.find(shard.shard);
        if (set == table.sets.end() || set->second.find(from) == nullptr) continue;
        seen.reports[shard.shard] = shard.report;
        seen.absent.erase(shard.shard);
        record_degraded_primary(from, shard, set->second);
    }
    if (report.is_full_report) record_missing_replicas(from, seen, table, now);
    return is_new || was_silent || (seen.shutting_down && !left);
}

void FailoverController::record_degraded_primary(PeerId from, const ShardReport& report, const ReplicaSet& set) {
    const bool adopted = set.primary == from && set.in_sync_count() == 1;
    if (report.report.divergence && set.in_sync(from) && !adopted && !report.report.fenced &&
        !report.report.resigning)
        degraded_primaries_[report.shard] = {from, set.version};
}

/// One that is away again is not waited for; what it took is merged when it is back.
void FailoverController::expire_degraded_primaries(const std::map<PeerId, bool>& refusing, TimePoint now) {
    std::erase_if(degraded_primaries_, [&](const auto& one) {
        const auto peer = one.second.peer;
        const auto seen = peers_.find(peer);
        const auto at = refusing.find(peer);
        return seen == peers_.end() || (at != refusing.end() && at->second) ||
               to_ms(now - seen->second.heard) >= options_.limits.primary_timeout_ms;
    });
}

/// Of each member of a set, whether it stood in.
bool FailoverController::all_members_reported(const ReplicaSetTable& table, const std::map<PeerId, bool>& refusing,
                           TimePoint now) const {
    if (now - elected_ >= options_.initial_report_timeout) return true;
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.replicas) {
            if (!copy.in_sync || refusing.at(copy.peer)) continue;
            const auto seen = peers_.find(copy.peer);
            if (seen == peers_.end() || !seen->second.reports.contains(shard)) return false;
        }
    }
    return true;
}

/// Only reports that are whole tell what is not there.
void FailoverController::record_missing_replicas(PeerId peer, PeerState& seen, const ReplicaSetTable& table, TimePoint now) {
    for (const auto& [shard, set] : table.sets) {
        if (set.in_sync(peer) && !seen.reports.contains(shard)) seen.absent.try_emplace(shard, now);
    }
}

void FailoverController::on_proposals(const std::vector<ShardChange>& changes, const ReplicaSetTable& table) {
    for (const auto& [shard, change] : changes) {
        const auto set = table.sets.find(shard);
        if (set == table.sets.end() || is_past(change, set->second)) continue;
        if (!may_be_proposed(change.kind)) continue;
        auto& waiting = proposals_[shard];
        std::erase_if(waiting, [&](const auto& old) { return is_past(old, set->second); });
        if (waiting.size() < kProposalsOfShardMax &&
            std::find(waiting.begin(), waiting.end(), change) == waiting.end())
            waiting.push_back(change);
    }
}

void FailoverController::compensate_own_pause(TimePoint now) {
    const auto pause = now - last_tick_;
    last_tick_ = now;
    if (pause < kOwnPause) return;
    for (auto& [name, growth] : recovery_progress_)
        growth.moved = std::min(now, growth.moved + pause);
    for (auto& [peer, seen] : peers_) {
        seen.heard = std::min(now, seen.heard + pause);
        for (auto& [shard, since] : seen.absent)
            since = std::min(now, since + pause);
    }
}

std::map<PeerId, bool> FailoverController::record_refused_connections(const ReplicaSetTable& table, const IsConnectionRefused& connection_refused,
                                                 TimePoint now) {
    std::map<PeerId, bool> refusing;
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.replicas) {
            const auto [at, is_new] = refusing.try_emplace(copy.peer, false);
            if (is_new) at->second = connection_refused(copy.peer);
        }
    }
    for (const auto& [peer, is_refusing] : refusing) {
        if (is_refusing) connection_refused_since_.try_emplace(peer, now);
    }
    std::erase_if(connection_refused_since_, [&](const auto& one) {
        const auto at = refusing.find(one.first);
        return at == refusing.end() || !at->second;
    });
    return refusing;
}

/// What is known of the copies of one shard.
PeerViews FailoverController::views_of(const GlobalShardId& shard, const ReplicaSet& set,
                               const IsConnectionRefused& connection_refused, TimePoint now) const {
    PeerViews views;
    for (const auto& copy : set.replicas) {
        auto& view = views[copy.peer];
        view.connection_refused = connection_refused(copy.peer);
        const auto at = peers_.find(copy.peer);
        view.unresponsive_ms = to_ms(now - (at == peers_.end() ? elected_ : at->second.heard));
        if (const auto since = connection_refused_since_.find(copy.peer);
            since != connection_refused_since_.end() && now - since->second >= options_.connection_refused_timeout)
            view.unresponsive_ms = std::max(view.unresponsive_ms, options_.limits.replica_timeout_ms);
        if (at == peers_.end()) continue;
        const auto& seen = at->second;
        view.shutting_down = seen.shutting_down;
        if (const auto since = seen.absent.find(shard); since != seen.absent.end())
            view.absent_ms = to_ms(now - since->second);
        if (const auto report = seen.reports.find(shard); report != seen.reports.end()) {
            view.report = report->second;
            view.reported = true;
        }
    }
    return views;
}

/// Whether the primary's process was started anew and has not opened its copy yet. (Where nobody
/// reigned before, nobody waits for it.)
bool FailoverController::primary_restarted(const GlobalShardId& shard, const ReplicaSet& set) const {
    const auto at = peers_.find(set.primary);
    return at != peers_.end() && set.find(set.primary) != nullptr &&
           !at->second.reports.contains(shard) && at->second.start != set.primary_start &&
           set.primary_start != replication::ProcessStart();
}

std::vector<ShardChange> FailoverController::next(const ReplicaSetTable& table, const IsConnectionRefused& connection_refused,
                                          TimePoint now) {
    compensate_own_pause(now);
    drop_obsolete_changes(table);
    update_recovery_progress(table, now);
    count_transfers(table, now);
    const auto refusing = record_refused_connections(table, connection_refused, now);
    const IsConnectionRefused once = [&](PeerId peer) { return refusing.at(peer); };
    expire_degraded_primaries(refusing, now);
    awaiting_reports_ = awaiting_reports_ && !all_members_reported(table, refusing, now);
    if (awaiting_reports_) return {};
    std::vector<ShardChange> changes;
    for (const auto& [shard, set] : table.sets) {
        if (changes.size() == options_.changes_max) break;
        if (const auto at = pending_changes_.find(shard); at != pending_changes_.end()) {
            const auto wait = at->second.unknown ? options_.retry_after : options_.outcome_timeout;
            if (now - at->second.proposed < wait) continue;
            if (!at->second.unknown) fenced(shard, at->second.change);
            pending_changes_.erase(at);
        }
        auto change = change_for(shard, set, once, now);
        if (!change) continue;
        open(shard, set, *change, now);
        changes.push_back({shard, *change});
    }
    return changes;
}

std::optional<SetChange> FailoverController::change_for(const GlobalShardId& shard, const ReplicaSet& set,
                                                const IsConnectionRefused& connection_refused, TimePoint now) {
    const auto opened = views_of(shard, set, connection_refused, now);
    std::optional<SetChange> planned;
    if (primary_restarted(shard, set)) {
        // Such a one shows as one that resigns, and is no candidate.
        auto views = opened;
        auto& view = views[set.primary];
        view.report.start = peers_.at(set.primary).start;
        view.report.resigning = true;
        view.reported = true;
        planned = replication::plan_failover(set, views, options_.limits);
    } else {
        planned = replication::plan_failover(set, opened, options_.limits);
    }
    if (planned && replication::allows_proposal(set, opened, options_.limits, *planned)) return planned;
    if (auto change = proposed_for(shard, set, opened)) return change;
    if (auto change = activation_for(shard, set, opened, now)) return change;
    return recovery_for(shard, set, opened, now);
}

std::optional<SetChange> FailoverController::proposed_for(const GlobalShardId& shard, const ReplicaSet& set,
                                                  const PeerViews& views) {
    const auto at = proposals_.find(shard);
    if (at == proposals_.end()) return std::nullopt;
    auto& waiting = at->second;
    std::optional<SetChange> chosen;
    // Those for a state that is not applied here yet wait; a refused one is repeated by its copy.
    std::erase_if(waiting, [&](const SetChange& change) {
        if (is_past(change, set)) return true;
        if (chosen || !is_for(change, set)) return false;
        if (!replication::allows_proposal(set, views, options_.limits, change)) return true;
        chosen = change.kind == ChangeKind::kAdmit
                     ? replication::adjust_admission(set, views, options_.limits, change)
                     : change;
        return true;
    });
    if (waiting.empty()) proposals_.erase(at);
    return chosen;
}

/// Until then searches would be slower there than elsewhere.
std::optional<SetChange> FailoverController::activation_for(const GlobalShardId& shard, const ReplicaSet& set,
                                                    const PeerViews& views, TimePoint now) {
    std::optional<std::uint64_t> elsewhere;  // the shortest tail of a copy that serves
    bool others = false;
    for (const auto& copy : set.replicas) {
        if (!copy.in_sync || copy.state != ReplicaState::kActive) continue;
        others = true;
        const auto tail = views.at(copy.peer).report.unindexed_vectors;
        if (tail) elsewhere = std::min(elsewhere.value_or(*tail), *tail);
    }
    for (const auto& copy : set.replicas) {
        const ReplicaId name(shard, copy.peer);
        if (!copy.in_sync || copy.state != ReplicaState::kCatchingUp) {
            indexing_progress_.erase(name);
            continue;
        }
        auto& linking = indexing_progress_.try_emplace(name, IndexingProgress{now, now}).first->second;
        // One that does not tell has not heard yet that it is in the set.
        const auto tail = views.at(copy.peer).report.unindexed_vectors;
        if (tail && *tail < linking.unindexed_min) {
            linking.unindexed_min = *tail;
            linking.last_progress = now;
        }
        const bool level = tail && (!others || (elsewhere && *tail <= *elsewhere));
        if (!level && now - linking.last_progress < options_.indexing_stall_timeout &&
            now - linking.since < options_.indexing_wait_max)
            continue;
        SetChange change;
        change.kind = ChangeKind::kSetState;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = copy.peer;
        change.incarnation = copy.incarnation;
        change.state = ReplicaState::kActive;
        return change;
    }
    return std::nullopt;
}

std::optional<SetChange> FailoverController::recovery_for(const GlobalShardId& shard, const ReplicaSet& set,
                                                  const PeerViews& views, TimePoint now) {
    for (const auto& copy : set.replicas) {
        const ReplicaId name(shard, copy.peer);
        if (copy.state != ReplicaState::kDead) dead_since_.erase(name);
        if (copy.state != ReplicaState::kDead && views.at(copy.peer).report.full)
            peers_.at(copy.peer).ran_full.insert(shard);
        SetChange change;
        change.kind = ChangeKind::kSetState;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = copy.peer;
        change.incarnation = copy.incarnation;
        if (copy.state == ReplicaState::kDead) {
            const auto since = dead_since_.try_emplace(name, now).first->second;
            const bool both_there = is_well(views, copy.peer, options_.limits) &&
                                    is_well(views, set.primary, options_.limits) &&
                                    has_space_to_recover(name, set.primary, views) &&
                                    !views.at(copy.peer).report.divergence;
            const auto rest = recover_immediately_.contains(name) ? Duration(0) : backoff_of(name);
            if (!both_there || now - since < rest || !has_transfer_slot(shard, set.primary, copy.peer))
                continue;
            dead_since_.erase(name);
            recover_immediately_.erase(name);
            ++incoming_[{shard.uid, copy.peer}];
            ++outgoing_[{shard.uid, set.primary}];
            change.state = ReplicaState::kCatchingUp;
            return change;
        }
        const auto view = views.find(copy.peer);
        if (copy.state == ReplicaState::kCatchingUp && !copy.in_sync && view != views.end() &&
            (view->second.unresponsive_ms >= to_ms(options_.catch_up_timeout) ||
             !is_progressing(name, options_.stall_timeout, now))) {
            change.state = ReplicaState::kDead;
            return change;
        }
    }
    return std::nullopt;
}

/// A restart alone must not cost a full peer its replicas. A replica that dropped out while its
/// peer was running full would only drop out again, and one that lags far would take too much
/// space.
bool FailoverController::has_space_to_recover(const ReplicaId& name, PeerId primary,
                                      const PeerViews& views) const {
    const auto& [shard, peer] = name;
    const auto& report = views.at(peer).report;
    if (!report.full) return true;
    return !peers_.at(peer).ran_full.contains(shard) &&
           views.at(primary).report.appended.seq.value <=
               report.appended.seq.value + options_.full_replica_lag_max;
}

bool FailoverController::has_transfer_slot(const GlobalShardId& shard, PeerId from, PeerId to) const {
    const auto below = [&](const Load& load, PeerId peer, std::uint32_t most) {
        const auto at = load.find({shard.uid, peer});
        return (at == load.end() ? 0U : at->second) < most;
    };
    return below(incoming_, to, options_.incoming_max) &&
           below(outgoing_, from, options_.outgoing_max);
}

/// What a copy that waits for something shows: neither entries nor a whole state come to it.
void FailoverController::update_recovery_progress(const ReplicaSetTable& table, TimePoint now) {
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.replicas) {
            const ReplicaId name(shard, copy.peer);
            if (copy.in_sync || copy.state == ReplicaState::kDropped ||
                copy.state == ReplicaState::kListener) {
                recovery_progress_.erase(name);
                continue;
            }
            const bool catching_up = copy.state == ReplicaState::kCatchingUp;
            const auto known = recovery_progress_.find(name);
            if (known == recovery_progress_.end() && !catching_up) continue;
            auto& growth = known == recovery_progress_.end() ? recovery_progress_[name] : known->second;
            const bool begins = catching_up && !growth.catching_up;
            if (!catching_up && growth.catching_up) ++growth.aborted_count;
            growth.catching_up = catching_up;
            if (begins) growth.moved = now;
            const auto seen = peers_.find(copy.peer);
            if (seen == peers_.end()) continue;
            const auto report = seen->second.reports.find(shard);
            if (report == seen->second.reports.end()) continue;
            const auto appended = report->second.appended.seq;
            if (begins || appended > growth.appended || report->second.filling) growth.moved = now;
            growth.appended = begins ? appended : std::max(growth.appended, appended);
        }
    }
}

bool FailoverController::is_progressing(const ReplicaId& name, Duration within, TimePoint now) const {
    const auto at = recovery_progress_.find(name);
    return at == recovery_progress_.end() || now - at->second.moved < within;
}

Duration FailoverController::backoff_of(const ReplicaId& name) const {
    const auto at = recovery_progress_.find(name);
    auto rest = options_.recovery_delay;
    for (std::uint32_t i = 1; at != recovery_progress_.end() && i < at->second.aborted_count; ++i) {
        if (rest >= options_.recovery_delay_max) break;
        rest *= 2;
    }
    return std::min(rest, options_.recovery_delay_max);
}

std::vector<PrimaryMove> FailoverController::plan_rebalance(const ReplicaSetTable& table, const IsConnectionRefused& connection_refused,
                                             TimePoint now) {
    const auto is_well = [&](const GlobalShardId& shard, PeerId peer) {
        const auto at = peers_.find(peer);
        if (at == peers_.end() || connection_refused(peer) || now - at->second.heard >= kOwnPause ||
            at->second.shutting_down)
            return false;
        const auto report = at->second.reports.find(shard);
        // Who listens or has no room gives its reigns away.
        return report != at->second.reports.end() && !report->second.fenced &&
               !report->second.resigning && !report->second.is_listener && !report->second.full;
    };
    return balance_.next(table, is_well, now);
}

/// One that waits for what may never come does not keep others from theirs.
void FailoverController::count_transfers(const ReplicaSetTable& table, TimePoint now) {
    incoming_.clear();
    outgoing_.clear();
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.replicas) {
            if (copy.in_sync || copy.state != ReplicaState::kCatchingUp ||
                !is_progressing({shard, copy.peer}, options_.progress_window, now))
                continue;
            ++incoming_[{shard.uid, copy.peer}];
            ++outgoing_[{shard.uid, set.primary}];
        }
    }
}

/// From now on who is removed gets no lease, and the entry tells how long an old one may run.
void FailoverController::open(const GlobalShardId& shard, const ReplicaSet& set, SetChange& change,
                      TimePoint now) {
    auto removed = replication::removed_by(set, change);
    change.lease_ms = 0;
    for (const auto peer : removed)
        change.lease_ms = std::max(change.lease_ms, grantor_.on_removal(peer, now));
    // A member that stood in is adopted, and the others lack only what it took.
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

/// Ends what the applied sets have decided, whoever answered or did not.
void FailoverController::drop_obsolete_changes(const ReplicaSetTable& table) {
    std::erase_if(pending_changes_, [&](const auto& one) {
        const auto set = table.sets.find(one.first);
        return set == table.sets.end() || is_past(one.second.change, set->second);
    });
    end_holds(table, [&](const LeaseHold& hold) {
        const auto set = table.sets.find(hold.shard);
        return set == table.sets.end() || is_past(hold.change, set->second);
    });
    std::erase_if(proposals_, [&](const auto& one) { return !table.sets.contains(one.first); });
    std::erase_if(dead_since_,
                  [&](const auto& one) { return !table.sets.contains(one.first.first); });
    std::erase_if(degraded_primaries_, [&](const auto& one) {
        const auto set = table.sets.find(one.first);
        return set == table.sets.end() || set->second.version > one.second.version;
    });
    std::erase_if(recover_immediately_,
                  [&](const ReplicaId& name) { return !table.sets.contains(name.first); });
    const auto is_of_no_set = [&](const auto& one) { return !table.sets.contains(one.first); };
    std::erase_if(recovery_progress_, [&](const auto& one) { return !table.sets.contains(one.first.first); });
    std::erase_if(indexing_progress_, [&](const auto& one) { return !table.sets.contains(one.first.first); });
    for (auto& [peer, seen] : peers_) {
        std::erase_if(seen.reports, is_of_no_set);
        std::erase_if(seen.absent, is_of_no_set);
        std::erase_if(seen.ran_full,
                      [&](const GlobalShardId& name) { return !table.sets.contains(name); });
    }
}

void FailoverController::on_applied(const std::vector<ShardChange>& changes, const ReplicaSetTable& table) {
    drop_obsolete_changes(table);
    release(changes, table);
}

/// The entry is applied and moved nothing: its changes were void.
void FailoverController::release(const std::vector<ShardChange>& changes, const ReplicaSetTable& table) {
    for (const auto& [shard, change] : changes) {
        if (const auto at = pending_changes_.find(shard); at != pending_changes_.end() && at->second.change == change)
            pending_changes_.erase(at);
        end_holds(table, [name = shard, made = change](const LeaseHold& hold) {
            return hold.shard == name && hold.change == made;
        });
    }
}

void FailoverController::outcome_unknown(const std::vector<ShardChange>& changes) {
    for (const auto& [shard, change] : changes) {
        const auto at = pending_changes_.find(shard);
        if (at != pending_changes_.end() && at->second.change == change) at->second.unknown = true;
        fenced(shard, change);
    }
}

/// The oldest of equal ones is the first whose outcome is due.
void FailoverController::fenced(const GlobalShardId& shard, const SetChange& change) {
    const auto hold = std::find_if(holds_.begin(), holds_.end(), [&](const LeaseHold& one) {
        return one.shard == shard && one.change == change && !one.outcome_unknown;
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

void FailoverController::resolve_holds(const std::vector<std::uint64_t>& numbers, const ReplicaSetTable& table) {
    drop_obsolete_changes(table);
    end_holds(table, [&](const LeaseHold& hold) {
        return std::find(numbers.begin(), numbers.end(), hold.number) != numbers.end();
    });
}

std::optional<replication::LeaseGrant> FailoverController::grant(const replication::LeaseRequest& request,
                                                         std::uint64_t index, TimePoint now) {
    if (awaiting_reports_ || !degraded_primaries_.empty()) return std::nullopt;
    return grantor_.on_request(request, now, index, index);
}

}  // namespace qdrantd::cluster
