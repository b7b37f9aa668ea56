// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_controller.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/storage/file.hpp>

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
bool empties_peers(const PlacementLabels& marks) {
    return !marks.drains.empty() || !marks.witnesses.empty();
}

std::uint64_t copies_on(const meta::State& state, PeerId peer) {
    std::uint64_t replicas = 0;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards)
            replicas += placement.has(peer) ? 1U : 0U;
    }
    return replicas;
}

}  // namespace

PlacementController::PlacementController(Dependencies parts)
    : deps_(std::move(parts)),
      pool_({.name = "placement", .threads = 1, .queue_capacity = 1024, .nice = 10}) {}

void PlacementController::stop() {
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
void PlacementController::post_with_reply(Reply<T> reply, Work work) {
    // Shared, for the pool destroys a task that it refuses.
    auto held = std::make_shared<Reply<T>>(std::move(reply));
    const auto posted =
        pool_.post([held, work = std::move(work)]() mutable { work(std::move(*held)); });
    if (!posted.ok()) (*held)(stopping());
}

void PlacementController::register_handlers(CallTable& table) {
    table.serve(
        CallKind::kDiskInventory, [this](PeerId, const std::string&, Deadline, Reply<std::string> reply) {
            post_with_reply(std::move(reply), [this](Reply<std::string> to) { to(encode(collect_local_inventory())); });
        });
    table.serve(CallKind::kPlacement, [this](PeerId, const std::string&, Deadline deadline,
                                             Reply<std::string> reply) {
        // Nobody is asked twice over: the leader may have changed meanwhile.
        if (!is_leader())
            return reply(Error{ErrorCode::kUnavailable, "this peer does not lead the consensus"});
        report(deadline, [reply = std::move(reply)](const Result<PlacementReport>& told) mutable {
            if (!told.ok()) return reply(told.error());
            reply(encode(*told));
        });
    });
}

bool PlacementController::is_leader() const {
    return deps_.consensus->status().role == raft::Role::kLeader;
}

void PlacementController::schedule() {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    timer_ = Timer::instance().after(busy_ ? kBusyTurn : kTurn, [held = weak_from_this()] {
        const auto keeper = held.lock();
        if (!keeper) return;
        ignore_result(keeper->pool_.post([lane = keeper.get()] { lane->tick(); }),
                      "a full lane has turns enough");
        keeper->schedule();
    });
}

void PlacementController::tick() {
    const auto published = deps_.consensus->published();
    const auto& state = published->state;
    if (state.feature_version() < kPlacementLabelsFeatureVersion || !state.peers().contains(deps_.self)) return;
    publish_own_labels(state);
    if (!is_leader()) return reset_leader_state();
    if (auto stale = next_stale_label(state)) propose_label(std::move(*stale));
    // A repair is marked before its transfer is listed. The metadata is read after `pending_starts_`, so
    // that it shows every transfer that has begun.
    if (pending_starts_ == 0) {
        if (auto finished = next_finished_repair(deps_.consensus->published()->state))
            propose_label(std::move(*finished));
    }
    const auto marks = PlacementLabels::of(state);
    const bool works = empties_peers(marks) || (deps_.settings.autopilot && !marks.paused);
    if (!works) busy_ = false;
    // Since when a peer is silent is known also where nothing follows from it yet.
    if (now() - inventory_time_ >= (works ? kStockLasts : kIdleLook)) return poll_inventories();
    if (works) execute_plan(*published);
}

/// What another leader has seen and begun since is not known here.
void PlacementController::reset_leader_state() {
    busy_ = false;
    peer_states_.clear();
    unresponsive_since_.clear();
    started_steps_.clear();
    cooling_down_.clear();
    recently_vacated_.clear();
    inventory_time_ = {};
}

void PlacementController::publish_own_labels(const meta::State& state) {
    const auto marks = PlacementLabels::of(state);
    const auto told = marks.zones.find(deps_.self);
    const auto& zone = deps_.settings.zone;
    if (zone != (told == marks.zones.end() ? std::string() : told->second)) {
        propose_label(set_zone(deps_.self, zone));
    } else if (deps_.settings.witness != marks.witnesses.contains(deps_.self)) {
        propose_label(set_witness(deps_.self, deps_.settings.witness));
    }
}

/// One at a time; what is not done by the next turn is found again.
void PlacementController::propose_label(meta::SetClusterKey change) {
    if (proposing_label_.exchange(true)) return;
    deps_.consensus->propose(std::move(change), Deadline::after(kStepTime),
                              [held = weak_from_this()](const Result<bool>& done) {
                                  if (!done.ok())
                                      log_info("cluster", "placement_mark_not_set", "error={:?}",
                                               describe(done.error()));
                                  if (const auto keeper = held.lock()) keeper->proposing_label_ = false;
                              });
}

DiskInventory PlacementController::collect_local_inventory() {
    const auto published = deps_.consensus->published();
    if (now() - sizes_measured_at_ >= kBytesLast) {
        local_shard_bytes_.clear();
        sizes_measured_at_ = now();
    }
    const auto known = std::exchange(local_shard_bytes_, {});
    for (const auto& [name, record] : published->state.collections()) {
        for (const auto& placement : record->shards) {
            if (!placement.has(deps_.self)) continue;
            const ShardRef shard(record->uid, placement.shard);
            const auto measured = known.find(shard);
            local_shard_bytes_[shard] =
                measured != known.end()
                    ? measured->second
                    : storage::directory_bytes(
                          fmt::format("{}/{}", deps_.directory_of(*record), placement.shard.value));
        }
    }
    DiskInventory stock;
    stock.accepts_replicas = deps_.accepts_replicas;
    stock.zone = deps_.settings.zone;
    const auto free = storage::free_bytes(deps_.storage_path);
    if (free != UINT64_MAX) stock.free_bytes = free;
    for (const auto& [shard, bytes] : local_shard_bytes_)
        stock.replicas.push_back({shard.first, shard.second, bytes});
    return stock;
}

void PlacementController::poll_inventories() {
    if (polling_.exchange(true)) return;
    std::vector<PeerId> peers;
    const auto published = deps_.consensus->published();
    for (const auto& [peer, uri] : published->state.peers())
        peers.push_back(peer);
    using Answer = std::optional<DiskInventory>;
    auto gather = Gather<Answer>::make(
        peers.size(), [held = weak_from_this(), peers](Result<std::vector<Answer>> answers) {
            const auto keeper = held.lock();
            if (!keeper) return;
            Inventories stocks;
            for (std::size_t i = 0; i < peers.size(); ++i)
                stocks.emplace(peers[i], std::move((*answers)[i]));
            const auto posted = keeper->pool_.post(
                [lane = keeper.get(), stocks = std::move(stocks)] { lane->apply_inventories(stocks); });
            if (!posted.ok()) keeper->polling_ = false;
        });
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (peers[i] == deps_.self) {
            gather->part(i)(Answer(collect_local_inventory()));
            continue;
        }
        deps_.calls->call(peers[i], CallKind::kDiskInventory, {}, Deadline::after(kStockWait),
                           [part = gather->part(i)](const Result<std::string>& bytes) mutable {
                               auto stock = bytes.ok() ? decode_disk_inventory(*bytes)
                                                       : Result<DiskInventory>(bytes.error());
                               part(stock.ok() ? Answer(*std::move(stock)) : Answer());
                           });
    }
}

