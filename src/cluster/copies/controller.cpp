// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/controller.hpp>

#include <algorithm>
#include <utility>

namespace qdrantd::cluster {

namespace {

using replication::ChangeKind;
using replication::CopyState;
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

bool is_well(const PeerViews& views, PeerId peer, const replication::TakeoverLimits& limits) {
    const auto at = views.find(peer);
    return at != views.end() && at->second.reported && !at->second.refuses &&
           !at->second.report.doubt && !at->second.report.resigns && !at->second.leaves &&
           at->second.silent_ms < limits.primary_silent_ms;
}

}  // namespace

bool Controller::on_report(PeerId from, const PeerStanding& report, const SetTable& table,
                           TimePoint now) {
    auto& seen = peers_[from];
    const bool was_silent = now - std::exchange(seen.heard, now) >= options_.back_after;
    const bool is_new = seen.start != report.start;
    if (is_new) seen.absent.clear();
    if (is_new) seen.ran_full.clear();
    if (is_new || report.whole) seen.reports.clear();
    seen.start = report.start;
    const bool left = std::exchange(seen.leaves, report.leaves);
    for (const auto& shard : report.shards) {
        const auto set = table.sets.find(shard.shard);
        if (set == table.sets.end() || set->second.find(from) == nullptr) continue;
        seen.reports[shard.shard] = shard.report;
        seen.absent.erase(shard.shard);
        note_branch(from, shard, set->second);
    }
    if (report.whole) note_absent(from, seen, table, now);
    return is_new || was_silent || (seen.leaves && !left);
}

void Controller::note_branch(PeerId from, const ShardReport& report, const ReplicaSet& set) {
    const bool adopted = set.primary == from && set.in_sync_count() == 1;
    if (report.report.branch && set.in_sync(from) && !adopted && !report.report.doubt &&
        !report.report.resigns)
        branched_[report.shard] = {from, set.version};
}

/// One that is away again is not waited for; what it took is merged when it is back.
void Controller::forget_branches(const std::map<PeerId, bool>& refusing, TimePoint now) {
    std::erase_if(branched_, [&](const auto& one) {
        const auto peer = one.second.peer;
        const auto seen = peers_.find(peer);
        const auto at = refusing.find(peer);
        return seen == peers_.end() || (at != refusing.end() && at->second) ||
               to_ms(now - seen->second.heard) >= options_.limits.primary_silent_ms;
    });
}

/// Of each member of a set, whether it stood in.
bool Controller::has_heard(const SetTable& table, const std::map<PeerId, bool>& refusing,
                           TimePoint now) const {
    if (now - elected_ >= options_.hearing) return true;
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.copies) {
            if (!copy.in_sync || refusing.at(copy.peer)) continue;
            const auto seen = peers_.find(copy.peer);
            if (seen == peers_.end() || !seen->second.reports.contains(shard)) return false;
        }
    }
    return true;
}

/// Only reports that are whole tell what is not there.
void Controller::note_absent(PeerId peer, Seen& seen, const SetTable& table, TimePoint now) {
    for (const auto& [shard, set] : table.sets) {
        if (set.in_sync(peer) && !seen.reports.contains(shard)) seen.absent.try_emplace(shard, now);
    }
}

void Controller::on_proposals(const std::vector<ShardChange>& changes, const SetTable& table) {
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

void Controller::forgive_own_pause(TimePoint now) {
    const auto pause = now - last_turn_;
    last_turn_ = now;
    if (pause < kOwnPause) return;
    for (auto& [name, growth] : growth_)
        growth.moved = std::min(now, growth.moved + pause);
    for (auto& [peer, seen] : peers_) {
        seen.heard = std::min(now, seen.heard + pause);
        for (auto& [shard, since] : seen.absent)
            since = std::min(now, since + pause);
    }
}

std::map<PeerId, bool> Controller::note_refusals(const SetTable& table, const Refuses& refuses,
                                                 TimePoint now) {
    std::map<PeerId, bool> refusing;
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.copies) {
            const auto [at, is_new] = refusing.try_emplace(copy.peer, false);
            if (is_new) at->second = refuses(copy.peer);
        }
    }
    for (const auto& [peer, is_refusing] : refusing) {
        if (is_refusing) refusing_since_.try_emplace(peer, now);
    }
    std::erase_if(refusing_since_, [&](const auto& one) {
        const auto at = refusing.find(one.first);
        return at == refusing.end() || !at->second;
    });
    return refusing;
}

