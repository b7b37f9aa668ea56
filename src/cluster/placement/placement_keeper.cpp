// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_keeper.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/placement/placement_marks.hpp>
#include <qdrantd/common/gather.hpp>
#include <qdrantd/common/log.hpp>
#include <qdrantd/meta/metadata_level.hpp>
#include <qdrantd/store/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kTurn = std::chrono::seconds(1);
constexpr Duration kBusyTurn = std::chrono::milliseconds(250);
constexpr Duration kStockWait = std::chrono::seconds(2);
constexpr Duration kStockLasts = std::chrono::seconds(1);
constexpr Duration kIdleLook = std::chrono::seconds(10);
/// Looking at all files of all copies takes a while.
constexpr Duration kBytesLast = std::chrono::seconds(30);
constexpr Duration kStepTime = std::chrono::seconds(10);
/// A peer on which a copy could not be made gets none of that shard for so long.
constexpr Duration kRest = std::chrono::minutes(1);
/// A load that changes all the time shall not move copies to and fro.
constexpr Duration kNoReturn = std::chrono::hours(6);
/// What was refused is planned again, from other metadata perhaps.
constexpr Duration kAfterRefusal = std::chrono::seconds(3);
constexpr std::size_t kWaitingMax = 256;

TimePoint now() { return SystemClock::instance().now(); }

std::uint64_t to_ms(Duration time) {
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

Error stopping() { return {ErrorCode::kUnavailable, "the server is stopping, or too much waits"}; }

Error no_peer(PeerId peer) {
    return {ErrorCode::kNotFound, fmt::format("Peer {} does not exist", peer.value)};
}

/// Copies that a witness got before it was known as one leave it as from a drained peer.
bool empties_peers(const PlacementMarks& marks) {
    return !marks.drains.empty() || !marks.witnesses.empty();
}

std::uint64_t copies_on(const meta::State& state, PeerId peer) {
    std::uint64_t copies = 0;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards)
            copies += placement.has(peer) ? 1U : 0U;
    }
    return copies;
}

}  // namespace

PlacementKeeper::PlacementKeeper(Parts parts)
    : parts_(std::move(parts)),
      pool_({.name = "placement", .threads = 1, .queue_capacity = 1024, .nice = 10}) {}

void PlacementKeeper::stop() {
    if (stopped_.exchange(true)) return;
    {
        const std::lock_guard lock(mutex_);
        Timer::instance().cancel(timer_);
    }
    pool_.stop();
    for (auto& reply : waiting_)
        reply(stopping());
    waiting_.clear();
}

/// Runs `work(reply)` on the lane; the reply tells of a lane that takes nothing.
template <typename T, typename Work>
void PlacementKeeper::post_for(Reply<T> reply, Work work) {
    // Shared, for the pool destroys a task that it refuses.
    auto held = std::make_shared<Reply<T>>(std::move(reply));
    const auto posted =
        pool_.post([held, work = std::move(work)]() mutable { work(std::move(*held)); });
    if (!posted.ok()) (*held)(stopping());
}

void PlacementKeeper::serve_in(CallTable& table) {
    table.serve(
        CallKind::kStock, [this](PeerId, const std::string&, Deadline, Reply<std::string> reply) {
            post_for(std::move(reply), [this](Reply<std::string> to) { to(encode(look_here())); });
        });
    table.serve(CallKind::kPlacement, [this](PeerId, const std::string&, Deadline deadline,
                                             Reply<std::string> reply) {
        // Nobody is asked twice over: the leader may have changed meanwhile.
        if (!leads())
            return reply(Error{ErrorCode::kUnavailable, "this peer does not lead the consensus"});
        report(deadline, [reply = std::move(reply)](const Result<PlacementReport>& told) mutable {
            if (!told.ok()) return reply(told.error());
            reply(encode(*told));
        });
    });
}

bool PlacementKeeper::leads() const {
    return parts_.consensus->status().role == raft::Role::kLeader;
}

void PlacementKeeper::schedule() {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    timer_ = Timer::instance().after(busy_ ? kBusyTurn : kTurn, [held = weak_from_this()] {
        const auto keeper = held.lock();
        if (!keeper) return;
        ignore_result(keeper->pool_.post([lane = keeper.get()] { lane->turn(); }),
                      "a full lane has turns enough");
        keeper->schedule();
    });
}