void PlacementController::apply_inventories(const Inventories& stocks) {
    polling_ = false;
    const auto at = now();
    const auto published = deps_.consensus->published();
    const auto marks = PlacementLabels::of(published->state);
    peer_states_.clear();
    for (const auto& [peer, stock] : stocks) {
        auto& condition = peer_states_[peer];
        if (!stock) {
            const auto since = unresponsive_since_.try_emplace(peer, at).first->second;
            condition.unresponsive = std::max<Duration>(at - since, std::chrono::milliseconds(1));
            condition.accepts_replicas = false;
            continue;
        }
        unresponsive_since_.erase(peer);
        const auto told = marks.zones.find(peer);
        // Until its zone is known, a copy there might come beside another one.
        condition.accepts_replicas =
            stock->accepts_replicas &&
            stock->zone == (told == marks.zones.end() ? std::string() : told->second);
        condition.free_bytes = stock->free_bytes;
        for (const auto& copy : stock->replicas)
            condition.replicas[{copy.uid, copy.shard}] = copy.bytes;
    }
    std::erase_if(unresponsive_since_, [&](const auto& one) { return !stocks.contains(one.first); });
    inventory_time_ = at;
    for (auto& reply : std::exchange(waiting_, {}))
        reply(make_report(published->state));
    if (is_leader()) execute_plan(*published);
}

PlanOptions PlacementController::options(bool autopilot) const {
    PlanOptions options;
    options.autopilot = autopilot;
    options.grace = deps_.settings.grace;
    options.transfers_max = deps_.settings.transfers_max;
    for (const auto& [copy, until] : cooling_down_) {
        if (now() < until) options.cooling_down.insert(copy);
    }
    for (const auto& [copy, until] : recently_vacated_) {
        if (now() < until) options.left.insert(copy);
    }
    return options;
}

void PlacementController::execute_plan(const consensus::MetaSnapshot& published) {
    // What was begun may not show in the metadata yet.
    if (pending_starts_ > 0 || now() - last_rejection_.load() < kAfterRefusal) return;
    const auto& state = published.state;
    const auto marks = PlacementLabels::of(state);
    const bool mends = deps_.settings.autopilot && !marks.paused;
    if (!mends && !empties_peers(marks)) return;
    reap_finished_steps(state);
    const auto plan = plan_placement(state, peer_states_, options(mends));
    busy_ = !plan.steps.empty() || !started_steps_.empty();
    for (const auto& step : plan.steps) {
        if (step.ready) begin(step, state.collection(step.collection)->uid);
    }
}

