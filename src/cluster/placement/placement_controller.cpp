// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_controller.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr Duration kPlacementTick = std::chrono::seconds(1);
constexpr Duration kBusyPlacementTick = std::chrono::milliseconds(250);
constexpr Duration kInventoryTimeout = std::chrono::seconds(2);
constexpr Duration kInventoryTtl = std::chrono::seconds(1);
constexpr Duration kIdlePollInterval = std::chrono::seconds(10);
/// Measuring the files of all replicas is slow, so their sizes are cached.
constexpr Duration kShardSizeTtl = std::chrono::seconds(30);
constexpr Duration kStepTimeout = std::chrono::seconds(10);
/// After a failed transfer, the target peer gets no replica of that shard for this long.
constexpr Duration kFailureCooldown = std::chrono::minutes(1);
/// Keeps a fluctuating load from moving replicas back and forth.
constexpr Duration kMoveBackCooldown = std::chrono::hours(6);
/// A rejected step is planned again after this delay, when the metadata may have changed.
constexpr Duration kRejectionBackoff = std::chrono::seconds(3);
constexpr std::size_t kWaitingReportsMax = 256;

TimePoint now() { return SystemClock::instance().now(); }

std::uint64_t to_ms(Duration time) {
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

Error unavailable_error() {
    return {ErrorCode::kUnavailable, "the server is stopping, or too many requests are waiting"};
}

Error peer_not_found(PeerId peer) {
    return {ErrorCode::kNotFound, fmt::format("Peer {} does not exist", peer.value)};
}

/// Replicas that a witness received before it was labelled are moved away as in a drain.
bool has_peers_to_drain(const PlacementLabels& labels) {
    return !labels.drains.empty() || !labels.witnesses.empty();
}

std::uint64_t count_replicas_on(const meta::State& state, PeerId peer) {
    std::uint64_t replicas = 0;
    for (const auto& [name, record] : state.collections()) {
        for (const auto& placement : record->shards)
            replicas += placement.has(peer) ? 1U : 0U;
    }
    return replicas;
}

}  // namespace

PlacementController::PlacementController(Dependencies dependencies)
    : deps_(std::move(dependencies)),
      pool_({.name = "placement", .threads = 1, .queue_capacity = 1024, .nice = 10}) {}

void PlacementController::stop() {
    if (stopped_.exchange(true)) return;
    {
        const std::lock_guard lock(mutex_);
        Timer::instance().cancel(timer_);
    }
    pool_.stop();
    for (auto& reply : waiting_)
        reply(unavailable_error());
    waiting_.clear();
}

/// Runs `work(reply)` on the pool, or replies with an error if the pool rejects the task.
template <typename T, typename Work>
void PlacementController::post_with_reply(Reply<T> reply, Work work) {
    // The reply is shared because the pool destroys a task that it rejects.
    auto shared_reply = std::make_shared<Reply<T>>(std::move(reply));
    const auto posted = pool_.post(
        [shared_reply, work = std::move(work)]() mutable { work(std::move(*shared_reply)); });
    if (!posted.ok()) (*shared_reply)(unavailable_error());
}

void PlacementController::register_handlers(CallTable& table) {
    table.serve(CallKind::kDiskInventory,
                [this](PeerId, const std::string&, Deadline, Reply<std::string> reply) {
                    post_with_reply(std::move(reply), [this](Reply<std::string> respond) {
                        respond(encode(collect_local_inventory()));
                    });
                });
    table.serve(CallKind::kPlacement, [this](PeerId, const std::string&, Deadline deadline,
                                             Reply<std::string> reply) {
        // The call is not forwarded again, although the leader may have changed meanwhile.
        if (!is_leader())
            return reply(Error{ErrorCode::kUnavailable, "this peer is not the consensus leader"});
        report(deadline, [reply = std::move(reply)](const Result<PlacementReport>& result) mutable {
            if (!result.ok()) return reply(result.error());
            reply(encode(*result));
        });
    });
}

bool PlacementController::is_leader() const {
    return deps_.consensus->status().role == raft::Role::kLeader;
}