void PlacementKeeper::turn() {
    const auto published = parts_.consensus->published();
    const auto& state = published->state;
    if (state.level() < kLevelOfMarks || !state.peers().contains(parts_.self)) return;
    tell_own_marks(state);
    if (!leads()) return forget();
    if (auto stale = next_stale_mark(state)) change_mark(std::move(*stale));
    // A repair is marked before its transfer is listed. The metadata is read after `beginning_`, so
    // that it shows every transfer that has begun.
    if (beginning_ == 0) {
        if (auto finished = next_finished_repair(parts_.consensus->published()->state))
            change_mark(std::move(*finished));
    }
    const auto marks = PlacementMarks::of(state);
    const bool works = empties_peers(marks) || (parts_.settings.autopilot && !marks.paused);
    if (!works) busy_ = false;
    // Since when a peer is silent is known also where nothing follows from it yet.
    if (now() - stocked_ >= (works ? kStockLasts : kIdleLook)) return ask_peers();
    if (works) carry_out(*published);
}

/// What another leader has seen and begun since is not known here.
void PlacementKeeper::forget() {
    busy_ = false;
    conditions_.clear();
    silent_since_.clear();
    begun_.clear();
    resting_.clear();
    left_.clear();
    stocked_ = {};
}

void PlacementKeeper::tell_own_marks(const meta::State& state) {
    const auto marks = PlacementMarks::of(state);
    const auto told = marks.zones.find(parts_.self);
    const auto& zone = parts_.settings.zone;
    if (zone != (told == marks.zones.end() ? std::string() : told->second)) {
        change_mark(set_zone(parts_.self, zone));
    } else if (parts_.settings.witness != marks.witnesses.contains(parts_.self)) {
        change_mark(set_witness(parts_.self, parts_.settings.witness));
    }
}

/// One at a time; what is not done by the next turn is found again.
void PlacementKeeper::change_mark(meta::SetClusterKey change) {
    if (marking_.exchange(true)) return;
    parts_.consensus->propose(std::move(change), Deadline::after(kStepTime),
                              [held = weak_from_this()](const Result<bool>& done) {
                                  if (!done.ok())
                                      log_info("cluster", "placement_mark_not_set", "error={:?}",
                                               describe(done.error()));
                                  if (const auto keeper = held.lock()) keeper->marking_ = false;
                              });
}

PeerStock PlacementKeeper::look_here() {
    const auto published = parts_.consensus->published();
    if (now() - measured_ >= kBytesLast) {
        bytes_here_.clear();
        measured_ = now();
    }
    const auto known = std::exchange(bytes_here_, {});
    for (const auto& [name, record] : published->state.collections()) {
        for (const auto& placement : record->shards) {
            if (!placement.has(parts_.self)) continue;
            const ShardOfUid shard(record->uid, placement.shard);
            const auto measured = known.find(shard);
            bytes_here_[shard] =
                measured != known.end()
                    ? measured->second
                    : store::folder_bytes(
                          fmt::format("{}/{}", parts_.folder_of(*record), placement.shard.value));
        }
    }
    PeerStock stock;
    stock.takes_copies = parts_.takes_copies;
    stock.zone = parts_.settings.zone;
    const auto free = store::free_bytes(parts_.storage_path);
    if (free != UINT64_MAX) stock.free_bytes = free;
    for (const auto& [shard, bytes] : bytes_here_)
        stock.copies.push_back({shard.first, shard.second, bytes});
    return stock;
}