/// What is known of the copies of one shard.
PeerViews Controller::views_of(const ShardName& shard, const ReplicaSet& set,
                               const Refuses& refuses, TimePoint now) const {
    PeerViews views;
    for (const auto& copy : set.copies) {
        auto& view = views[copy.peer];
        view.refuses = refuses(copy.peer);
        const auto at = peers_.find(copy.peer);
        view.silent_ms = to_ms(now - (at == peers_.end() ? elected_ : at->second.heard));
        if (const auto since = refusing_since_.find(copy.peer);
            since != refusing_since_.end() && now - since->second >= options_.refusal)
            view.silent_ms = std::max(view.silent_ms, options_.limits.copy_silent_ms);
        if (at == peers_.end()) continue;
        const auto& seen = at->second;
        view.leaves = seen.leaves;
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
bool Controller::was_started_anew(const ShardName& shard, const ReplicaSet& set) const {
    const auto at = peers_.find(set.primary);
    return at != peers_.end() && set.find(set.primary) != nullptr &&
           !at->second.reports.contains(shard) && at->second.start != set.primary_start &&
           set.primary_start != replication::ProcessStart();
}

std::vector<ShardChange> Controller::next(const SetTable& table, const Refuses& refuses,
                                          TimePoint now) {
    forgive_own_pause(now);
    close_moved(table);
    note_growth(table, now);
    count_transfers(table, now);
    const auto refusing = note_refusals(table, refuses, now);
    const Refuses once = [&](PeerId peer) { return refusing.at(peer); };
    forget_branches(refusing, now);
    hears_ = hears_ && !has_heard(table, refusing, now);
    if (hears_) return {};
    std::vector<ShardChange> changes;
    for (const auto& [shard, set] : table.sets) {
        if (changes.size() == options_.changes_max) break;
        if (const auto at = open_.find(shard); at != open_.end()) {
            const auto wait = at->second.unknown ? options_.again_after : options_.outcome_lost;
            if (now - at->second.proposed < wait) continue;
            if (!at->second.unknown) doubt(shard, at->second.change);
            open_.erase(at);
        }
        auto change = change_for(shard, set, once, now);
        if (!change) continue;
        open(shard, set, *change, now);
        changes.push_back({shard, *change});
    }
    return changes;
}

std::optional<SetChange> Controller::change_for(const ShardName& shard, const ReplicaSet& set,
                                                const Refuses& refuses, TimePoint now) {
    const auto opened = views_of(shard, set, refuses, now);
    std::optional<SetChange> planned;
    if (was_started_anew(shard, set)) {
        // Such a one shows as one that resigns, and is no candidate.
        auto views = opened;
        auto& view = views[set.primary];
        view.report.start = peers_.at(set.primary).start;
        view.report.resigns = true;
        view.reported = true;
        planned = replication::plan(set, views, options_.limits);
    } else {
        planned = replication::plan(set, opened, options_.limits);
    }
    if (planned && replication::screen(set, opened, options_.limits, *planned)) return planned;
    if (auto change = proposed_for(shard, set, opened)) return change;
    if (auto change = activation_for(shard, set, opened, now)) return change;
    return recovery_for(shard, set, opened, now);
}

std::optional<SetChange> Controller::proposed_for(const ShardName& shard, const ReplicaSet& set,
                                                  const PeerViews& views) {
    const auto at = proposals_.find(shard);
    if (at == proposals_.end()) return std::nullopt;
    auto& waiting = at->second;
    std::optional<SetChange> chosen;
    // Those for a state that is not applied here yet wait; a refused one is repeated by its copy.
    std::erase_if(waiting, [&](const SetChange& change) {
        if (is_past(change, set)) return true;
        if (chosen || !is_for(change, set)) return false;
        if (!replication::screen(set, views, options_.limits, change)) return true;
        chosen = change.kind == ChangeKind::kAdmit
                     ? replication::admission_of(set, views, options_.limits, change)
                     : change;
        return true;
    });
    if (waiting.empty()) proposals_.erase(at);
    return chosen;
}

/// Until then searches would be slower there than elsewhere.
std::optional<SetChange> Controller::activation_for(const ShardName& shard, const ReplicaSet& set,
                                                    const PeerViews& views, TimePoint now) {
    std::optional<std::uint64_t> elsewhere;  // the shortest tail of a copy that serves
    bool others = false;
    for (const auto& copy : set.copies) {
        if (!copy.in_sync || copy.state != CopyState::kActive) continue;
        others = true;
        const auto tail = views.at(copy.peer).report.unlinked;
        if (tail) elsewhere = std::min(elsewhere.value_or(*tail), *tail);
    }
    for (const auto& copy : set.copies) {
        const CopyName name(shard, copy.peer);
        if (!copy.in_sync || copy.state != CopyState::kCatchingUp) {
            linking_.erase(name);
            continue;
        }
        auto& linking = linking_.try_emplace(name, Linking{now, now}).first->second;
        // One that does not tell has not heard yet that it is in the set.
        const auto tail = views.at(copy.peer).report.unlinked;
        if (tail && *tail < linking.least) {
            linking.least = *tail;
            linking.shrank = now;
        }
        const bool level = tail && (!others || (elsewhere && *tail <= *elsewhere));
        if (!level && now - linking.shrank < options_.linking_stalled &&
            now - linking.since < options_.linking_max)
            continue;
        SetChange change;
        change.kind = ChangeKind::kSetState;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = copy.peer;
        change.incarnation = copy.incarnation;
        change.state = CopyState::kActive;
        return change;
    }
    return std::nullopt;
}

std::optional<SetChange> Controller::recovery_for(const ShardName& shard, const ReplicaSet& set,
                                                  const PeerViews& views, TimePoint now) {
    for (const auto& copy : set.copies) {
        const CopyName name(shard, copy.peer);
        if (copy.state != CopyState::kDead) dead_since_.erase(name);
        if (copy.state != CopyState::kDead && views.at(copy.peer).report.full)
            peers_.at(copy.peer).ran_full.insert(shard);
        SetChange change;
        change.kind = ChangeKind::kSetState;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = copy.peer;
        change.incarnation = copy.incarnation;
        if (copy.state == CopyState::kDead) {
            const auto since = dead_since_.try_emplace(name, now).first->second;
            const bool both_there = is_well(views, copy.peer, options_.limits) &&
                                    is_well(views, set.primary, options_.limits) &&
                                    has_space_to_recover(name, set.primary, views) &&
                                    !views.at(copy.peer).report.branch;
            const auto rest = without_rest_.contains(name) ? Duration(0) : rest_of(name);
            if (!both_there || now - since < rest || !has_room(shard, set.primary, copy.peer))
                continue;
            dead_since_.erase(name);
            without_rest_.erase(name);
            ++incoming_[{shard.uid, copy.peer}];
            ++outgoing_[{shard.uid, set.primary}];
            change.state = CopyState::kCatchingUp;
            return change;
        }
        const auto view = views.find(copy.peer);
        if (copy.state == CopyState::kCatchingUp && !copy.in_sync && view != views.end() &&
            (view->second.silent_ms >= to_ms(options_.catch_up_silence) ||
             !is_moving(name, options_.stalled, now))) {
            change.state = CopyState::kDead;
            return change;
        }
    }
    return std::nullopt;
}

/// A restart alone must not cost a full peer its replicas. A replica that dropped out while its
/// peer was running full would only drop out again, and one that lags far would take too much
/// space.
bool Controller::has_space_to_recover(const CopyName& name, PeerId primary,
                                      const PeerViews& views) const {
    const auto& [shard, peer] = name;
    const auto& report = views.at(peer).report;
    if (!report.full) return true;
    return !peers_.at(peer).ran_full.contains(shard) &&
           views.at(primary).report.logged.seq.value <=
               report.logged.seq.value + options_.full_replica_lag_max;
}

bool Controller::has_room(const ShardName& shard, PeerId from, PeerId to) const {
    const auto below = [&](const Load& load, PeerId peer, std::uint32_t most) {
        const auto at = load.find({shard.uid, peer});
        return (at == load.end() ? 0U : at->second) < most;
    };
    return below(incoming_, to, options_.incoming_max) &&
           below(outgoing_, from, options_.outgoing_max);
}

/// What a copy that waits for something shows: neither entries nor a whole state come to it.
void Controller::note_growth(const SetTable& table, TimePoint now) {
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.copies) {
            const CopyName name(shard, copy.peer);
            if (copy.in_sync || copy.state == CopyState::kGone ||
                copy.state == CopyState::kListener) {
                growth_.erase(name);
                continue;
            }
            const bool catches_up = copy.state == CopyState::kCatchingUp;
            const auto known = growth_.find(name);
            if (known == growth_.end() && !catches_up) continue;
            auto& growth = known == growth_.end() ? growth_[name] : known->second;
            const bool begins = catches_up && !growth.catches_up;
            if (!catches_up && growth.catches_up) ++growth.given_up;
            growth.catches_up = catches_up;
            if (begins) growth.moved = now;
            const auto seen = peers_.find(copy.peer);
            if (seen == peers_.end()) continue;
            const auto report = seen->second.reports.find(shard);
            if (report == seen->second.reports.end()) continue;
            const auto logged = report->second.logged.seq;
            if (begins || logged > growth.logged || report->second.filling) growth.moved = now;
            growth.logged = begins ? logged : std::max(growth.logged, logged);
        }
    }
}