void PlacementController::schedule() {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
    timer_ = Timer::instance().after(
        busy_ ? kBusyPlacementTick : kPlacementTick, [weak = weak_from_this()] {
            const auto controller = weak.lock();
            if (!controller) return;
            ignore_result(controller->pool_.post([raw = controller.get()] { raw->tick(); }),
                          "a full queue already holds ticks");
            controller->schedule();
        });
}

void PlacementController::tick() {
    const auto published = deps_.consensus->published();
    const auto& state = published->state;
    if (state.feature_version() < kPlacementLabelsFeatureVersion ||
        !state.peers().contains(deps_.self))
        return;
    publish_own_labels(state);
    if (!is_leader()) return reset_leader_state();
    if (auto stale = next_stale_label(state)) propose_label(std::move(*stale));
    // A repair is labelled before its transfer is listed. The metadata is read after
    // `pending_starts_`, so that it shows every transfer that has started.
    if (pending_starts_ == 0) {
        if (auto finished = next_finished_repair(deps_.consensus->published()->state))
            propose_label(std::move(*finished));
    }
    const auto labels = PlacementLabels::of(state);
    const bool active = has_peers_to_drain(labels) || (deps_.settings.autopilot && !labels.paused);
    if (!active) busy_ = false;
    // Poll even while idle, in order to know for how long a peer has been unresponsive.
    if (now() - inventory_time_ >= (active ? kInventoryTtl : kIdlePollInterval))
        return poll_inventories();
    if (active) execute_plan(*published);
}

/// The state would be outdated by the time this peer leads again.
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
    const auto labels = PlacementLabels::of(state);
    const auto labelled_zone = labels.zones.find(deps_.self);
    const auto& zone = deps_.settings.zone;
    if (zone != (labelled_zone == labels.zones.end() ? std::string() : labelled_zone->second)) {
        propose_label(set_zone(deps_.self, zone));
    } else if (deps_.settings.witness != labels.witnesses.contains(deps_.self)) {
        propose_label(set_witness(deps_.self, deps_.settings.witness));
    }
}

/// Proposes one change at a time. A change that is skipped or fails is found again by a later tick.
void PlacementController::propose_label(meta::SetClusterKey change) {
    if (proposing_label_.exchange(true)) return;
    deps_.consensus->propose(std::move(change), Deadline::after(kStepTimeout),
                             [weak = weak_from_this()](const Result<bool>& done) {
                                 if (!done.ok())
                                     log_info("cluster", "placement_marker_not_set", "error={:?}",
                                              describe(done.error()));
                                 if (const auto controller = weak.lock())
                                     controller->proposing_label_ = false;
                             });
}