void PlacementKeeper::ask_peers() {
    if (asking_.exchange(true)) return;
    std::vector<PeerId> peers;
    const auto published = parts_.consensus->published();
    for (const auto& [peer, uri] : published->state.peers())
        peers.push_back(peer);
    using Answer = std::optional<PeerStock>;
    auto gather = Gather<Answer>::make(
        peers.size(), [held = weak_from_this(), peers](Result<std::vector<Answer>> answers) {
            const auto keeper = held.lock();
            if (!keeper) return;
            Stocks stocks;
            for (std::size_t i = 0; i < peers.size(); ++i)
                stocks.emplace(peers[i], std::move((*answers)[i]));
            const auto posted = keeper->pool_.post(
                [lane = keeper.get(), stocks = std::move(stocks)] { lane->take_stocks(stocks); });
            if (!posted.ok()) keeper->asking_ = false;
        });
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (peers[i] == parts_.self) {
            gather->part(i)(Answer(look_here()));
            continue;
        }
        parts_.calls->call(peers[i], CallKind::kStock, {}, Deadline::after(kStockWait),
                           [part = gather->part(i)](const Result<std::string>& bytes) mutable {
                               auto stock = bytes.ok() ? decode_stock(*bytes)
                                                       : Result<PeerStock>(bytes.error());
                               part(stock.ok() ? Answer(*std::move(stock)) : Answer());
                           });
    }
}

void PlacementKeeper::take_stocks(const Stocks& stocks) {
    asking_ = false;
    const auto at = now();
    const auto published = parts_.consensus->published();
    const auto marks = PlacementMarks::of(published->state);
    conditions_.clear();
    for (const auto& [peer, stock] : stocks) {
        auto& condition = conditions_[peer];
        if (!stock) {
            const auto since = silent_since_.try_emplace(peer, at).first->second;
            condition.silent = std::max<Duration>(at - since, std::chrono::milliseconds(1));
            condition.takes_copies = false;
            continue;
        }
        silent_since_.erase(peer);
        const auto told = marks.zones.find(peer);
        // Until its zone is known, a copy there might come beside another one.
        condition.takes_copies =
            stock->takes_copies &&
            stock->zone == (told == marks.zones.end() ? std::string() : told->second);
        condition.free_bytes = stock->free_bytes;
        for (const auto& copy : stock->copies)
            condition.copies[{copy.uid, copy.shard}] = copy.bytes;
    }
    std::erase_if(silent_since_, [&](const auto& one) { return !stocks.contains(one.first); });
    stocked_ = at;
    for (auto& reply : std::exchange(waiting_, {}))
        reply(make_report(published->state));
    if (leads()) carry_out(*published);
}

PlanOptions PlacementKeeper::options(bool autopilot) const {
    PlanOptions options;
    options.autopilot = autopilot;
    options.grace = parts_.settings.grace;
    options.transfers_max = parts_.settings.transfers_max;
    for (const auto& [copy, until] : resting_) {
        if (now() < until) options.resting.insert(copy);
    }
    for (const auto& [copy, until] : left_) {
        if (now() < until) options.left.insert(copy);
    }
    return options;
}

void PlacementKeeper::carry_out(const consensus::Published& published) {
    // What was begun may not show in the metadata yet.
    if (beginning_ > 0 || now() - refused_.load() < kAfterRefusal) return;
    const auto& state = published.state;
    const auto marks = PlacementMarks::of(state);
    const bool mends = parts_.settings.autopilot && !marks.paused;
    if (!mends && !empties_peers(marks)) return;
    end_begun(state);
    const auto plan = plan_placement(state, conditions_, options(mends));
    busy_ = !plan.steps.empty() || !begun_.empty();
    for (const auto& step : plan.steps) {
        if (step.ready) begin(step, state.collection(step.collection)->uid);
    }
}

void PlacementKeeper::begin(const PlacementStep& step, std::uint64_t uid) {
    log_info("cluster", "placement_step", "collection={:?} shard={} kind={} from={} to={} why={:?}",
             step.collection, step.shard.value, static_cast<int>(step.kind), step.from.value,
             step.to.value, step.why);
    CollectionClusterOperation operation = DropShardReplica{step.shard, step.from};
    const CopyOf copy{{uid, step.shard}, step.to};
    if (step.kind != StepKind::kDrop) {
        operation = TransferShard{{step.shard, std::nullopt, step.from, step.to},
                                  step.kind == StepKind::kReplicate,
                                  std::nullopt};
        begun_[copy] = {step, now()};
    }
    if (step.kind == StepKind::kReplicate) {
        // This proposal precedes the transfer's, so a later leader knows of the repair.
        parts_.consensus->propose(set_repaired(uid, step.shard, true), Deadline::after(kStepTime),
                                  [](const Result<bool>& marked) {
                                      if (marked.ok()) return;
                                      log_info("cluster", "placement_mark_not_set", "error={:?}",
                                               describe(marked.error()));
                                  });
    }
    ++beginning_;
    parts_.collections->change_cluster(
        step.collection, std::move(operation), Deadline::after(kStepTime),
        [held = weak_from_this(), copy](const Result<bool>& begun) {
            if (!begun.ok())
                log_warn("cluster", "placement_step_refused", "shard={} peer={} error={:?}",
                         copy.first.second.value, copy.second.value, describe(begun.error()));
            const auto keeper = held.lock();
            if (!keeper) return;
            if (!begun.ok()) keeper->refused_ = now();
            --keeper->beginning_;
        });
}