bool Controller::is_moving(const CopyName& name, Duration within, TimePoint now) const {
    const auto at = growth_.find(name);
    return at == growth_.end() || now - at->second.moved < within;
}

Duration Controller::rest_of(const CopyName& name) const {
    const auto at = growth_.find(name);
    auto rest = options_.rest_of_dead;
    for (std::uint32_t i = 1; at != growth_.end() && i < at->second.given_up; ++i) {
        if (rest >= options_.rest_max) break;
        rest *= 2;
    }
    return std::min(rest, options_.rest_max);
}

std::vector<HandBack> Controller::hand_backs(const SetTable& table, const Refuses& refuses,
                                             TimePoint now) {
    const auto is_well = [&](const ShardName& shard, PeerId peer) {
        const auto at = peers_.find(peer);
        if (at == peers_.end() || refuses(peer) || now - at->second.heard >= kOwnPause ||
            at->second.leaves)
            return false;
        const auto report = at->second.reports.find(shard);
        // Who listens or has no room gives its reigns away.
        return report != at->second.reports.end() && !report->second.doubt &&
               !report->second.resigns && !report->second.listens && !report->second.full;
    };
    return balance_.next(table, is_well, now);
}

/// One that waits for what may never come does not keep others from theirs.
void Controller::count_transfers(const SetTable& table, TimePoint now) {
    incoming_.clear();
    outgoing_.clear();
    for (const auto& [shard, set] : table.sets) {
        for (const auto& copy : set.copies) {
            if (copy.in_sync || copy.state != CopyState::kCatchingUp ||
                !is_moving({shard, copy.peer}, options_.moves_within, now))
                continue;
            ++incoming_[{shard.uid, copy.peer}];
            ++outgoing_[{shard.uid, set.primary}];
        }
    }
}