void PlacementController::begin(const PlacementStep& step, std::uint64_t uid) {
    log_info("cluster", "placement_step", "collection={:?} shard={} kind={} from={} to={} why={:?}",
             step.collection, step.shard.value, static_cast<int>(step.kind), step.from.value,
             step.to.value, step.explanation);
    CollectionClusterOperation operation = DropShardReplica{step.shard, step.from};
    const ReplicaKey copy{{uid, step.shard}, step.to};
    if (step.kind != StepKind::kDrop) {
        operation = TransferShard{{step.shard, std::nullopt, step.from, step.to},
                                  step.kind == StepKind::kReplicate,
                                  std::nullopt};
        started_steps_[copy] = {step, now()};
    }
    if (step.kind == StepKind::kReplicate) {
        // This proposal precedes the transfer's, so a later leader knows of the repair.
        deps_.consensus->propose(set_repaired(uid, step.shard, true), Deadline::after(kStepTime),
                                  [](const Result<bool>& marked) {
                                      if (marked.ok()) return;
                                      log_info("cluster", "placement_mark_not_set", "error={:?}",
                                               describe(marked.error()));
                                  });
    }
    ++pending_starts_;
    deps_.collections->change_cluster(
        step.collection, std::move(operation), Deadline::after(kStepTime),
        [held = weak_from_this(), copy](const Result<bool>& started) {
            if (!started.ok())
                log_warn("cluster", "placement_step_refused", "shard={} peer={} error={:?}",
                         copy.first.second.value, copy.second.value, describe(started.error()));
            const auto keeper = held.lock();
            if (!keeper) return;
            if (!started.ok()) keeper->last_rejection_ = now();
            --keeper->pending_starts_;
        });
}

/// A transfer that is listed no more has made its copy, or failed.
void PlacementController::reap_finished_steps(const meta::State& state) {
    for (auto* rests : {&cooling_down_, &recently_vacated_})
        std::erase_if(*rests, [](const auto& one) { return now() >= one.second; });
    std::erase_if(started_steps_, [&](const auto& one) {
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
            cooling_down_[one.first] = now() + kRest;
        } else if (step.reason == StepReason::kBalance || step.reason == StepReason::kZone) {
            recently_vacated_[{one.first.first, step.from}] = now() + kNoReturn;
        }
        return true;
    });
}

void PlacementController::append_transfers(const meta::State& state,
                                       std::vector<PlacementStep>& steps) const {
    for (const auto& [name, record] : state.collections()) {
        for (const auto& transfer : record->transfers) {
            const auto& key = transfer.key;
            if (key.to_shard) continue;
            const auto known = started_steps_.find({{record->uid, key.shard}, key.to});
            PlacementStep step;
            if (known != started_steps_.end()) {
                step = known->second.step;
            } else {
                step.kind = transfer.keep_source ? StepKind::kReplicate : StepKind::kMove;
                step.reason = StepReason::kRequest;
                step.collection = name;
                step.shard = key.shard;
                step.from = key.from;
                step.to = key.to;
                if (!transfer.keep_source) step.leaving = key.from;
                step.explanation = "it is listed among the transfers of the collection";
            }
            step.started = true;
            step.ready = false;
            steps.push_back(std::move(step));
        }
    }
}

PlacementReport PlacementController::make_report(const meta::State& state) const {
    const auto marks = PlacementLabels::of(state);
    const auto& settings = deps_.settings;
    PlacementReport report;
    report.enabled = settings.autopilot;
    report.paused = marks.paused;
    report.grace_sec = to_ms(settings.grace) / 1000;
    report.transfers_max = settings.transfers_max;
    report.copy_bytes_per_sec = settings.copy_bytes_per_sec;
    for (const auto& [peer, uri] : state.peers()) {
        auto& place = report.peers.emplace_back();
        place.peer = peer;
        place.replicas = copies_on(state, peer);
        if (const auto zone = marks.zones.find(peer); zone != marks.zones.end())
            place.zone = zone->second;
        if (const auto drain = marks.drains.find(peer); drain != marks.drains.end()) {
            place.drain_since = drain->second.since_unix_ms;
            place.replicas_at_drain_start = drain->second.replicas;
        }
        const auto known = peer_states_.find(peer);
        if (known == peer_states_.end()) continue;
        place.unresponsive_ms = to_ms(known->second.unresponsive);
        place.free_bytes = known->second.free_bytes;
        for (const auto& [shard, bytes] : known->second.replicas)
            place.bytes += bytes;
    }
    append_transfers(state, report.steps);
    const bool mends = settings.autopilot && !marks.paused;
    auto plan = plan_placement(state, peer_states_, options(mends));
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
    plan = plan_placement(state, peer_states_, options(true));
    add(plan, [](bool of_drain) { return !of_drain; });
    for (auto& obstacle : plan.obstacles) {
        if (marks.may_host_replicas(obstacle.peer)) report.obstacles.push_back(std::move(obstacle));
    }
    return report;
}