/// A transfer that is listed no more has made its copy, or failed.
void PlacementKeeper::end_begun(const meta::State& state) {
    for (auto* rests : {&resting_, &left_})
        std::erase_if(*rests, [](const auto& one) { return now() >= one.second; });
    std::erase_if(begun_, [&](const auto& one) {
        const auto& step = one.second.step;
        const auto record = state.collection(step.collection);
        if (!record || record->uid != one.first.first.first) return true;
        const bool listed = std::any_of(
            record->transfers.begin(), record->transfers.end(), [&](const meta::Transfer& other) {
                return other.key.shard == step.shard && other.key.to == step.to;
            });
        if (listed) return false;
        const bool made =
            std::any_of(record->shards.begin(), record->shards.end(), [&](const auto& placement) {
                return placement.shard == step.shard && placement.set.in_sync(step.to);
            });
        if (!made) {
            resting_[one.first] = now() + kRest;
        } else if (step.reason == StepReason::kBalance || step.reason == StepReason::kZone) {
            left_[{one.first.first, step.from}] = now() + kNoReturn;
        }
        return true;
    });
}

void PlacementKeeper::append_transfers(const meta::State& state,
                                       std::vector<PlacementStep>& steps) const {
    for (const auto& [name, record] : state.collections()) {
        for (const auto& transfer : record->transfers) {
            const auto& key = transfer.key;
            if (key.to_shard) continue;
            const auto known = begun_.find({{record->uid, key.shard}, key.to});
            PlacementStep step;
            if (known != begun_.end()) {
                step = known->second.step;
            } else {
                step.kind = transfer.keep_source ? StepKind::kReplicate : StepKind::kMove;
                step.reason = StepReason::kRequest;
                step.collection = name;
                step.shard = key.shard;
                step.from = key.from;
                step.to = key.to;
                if (!transfer.keep_source) step.leaving = key.from;
                step.why = "it is listed among the transfers of the collection";
            }
            step.begun = true;
            step.ready = false;
            steps.push_back(std::move(step));
        }
    }
}

PlacementReport PlacementKeeper::make_report(const meta::State& state) const {
    const auto marks = PlacementMarks::of(state);
    const auto& settings = parts_.settings;
    PlacementReport report;
    report.enabled = settings.autopilot;
    report.paused = marks.paused;
    report.grace_sec = to_ms(settings.grace) / 1000;
    report.transfers_max = settings.transfers_max;
    report.copy_bytes_per_sec = settings.copy_bytes_per_sec;
    for (const auto& [peer, uri] : state.peers()) {
        auto& place = report.peers.emplace_back();
        place.peer = peer;
        place.copies = copies_on(state, peer);
        if (const auto zone = marks.zones.find(peer); zone != marks.zones.end())
            place.zone = zone->second;
        if (const auto drain = marks.drains.find(peer); drain != marks.drains.end()) {
            place.drain_since = drain->second.since_unix_ms;
            place.copies_at_drain = drain->second.copies;
        }
        const auto known = conditions_.find(peer);
        if (known == conditions_.end()) continue;
        place.silent_ms = to_ms(known->second.silent);
        place.free_bytes = known->second.free_bytes;
        for (const auto& [shard, bytes] : known->second.copies)
            place.bytes += bytes;
    }
    append_transfers(state, report.steps);
    const bool mends = settings.autopilot && !marks.paused;
    auto plan = plan_placement(state, conditions_, options(mends));
    const auto add = [&report](PlacementPlan& from, auto is_shown) {
        for (auto& step : from.steps) {
            if (is_shown(step.reason == StepReason::kDrain))
                report.steps.push_back(std::move(step));
        }
    };
    add(plan, [](bool) { return true; });
    report.obstacles = std::move(plan.obstacles);
    if (mends) return report;
    // What the autopilot would do shows as well.
    plan = plan_placement(state, conditions_, options(true));
    add(plan, [](bool of_drain) { return !of_drain; });
    for (auto& obstacle : plan.obstacles) {
        if (marks.gets_copies(obstacle.peer)) report.obstacles.push_back(std::move(obstacle));
    }
    return report;
}