/// From now on who is removed gets no lease, and the entry tells how long an old one may run.
void Controller::open(const ShardName& shard, const ReplicaSet& set, SetChange& change,
                      TimePoint now) {
    auto removed = replication::removed_by(set, change);
    change.lease_ms = 0;
    for (const auto peer : removed)
        change.lease_ms = std::max(change.lease_ms, grantor_.on_removal(peer, now));
    // A member that stood in is adopted, and the others lack only what it took.
    if (change.kind == ChangeKind::kForcePromote && change.above != Epoch(0)) {
        for (const auto peer : removed)
            without_rest_.emplace(shard, peer);
    }
    if (!removed.empty()) holds_.push_back({shard, change, std::move(removed), next_hold_++});
    open_[shard] = {change, now, false};
}

template <typename IsOver>
void Controller::end_holds(const SetTable& table, IsOver is_over) {
    std::erase_if(holds_, [&](const Hold& hold) {
        if (!is_over(hold)) return false;
        for (const auto peer : hold.peers)
            grantor_.removal_settled(peer, table.index);
        return true;
    });
}

/// Ends what the applied sets have decided, whoever answered or did not.
void Controller::close_moved(const SetTable& table) {
    std::erase_if(open_, [&](const auto& one) {
        const auto set = table.sets.find(one.first);
        return set == table.sets.end() || is_past(one.second.change, set->second);
    });
    end_holds(table, [&](const Hold& hold) {
        const auto set = table.sets.find(hold.shard);
        return set == table.sets.end() || is_past(hold.change, set->second);
    });
    std::erase_if(proposals_, [&](const auto& one) { return !table.sets.contains(one.first); });
    std::erase_if(dead_since_,
                  [&](const auto& one) { return !table.sets.contains(one.first.first); });
    std::erase_if(branched_, [&](const auto& one) {
        const auto set = table.sets.find(one.first);
        return set == table.sets.end() || set->second.version > one.second.version;
    });
    std::erase_if(without_rest_,
                  [&](const CopyName& name) { return !table.sets.contains(name.first); });
    const auto is_of_no_set = [&](const auto& one) { return !table.sets.contains(one.first); };
    std::erase_if(growth_, [&](const auto& one) { return !table.sets.contains(one.first.first); });
    std::erase_if(linking_, [&](const auto& one) { return !table.sets.contains(one.first.first); });
    for (auto& [peer, seen] : peers_) {
        std::erase_if(seen.reports, is_of_no_set);
        std::erase_if(seen.absent, is_of_no_set);
        std::erase_if(seen.ran_full,
                      [&](const ShardName& name) { return !table.sets.contains(name); });
    }
}