void PlacementController::report(Deadline deadline, Reply<PlacementReport> reply) {
    if (is_leader()) {
        post_with_reply(std::move(reply), [this](Reply<PlacementReport> to) {
            if (now() - inventory_time_ < kStockLasts)
                return to(make_report(deps_.consensus->published()->state));
            if (waiting_.size() >= kWaitingMax) return to(stopping());
            waiting_.push_back(std::move(to));
            poll_inventories();
        });
        return;
    }
    const auto leader = deps_.consensus->status().leader;
    if (leader == PeerId() || leader == deps_.self)
        return reply(Error{ErrorCode::kInternal, "no leader is known, who makes the plan"});
    deps_.calls->call(leader, CallKind::kPlacement, {}, deadline,
                       [reply = std::move(reply)](const Result<std::string>& bytes) mutable {
                           if (!bytes.ok()) return reply(bytes.error());
                           reply(decode_report(*bytes));
                       });
}

void PlacementController::after_read_barrier(Deadline deadline, Reply<bool> reply,
                                   UniqueFunction<void(const meta::State&, Reply<bool>)> then) {
    deps_.consensus->barrier(
        deadline, [held = weak_from_this(), reply = std::move(reply),
                   then = std::move(then)](const Result<std::uint64_t>& index) mutable {
            const auto keeper = held.lock();
            if (!index.ok()) return reply(index.error());
            if (!keeper) return reply(stopping());
            const auto published = keeper->deps_.consensus->published();
            if (published->state.feature_version() < kPlacementLabelsFeatureVersion) {
                return reply(Error{
                    ErrorCode::kPreconditionFailed,
                    "some peers of this cluster are of a version that does not know this yet: "
                    "it can be used as soon as all of them have been upgraded and are "
                    "reachable"});
            }
            then(published->state, std::move(reply));
        });
}

void PlacementController::propose_mark(meta::SetClusterKey change, Deadline deadline,
                                   Reply<bool> reply) {
    deps_.consensus->propose(
        std::move(change), deadline,
        [log = deps_.consensus, when_applied_on_peers = deps_.when_applied_on_peers, deadline,
         reply = std::move(reply)](Result<bool> set) mutable {
            if (!set.ok()) return reply(std::move(set));
            when_applied_on_peers(*log->published(), deadline,
                       [changed = *set, reply = std::move(reply)]() mutable { reply(changed); });
        });
}

void PlacementController::drain(PeerId peer, Deadline deadline, Reply<bool> reply) {
    after_read_barrier(
        deadline, std::move(reply),
        [this, peer, deadline](const meta::State& state, Reply<bool> to) {
            if (!state.peers().contains(peer)) return to(no_peer(peer));
            const auto marks = PlacementLabels::of(state);
            if (marks.is_draining(peer)) return to(true);
            const bool others =
                std::any_of(state.peers().begin(), state.peers().end(), [&](const auto& other) {
                    return other.first != peer && marks.may_host_replicas(other.first);
                });
            if (!others) {
                return to(Error{ErrorCode::kBadRequest,
                                fmt::format("Cannot drain peer {}: no other peer is left that may "
                                            "have copies",
                                            peer.value)});
            }
            const DrainLabel mark{SystemClock::instance().wall_micros() / 1000,
                                 copies_on(state, peer)};
            propose_mark(set_drain(peer, mark), deadline, std::move(to));
        });
}

void PlacementController::cancel_drain(PeerId peer, Deadline deadline, Reply<bool> reply) {
    after_read_barrier(deadline, std::move(reply),
                 [this, peer, deadline](const meta::State& state, Reply<bool> to) {
                     if (!state.peers().contains(peer)) return to(no_peer(peer));
                     if (!PlacementLabels::of(state).is_draining(peer)) return to(false);
                     propose_mark(set_drain(peer, std::nullopt), deadline, std::move(to));
                 });
}

void PlacementController::pause_autopilot(bool paused, Deadline deadline, Reply<bool> reply) {
    after_read_barrier(deadline, std::move(reply),
                 [this, paused, deadline](const meta::State& state, Reply<bool> to) {
                     if (PlacementLabels::of(state).paused == paused) return to(true);
                     propose_mark(set_paused(paused), deadline, std::move(to));
                 });
}

}  // namespace qdrantd::cluster