DiskInventory PlacementController::collect_local_inventory() {
    const auto published = deps_.consensus->published();
    if (now() - sizes_measured_at_ >= kShardSizeTtl) {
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
    DiskInventory inventory;
    inventory.accepts_replicas = deps_.accepts_replicas;
    inventory.zone = deps_.settings.zone;
    const auto free = storage::free_bytes(deps_.storage_path);
    if (free != UINT64_MAX) inventory.free_bytes = free;
    for (const auto& [shard, bytes] : local_shard_bytes_)
        inventory.replicas.push_back({shard.first, shard.second, bytes});
    return inventory;
}

void PlacementController::poll_inventories() {
    if (polling_.exchange(true)) return;
    std::vector<PeerId> peers;
    const auto published = deps_.consensus->published();
    for (const auto& [peer, uri] : published->state.peers())
        peers.push_back(peer);
    using MaybeInventory = std::optional<DiskInventory>;
    auto gather = Gather<MaybeInventory>::make(
        peers.size(),
        [weak = weak_from_this(), peers](Result<std::vector<MaybeInventory>> responses) {
            const auto controller = weak.lock();
            if (!controller) return;
            Inventories inventories;
            for (std::size_t i = 0; i < peers.size(); ++i)
                inventories.emplace(peers[i], std::move((*responses)[i]));
            const auto posted = controller->pool_.post(
                [raw = controller.get(), inventories = std::move(inventories)] {
                    raw->apply_inventories(inventories);
                });
            if (!posted.ok()) controller->polling_ = false;
        });
    for (std::size_t i = 0; i < peers.size(); ++i) {
        if (peers[i] == deps_.self) {
            gather->part(i)(MaybeInventory(collect_local_inventory()));
            continue;
        }
        deps_.calls->call(
            peers[i], CallKind::kDiskInventory, {}, Deadline::after(kInventoryTimeout),
            [part = gather->part(i)](const Result<std::string>& bytes) mutable {
                auto inventory = bytes.ok() ? decode_disk_inventory(*bytes)
                                            : Result<DiskInventory>(bytes.error());
                part(inventory.ok() ? MaybeInventory(*std::move(inventory)) : MaybeInventory());
            });
    }
}

void PlacementController::apply_inventories(const Inventories& inventories) {
    polling_ = false;
    const auto at = now();
    const auto published = deps_.consensus->published();
    const auto labels = PlacementLabels::of(published->state);
    peer_states_.clear();
    for (const auto& [peer, inventory] : inventories) {
        auto& peer_state = peer_states_[peer];
        if (!inventory) {
            const auto since = unresponsive_since_.try_emplace(peer, at).first->second;
            peer_state.unresponsive = std::max<Duration>(at - since, std::chrono::milliseconds(1));
            peer_state.accepts_replicas = false;
            continue;
        }
        unresponsive_since_.erase(peer);
        const auto labelled_zone = labels.zones.find(peer);
        // Until the peer's zone is published, a new replica there might share a zone with another.
        peer_state.accepts_replicas =
            inventory->accepts_replicas &&
            inventory->zone ==
                (labelled_zone == labels.zones.end() ? std::string() : labelled_zone->second);
        peer_state.free_bytes = inventory->free_bytes;
        for (const auto& replica : inventory->replicas)
            peer_state.replicas[{replica.uid, replica.shard}] = replica.bytes;
    }
    std::erase_if(unresponsive_since_,
                  [&](const auto& entry) { return !inventories.contains(entry.first); });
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
    for (const auto& [replica, until] : cooling_down_) {
        if (now() < until) options.cooling_down.insert(replica);
    }
    for (const auto& [replica, until] : recently_vacated_) {
        if (now() < until) options.recently_vacated.insert(replica);
    }
    return options;
}

void PlacementController::execute_plan(const consensus::MetaSnapshot& published) {
    // Steps that were just started may not show in the metadata yet.
    if (pending_starts_ > 0 || now() - last_rejection_.load() < kRejectionBackoff) return;
    const auto& state = published.state;
    const auto labels = PlacementLabels::of(state);
    const bool autopilot_active = deps_.settings.autopilot && !labels.paused;
    if (!autopilot_active && !has_peers_to_drain(labels)) return;
    reap_finished_steps(state);
    const auto plan = plan_placement(state, peer_states_, options(autopilot_active));
    busy_ = !plan.steps.empty() || !started_steps_.empty();
    for (const auto& step : plan.steps) {
        if (step.ready) start_step(step, state.collection(step.collection)->uid);
    }
}

void PlacementController::start_step(const PlacementStep& step, std::uint64_t uid) {
    log_info("cluster", "placement_step", "collection={:?} shard={} kind={} from={} to={} why={:?}",
             step.collection, step.shard.value, static_cast<int>(step.kind), step.from.value,
             step.to.value, step.explanation);
    CollectionClusterOperation operation = DropShardReplica{step.shard, step.from};
    const ReplicaKey replica_key{{uid, step.shard}, step.to};
    if (step.kind != StepKind::kDrop) {
        operation = TransferShard{{step.shard, std::nullopt, step.from, step.to},
                                  step.kind == StepKind::kReplicate,
                                  std::nullopt};
        started_steps_[replica_key] = {step, now()};
    }
    if (step.kind == StepKind::kReplicate) {
        // This proposal precedes the transfer's, so a later leader knows of the repair.
        deps_.consensus->propose(set_repaired(uid, step.shard, true), Deadline::after(kStepTimeout),
                                 [](const Result<bool>& labelled) {
                                     if (labelled.ok()) return;
                                     log_info("cluster", "placement_marker_not_set", "error={:?}",
                                              describe(labelled.error()));
                                 });
    }
    ++pending_starts_;
    deps_.collections->change_cluster(
        step.collection, std::move(operation), Deadline::after(kStepTimeout),
        [weak = weak_from_this(), replica_key,
         name = step.collection](const Result<bool>& started) {
            if (!started.ok())
                log_warn("cluster", "placement_step_rejected",
                         "collection={:?} shard={} peer={} error={:?}", name,
                         replica_key.first.second.value, replica_key.second.value,
                         describe(started.error()));
            const auto controller = weak.lock();
            if (!controller) return;
            if (!started.ok()) controller->last_rejection_ = now();
            --controller->pending_starts_;
        });
}

/// A transfer that is no longer listed has either created its replica or failed.
void PlacementController::reap_finished_steps(const meta::State& state) {
    for (auto* cooldowns : {&cooling_down_, &recently_vacated_})
        std::erase_if(*cooldowns, [](const auto& entry) { return now() >= entry.second; });
    std::erase_if(started_steps_, [&](const auto& entry) {
        const auto& step = entry.second.step;
        const auto record = state.collection(step.collection);
        if (!record || record->uid != entry.first.first.first) return true;
        const bool listed = std::any_of(
            record->transfers.begin(), record->transfers.end(), [&](const meta::Transfer& other) {
                return other.key.shard == step.shard && other.key.to == step.to;
            });
        if (listed) return false;
        const bool succeeded =
            std::any_of(record->shards.begin(), record->shards.end(), [&](const auto& placement) {
                return placement.shard == step.shard && placement.set.in_sync(step.to);
            });
        if (!succeeded) {
            cooling_down_[entry.first] = now() + kFailureCooldown;
        } else if (step.reason == StepReason::kBalance || step.reason == StepReason::kZone) {
            recently_vacated_[{entry.first.first, step.from}] = now() + kMoveBackCooldown;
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
                step.explanation = "the transfer is listed in the collection's cluster info";
            }
            step.started = true;
            step.ready = false;
            steps.push_back(std::move(step));
        }
    }
}

PlacementReport PlacementController::make_report(const meta::State& state) const {
    const auto labels = PlacementLabels::of(state);
    const auto& settings = deps_.settings;
    PlacementReport report;
    report.enabled = settings.autopilot;
    report.paused = labels.paused;
    report.grace_sec = to_ms(settings.grace) / 1000;
    report.transfers_max = settings.transfers_max;
    report.copy_bytes_per_sec = settings.copy_bytes_per_sec;
    for (const auto& [peer, uri] : state.peers()) {
        auto& entry = report.peers.emplace_back();
        entry.peer = peer;
        entry.replicas = count_replicas_on(state, peer);
        if (const auto zone = labels.zones.find(peer); zone != labels.zones.end())
            entry.zone = zone->second;
        if (const auto drain = labels.drains.find(peer); drain != labels.drains.end()) {
            entry.drain_since = drain->second.since_unix_ms;
            entry.replicas_at_drain_start = drain->second.replicas;
        }
        const auto known = peer_states_.find(peer);
        if (known == peer_states_.end()) continue;
        entry.unresponsive_ms = to_ms(known->second.unresponsive);
        entry.free_bytes = known->second.free_bytes;
        for (const auto& [shard, bytes] : known->second.replicas)
            entry.bytes += bytes;
    }
    append_transfers(state, report.steps);
    const bool autopilot_active = settings.autopilot && !labels.paused;
    auto plan = plan_placement(state, peer_states_, options(autopilot_active));
    const auto add = [&report](PlacementPlan& from, auto is_shown) {
        for (auto& step : from.steps) {
            if (is_shown(step.reason == StepReason::kDrain))
                report.steps.push_back(std::move(step));
        }
    };
    add(plan, [](bool) { return true; });
    report.obstacles = std::move(plan.obstacles);
    if (autopilot_active) return report;
    // Also show what the autopilot would do if it were running.
    plan = plan_placement(state, peer_states_, options(true));
    add(plan, [](bool of_drain) { return !of_drain; });
    for (auto& obstacle : plan.obstacles) {
        if (labels.may_host_replicas(obstacle.peer))
            report.obstacles.push_back(std::move(obstacle));
    }
    return report;
}

void PlacementController::report(Deadline deadline, Reply<PlacementReport> reply) {
    if (is_leader()) {
        post_with_reply(std::move(reply), [this](Reply<PlacementReport> respond) {
            if (now() - inventory_time_ < kInventoryTtl)
                return respond(make_report(deps_.consensus->published()->state));
            if (waiting_.size() >= kWaitingReportsMax) return respond(unavailable_error());
            waiting_.push_back(std::move(respond));
            poll_inventories();
        });
        return;
    }
    const auto leader = deps_.consensus->status().leader;
    if (leader == PeerId() || leader == deps_.self)
        return reply(Error{ErrorCode::kInternal,
                           "cannot get the placement plan: no consensus leader is known"});
    deps_.calls->call(leader, CallKind::kPlacement, {}, deadline,
                      [reply = std::move(reply)](const Result<std::string>& bytes) mutable {
                          if (!bytes.ok()) return reply(bytes.error());
                          reply(decode_report(*bytes));
                      });
}

void PlacementController::after_read_barrier(
    Deadline deadline, Reply<bool> reply,
    UniqueFunction<void(const meta::State&, Reply<bool>)> callback) {
    deps_.consensus->barrier(
        deadline, [weak = weak_from_this(), reply = std::move(reply),
                   callback = std::move(callback)](const Result<std::uint64_t>& index) mutable {
            const auto controller = weak.lock();
            if (!index.ok()) return reply(index.error());
            if (!controller) return reply(unavailable_error());
            const auto published = controller->deps_.consensus->published();
            if (published->state.feature_version() < kPlacementLabelsFeatureVersion) {
                return reply(Error{
                    ErrorCode::kPreconditionFailed,
                    "some peers of this cluster run a version without this feature: it can be used "
                    "as soon as all of them have been upgraded and are reachable"});
            }
            callback(published->state, std::move(reply));
        });
}

void PlacementController::propose_label_and_wait(meta::SetClusterKey change, Deadline deadline,
                                                 Reply<bool> reply) {
    deps_.consensus->propose(
        std::move(change), deadline,
        [consensus_service = deps_.consensus, when_applied_on_peers = deps_.when_applied_on_peers,
         deadline, reply = std::move(reply)](Result<bool> set) mutable {
            if (!set.ok()) return reply(std::move(set));
            when_applied_on_peers(
                *consensus_service->published(), deadline,
                [changed = *set, reply = std::move(reply)]() mutable { reply(changed); });
        });
}

void PlacementController::drain(PeerId peer, Deadline deadline, Reply<bool> reply) {
    after_read_barrier(
        deadline, std::move(reply),
        [this, peer, deadline](const meta::State& state, Reply<bool> respond) {
            if (!state.peers().contains(peer)) return respond(peer_not_found(peer));
            const auto labels = PlacementLabels::of(state);
            if (labels.is_draining(peer)) return respond(true);
            const bool others =
                std::any_of(state.peers().begin(), state.peers().end(), [&](const auto& other) {
                    return other.first != peer && labels.may_host_replicas(other.first);
                });
            if (!others) {
                return respond(
                    Error{ErrorCode::kBadRequest,
                          fmt::format("Cannot drain peer {}: no other peer is left that may "
                                      "hold replicas",
                                      peer.value)});
            }
            const DrainLabel label{SystemClock::instance().wall_micros() / 1000,
                                   count_replicas_on(state, peer)};
            propose_label_and_wait(set_drain(peer, label), deadline, std::move(respond));
        });
}

void PlacementController::cancel_drain(PeerId peer, Deadline deadline, Reply<bool> reply) {
    after_read_barrier(deadline, std::move(reply),
                       [this, peer, deadline](const meta::State& state, Reply<bool> respond) {
                           if (!state.peers().contains(peer)) return respond(peer_not_found(peer));
                           if (!PlacementLabels::of(state).is_draining(peer)) return respond(false);
                           propose_label_and_wait(set_drain(peer, std::nullopt), deadline,
                                                  std::move(respond));
                       });
}

void PlacementController::pause_autopilot(bool paused, Deadline deadline, Reply<bool> reply) {
    after_read_barrier(deadline, std::move(reply),
                       [this, paused, deadline](const meta::State& state, Reply<bool> respond) {
                           if (PlacementLabels::of(state).paused == paused) return respond(true);
                           propose_label_and_wait(set_paused(paused), deadline, std::move(respond));
                       });
}

}  // namespace qdrantd::cluster