void Controller::settled(const std::vector<ShardChange>& changes, const SetTable& table) {
    close_moved(table);
    release(changes, table);
}

/// The entry is applied and moved nothing: its changes were void.
void Controller::release(const std::vector<ShardChange>& changes, const SetTable& table) {
    for (const auto& [shard, change] : changes) {
        if (const auto at = open_.find(shard); at != open_.end() && at->second.change == change)
            open_.erase(at);
        end_holds(table, [name = shard, made = change](const Hold& hold) {
            return hold.shard == name && hold.change == made;
        });
    }
}

void Controller::in_doubt(const std::vector<ShardChange>& changes) {
    for (const auto& [shard, change] : changes) {
        const auto at = open_.find(shard);
        if (at != open_.end() && at->second.change == change) at->second.unknown = true;
        doubt(shard, change);
    }
}

/// The oldest of equal ones is the first whose outcome is due.
void Controller::doubt(const ShardName& shard, const SetChange& change) {
    const auto hold = std::find_if(holds_.begin(), holds_.end(), [&](const Hold& one) {
        return one.shard == shard && one.change == change && !one.in_doubt;
    });
    if (hold != holds_.end()) hold->in_doubt = true;
}

std::vector<std::uint64_t> Controller::doubtful() const {
    std::vector<std::uint64_t> numbers;
    for (const auto& hold : holds_) {
        if (hold.in_doubt) numbers.push_back(hold.number);
    }
    return numbers;
}

void Controller::passed(const std::vector<std::uint64_t>& numbers, const SetTable& table) {
    close_moved(table);
    end_holds(table, [&](const Hold& hold) {
        return std::find(numbers.begin(), numbers.end(), hold.number) != numbers.end();
    });
}

std::optional<replication::LeaseGrant> Controller::grant(const replication::LeaseRequest& request,
                                                         std::uint64_t index, TimePoint now) {
    if (hears_ || !branched_.empty()) return std::nullopt;
    return grantor_.on_request(request, now, index, index);
}

}  // namespace qdrantd::cluster
