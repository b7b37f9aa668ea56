// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/placement/placement_controller.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/cluster/placement/placement_labels.hpp>
#include <qdrantd/cluster/services/peer_catch_up.hpp>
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

constexpr PeerMethod<NoFields, DiskInventory> kDiskInventoryMethod{CallKind::kDiskInventory};
constexpr PeerMethod<NoFields, PlacementReport> kPlacementMethod{CallKind::kPlacement};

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

std::string labelled_zone(const PlacementLabels& labels, PeerId peer) {
    const auto zone = labels.zones.find(peer);
    return zone == labels.zones.end() ? std::string() : zone->second;
}

void log_label_failure(const Result<bool>& labelled) {
    if (labelled.ok()) return;
    log_info("cluster", "placement_marker_not_set", "error={:?}", describe(labelled.error()));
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
      loop_({.name = "placement", .priority = TaskPriority::kLow}, kPlacementTick,
            [this] { tick(); }) {}

void PlacementController::start() { loop_.run_within(kBusyPlacementTick); }

void PlacementController::stop() {
    loop_.stop();
    for (auto& reply : std::exchange(waiting_, {}))
        reply(unavailable_error());
}

void PlacementController::register_handlers(CallTable& table) {
    kDiskInventoryMethod.serve(
        table, [this](PeerId, NoFields, const Deadline&, Reply<DiskInventory> reply) {
            post_with_reply(loop_.strand(), std::move(reply), [this](Reply<DiskInventory> respond) {
                respond(collect_local_inventory());
            });
        });
    kPlacementMethod.serve(table, [this](PeerId, NoFields, Deadline deadline,
                                         Reply<PlacementReport> reply) {
        // The call is not forwarded again, although the leader may have changed meanwhile.
        if (!deps_.cluster.is_leader())
            return reply(Error{ErrorCode::kUnavailable, "this peer is not the consensus leader"});
        report(std::move(deadline), std::move(reply));
    });
}

void PlacementController::tick() {
    if (busy_) loop_.run_within(kBusyPlacementTick);
    const auto published = deps_.cluster.log->published();
    const auto& state = published->state;
    if (state.feature_version() < kPlacementLabelsFeatureVersion ||
        !state.peers().contains(deps_.cluster.self))
        return;
    publish_own_labels(state);
    if (!deps_.cluster.is_leader()) return reset_leader_state();
    if (auto stale = next_stale_label(state)) propose_label(std::move(*stale));
    // A repair is labelled before its transfer is listed. The metadata is read after
    // `pending_starts_`, so that it shows every transfer that has started.
    if (pending_starts_ == 0) {
        if (auto finished = next_finished_repair(deps_.cluster.log->published()->state))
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
    const auto& zone = deps_.settings.zone;
    if (zone != labelled_zone(labels, deps_.cluster.self)) {
        propose_label(set_zone(deps_.cluster.self, zone));
    } else if (deps_.settings.witness != labels.witnesses.contains(deps_.cluster.self)) {
        propose_label(set_witness(deps_.cluster.self, deps_.settings.witness));
    }
}

/// Proposes one change at a time. A change that is skipped or fails is found again by a later tick.
void PlacementController::propose_label(meta::SetClusterKey change) {
    if (proposing_label_.exchange(true)) return;
    deps_.cluster.log->propose(std::move(change), Deadline::after(kStepTimeout),
                               [weak = weak_from_this()](const Result<bool>& done) {
                                   log_label_failure(done);
                                   if (const auto controller = weak.lock())
                                       controller->proposing_label_ = false;
                               });
}

DiskInventory PlacementController::collect_local_inventory() {
    const auto published = deps_.cluster.log->published();
    if (now() - sizes_measured_at_ >= kShardSizeTtl) {
        local_shard_bytes_.clear();
        sizes_measured_at_ = now();
    }
    const auto known = std::exchange(local_shard_bytes_, {});
    for (const auto& [name, record] : published->state.collections()) {
        for (const auto& placement : record->shards) {
            if (!placement.has(deps_.cluster.self)) continue;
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
    kDiskInventoryMethod.broadcast(
        deps_.cluster.calls, deps_.cluster.other_members(), {}, Deadline::after(kInventoryTimeout),
        [weak = weak_from_this(), self = deps_.cluster.self,
         own = collect_local_inventory()](auto responses) {
            const auto controller = weak.lock();
            if (!controller) return;
            Inventories inventories{{self, own}};
            for (auto& [peer, result] : responses)
                inventories[peer] = result.ok() ? std::optional(*std::move(result)) : std::nullopt;
            const auto posted = controller->loop_.strand().post(
                [raw = controller.get(), inventories = std::move(inventories)] {
                    raw->apply_inventories(inventories);
                });
            if (!posted.ok()) controller->polling_ = false;
        });
}

void PlacementController::apply_inventories(const Inventories& inventories) {
    polling_ = false;
    const auto at = now();
    const auto published = deps_.cluster.log->published();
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
        // Until the peer's zone is published, a new replica there might share a zone with another.
        peer_state.accepts_replicas =
            inventory->accepts_replicas && inventory->zone == labelled_zone(labels, peer);
        peer_state.free_bytes = inventory->free_bytes;
        for (const auto& replica : inventory->replicas)
            peer_state.replicas[{replica.uid, replica.shard}] = replica.bytes;
    }
    std::erase_if(unresponsive_since_,
                  [&](const auto& entry) { return !inventories.contains(entry.first); });
    inventory_time_ = at;
    for (auto& reply : std::exchange(waiting_, {}))
        reply(make_report(published->state));
    if (deps_.cluster.is_leader()) execute_plan(*published);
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
    if (busy_) loop_.run_within(kBusyPlacementTick);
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
        started_steps_[replica_key] = step;
    }
    if (step.kind == StepKind::kReplicate) {
        // This proposal precedes the transfer's, so a later leader knows of the repair.
        deps_.cluster.log->propose(set_repaired(uid, step.shard, true),
                                   Deadline::after(kStepTimeout), log_label_failure);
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
        const auto& step = entry.second;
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
                step = known->second;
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
        entry.zone = labelled_zone(labels, peer);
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
    if (deps_.cluster.is_leader()) {
        post_with_reply(loop_.strand(), std::move(reply), [this](Reply<PlacementReport> respond) {
            if (now() - inventory_time_ < kInventoryTtl)
                return respond(make_report(deps_.cluster.log->published()->state));
            if (waiting_.size() >= kWaitingReportsMax) return respond(unavailable_error());
            waiting_.push_back(std::move(respond));
            poll_inventories();
        });
        return;
    }
    const auto leader = deps_.cluster.consensus->status().leader;
    if (leader == PeerId() || leader == deps_.cluster.self)
        return reply(Error{ErrorCode::kInternal,
                           "cannot get the placement plan: no consensus leader is known"});
    kPlacementMethod.call(*deps_.cluster.calls, leader, {}, deadline, std::move(reply));
}

void PlacementController::after_read_barrier(
    Deadline deadline, Reply<bool> reply,
    UniqueFunction<void(const meta::State&, Reply<bool>)> callback) {
    deps_.cluster.log->barrier(
        deadline, [weak = weak_from_this(), reply = std::move(reply),
                   callback = std::move(callback)](const Result<std::uint64_t>& index) mutable {
            const auto controller = weak.lock();
            if (!index.ok()) return reply(index.error());
            if (!controller) return reply(unavailable_error());
            const auto published = controller->deps_.cluster.log->published();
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
    deps_.cluster.log->propose(std::move(change), deadline,
                               PeerCatchUp(deps_.cluster).acknowledge(deadline, std::move(reply)));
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