void PlacementKeeper::report(Deadline deadline, Reply<PlacementReport> reply) {
    if (leads()) {
        post_for(std::move(reply), [this](Reply<PlacementReport> to) {
            if (now() - stocked_ < kStockLasts)
                return to(make_report(parts_.consensus->published()->state));
            if (waiting_.size() >= kWaitingMax) return to(stopping());
            waiting_.push_back(std::move(to));
            ask_peers();
        });
        return;
    }
    const auto leader = parts_.consensus->status().leader;
    if (leader == PeerId() || leader == parts_.self)
        return reply(Error{ErrorCode::kInternal, "no leader is known, who makes the plan"});
    parts_.calls->call(leader, CallKind::kPlacement, {}, deadline,
                       [reply = std::move(reply)](const Result<std::string>& bytes) mutable {
                           if (!bytes.ok()) return reply(bytes.error());
                           reply(decode_report(*bytes));
                       });
}

void PlacementKeeper::when_current(Deadline deadline, Reply<bool> reply,
                                   UniqueFunction<void(const meta::State&, Reply<bool>)> then) {
    parts_.consensus->barrier(
        deadline, [held = weak_from_this(), reply = std::move(reply),
                   then = std::move(then)](const Result<std::uint64_t>& index) mutable {
            const auto keeper = held.lock();
            if (!index.ok()) return reply(index.error());
            if (!keeper) return reply(stopping());
            const auto published = keeper->parts_.consensus->published();
            if (published->state.level() < kLevelOfMarks) {
                return reply(Error{
                    ErrorCode::kPreconditionFailed,
                    "some peers of this cluster are of a version that does not know this yet: "
                    "it can be used as soon as all of them have been upgraded and are "
                    "reachable"});
            }
            then(published->state, std::move(reply));
        });
}

void PlacementKeeper::drain(PeerId peer, Deadline deadline, Reply<bool> reply) {
    when_current(
        deadline, std::move(reply),
        [this, peer, deadline](const meta::State& state, Reply<bool> to) {
            if (!state.peers().contains(peer)) return to(no_peer(peer));
            const auto marks = PlacementMarks::of(state);
            if (marks.drains_peer(peer)) return to(true);
            const bool others =
                std::any_of(state.peers().begin(), state.peers().end(), [&](const auto& other) {
                    return other.first != peer && marks.gets_copies(other.first);
                });
            if (!others) {
                return to(Error{ErrorCode::kBadRequest,
                                fmt::format("Cannot drain peer {}: no other peer is left that may "
                                            "have copies",
                                            peer.value)});
            }
            const DrainMark mark{SystemClock::instance().wall_micros() / 1000,
                                 copies_on(state, peer)};
            parts_.consensus->propose(set_drain(peer, mark), deadline, std::move(to));
        });
}

void PlacementKeeper::end_drain(PeerId peer, Deadline deadline, Reply<bool> reply) {
    when_current(deadline, std::move(reply),
                 [this, peer, deadline](const meta::State& state, Reply<bool> to) {
                     if (!state.peers().contains(peer)) return to(no_peer(peer));
                     if (!PlacementMarks::of(state).drains_peer(peer)) return to(false);
                     parts_.consensus->propose(set_drain(peer, std::nullopt), deadline,
                                               std::move(to));
                 });
}

void PlacementKeeper::pause_autopilot(bool paused, Deadline deadline, Reply<bool> reply) {
    when_current(deadline, std::move(reply),
                 [this, paused, deadline](const meta::State& state, Reply<bool> to) {
                     if (PlacementMarks::of(state).paused == paused) return to(true);
                     parts_.consensus->propose(set_paused(paused), deadline, std::move(to));
                 });
}

}  // namespace qdrantd::cluster
