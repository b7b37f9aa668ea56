// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>

#include <algorithm>

#include <fmt/format.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/calls/blocking_work.hpp>
#include <qdrantd/cluster/replicas/failover/failover_events.hpp>
#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>
#include <qdrantd/meta/feature_version.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kOutboxMax = 4096;
constexpr std::size_t kPendingRequestsMax = 1024;
constexpr auto kControlCallTimeout = std::chrono::seconds(1);
constexpr auto kSetChangeTimeout = std::chrono::seconds(5);
/// A leader whose last quorum confirmation is older than this makes no decisions, because it may
/// itself be partitioned.
constexpr auto kLeadershipProofTtl = std::chrono::milliseconds(1500);
constexpr auto kQuorumReportInterval = std::chrono::seconds(2);
constexpr auto kRebalanceInterval = std::chrono::seconds(1);
/// Peers request leases at different times, and one read barrier serves all requests since the last
/// one. This interval halves the messages, and still leaves half a second on a lease that was
/// requested on time.
constexpr auto kLeaseRoundInterval = replication::kLeaseRenewalInterval / 2;
/// After this long without quorum, a replica may have become degraded primary.
constexpr auto kDegradedWritesPossibleAfter = std::chrono::seconds(3);
/// A peer that has not ticked for this long was paused.
constexpr auto kOwnPauseMin = std::chrono::seconds(1);
/// How long the loop polls faster after a replica has returned or changed.
constexpr auto kFastPollPeriod = std::chrono::seconds(2);
constexpr Duration kFastPollIntervalMin = std::chrono::milliseconds(5);
/// With many shards, the fast interval grows to this multiple of the duration of a step.
constexpr int kFastPollDutyFactor = 4;

TimePoint now() { return SystemClock::instance().now(); }

bool is_raft_leader(const consensus::ConsensusStatus& status) {
    return status.role == raft::Role::kLeader;
}

}  // namespace

ReplicaControlLoop::ReplicaControlLoop(const Dependencies& dependencies)
    : deps_(dependencies),
      connection_refused_([this](PeerId peer) {
          return peer != deps_.self && deps_.calls->connection_refused(peer);
      }),
      strand_({.name = "replica-control", .queue_capacity = 10'000}),
      ticks_(strand_, replication::kLeaseRenewalInterval, [this] { run_once(); }) {}

void ReplicaControlLoop::register_handlers(CallTable& table) {
    replica_calls::kHeartbeat.serve(table, [this](PeerId from, PeerHeartbeat received,
                                                  const Deadline&, Reply<LeaseResponse> reply) {
        const auto shared = std::make_shared<Reply<LeaseResponse>>(std::move(reply));
        post_or_reply_error(strand_, shared, [this, from, heartbeat = std::move(received), shared] {
            process_heartbeat(from, heartbeat, std::move(*shared));
            return Status();
        });
    });
    replica_calls::kPropose.serve_inline(table, [this](PeerId, ShardChanges request) {
        post([this, changes = std::move(request.changes)] { process_proposals(changes); });
        return NoFields();
    });
    replica_calls::kTransferLeadership.serve_inline(table, [this](PeerId, const auto& request) {
        deps_.directory->transfer_leadership(request.changes);
        return NoFields();
    });
    replica_calls::kLeaseRemaining.serve(
        table, [this](PeerId, const auto& query, const Deadline&, Reply<NumberResponse> respond) {
            local_lease_remaining(
                query.peer, query.index,
                [reply = std::move(respond)](const Result<Duration>& left) mutable {
                    if (!left.ok()) return reply(left.error());
                    const auto ms = std::chrono::ceil<std::chrono::milliseconds>(*left).count();
                    reply(NumberResponse{static_cast<std::uint64_t>(ms)});
                });
        });
}

void ReplicaControlLoop::start() {
    fast_polling_since_ = now();
    started_ = true;
    ticks_.run_within(fast_poll_interval());
}

void ReplicaControlLoop::stop() {
    ticks_.stop();
    strand_.stop();
    reject(std::exchange(pending_leases_, {}));
}

bool ReplicaControlLoop::post(Task task) { return strand_.post(std::move(task)).ok(); }

Error ReplicaControlLoop::not_leader_error() const {
    return {ErrorCode::kUnavailable,
            fmt::format("peer {} is not the consensus leader", deps_.self.value)};
}

void ReplicaControlLoop::reject(std::vector<PendingLease> requests) const {
    for (auto& pending : requests)
        pending.reply(not_leader_error());
}

void ReplicaControlLoop::poll_faster() {
    const auto at = now();
    const bool was_slow = at - fast_polling_since_.exchange(at) >= kFastPollPeriod;
    if (was_slow && started_) ticks_.run_within(fast_poll_interval());
}

bool ReplicaControlLoop::is_polling_faster(TimePoint at) const {
    return at - fast_polling_since_.load() < kFastPollPeriod;
}

Duration ReplicaControlLoop::fast_poll_interval() const {
    return std::clamp<Duration>(kFastPollDutyFactor * step_duration_.load(), kFastPollIntervalMin,
                                replication::kLeaseRenewalInterval);
}

void ReplicaControlLoop::begin_shutdown() {
    deps_.directory->lease().begin_shutdown();
    poll_faster();
}

void ReplicaControlLoop::run_once() {
    const auto at = now();
    // Failure detection counts ticks, so the interval is measured from the start of this run.
    ticks_.run_within(is_polling_faster(at) ? fast_poll_interval()
                                            : replication::kLeaseRenewalInterval);
    if (at - last_tick_ >= replication::kLeaseRenewalInterval - kFastPollIntervalMin / 2) {
        tick(at);
    } else {
        step(at);
    }
}

void ReplicaControlLoop::step(TimePoint at) {
    const auto status = deps_.consensus->status();
    follow_leadership(status, at);
    if (!heartbeat_->in_flight) send_heartbeat(status);
    control();
    step_duration_ = now() - at;
}

void ReplicaControlLoop::tick(TimePoint at) {
    const auto status = deps_.consensus->status();
    const bool majority = status.leader != PeerId();
    // After a pause or a partition, the local replicas have to catch up. A new leader needs their
    // reports, and a lost leader will soon have a successor.
    const bool leader_changed = std::exchange(leader_, status.leader) != status.leader;
    if (at - last_tick_ >= kOwnPauseMin || leader_changed) poll_faster();
    last_tick_ = at;
    if (quorum_available_.exchange(majority) != majority ||
        at - quorum_reported_at_ >= kQuorumReportInterval) {
        quorum_reported_at_ = at;
        deps_.directory->set_quorum_available(majority);
    }
    update_quorum_status(at);
    log_lease_changes();
    follow_leadership(status, at);
    send_heartbeat(status);
    if (deps_.on_tick) deps_.on_tick();
    flush();
    control();
    balance();
}

void ReplicaControlLoop::update_quorum_status(TimePoint at) {
    const auto published = deps_.consensus->published();
    const auto& members = published->state.peers();
    std::vector<std::uint64_t> down;
    for (const auto& [peer, uri] : members) {
        if (connection_refused_(peer)) down.push_back(peer.value);
    }
    const bool leader_known = heartbeat_->leader_responded.exchange(false);
    if (leader_known) leader_responded_at_ = at;
    deps_.directory->set_feature_version(published->state.feature_version());
    const bool lost =
        quorum_loss_.tick(leader_known, !down.empty() && down.size() * 2 >= members.size());
    if (quorum_lost_.exchange(lost) != lost)
        log_info("cluster", lost ? "quorum_lost" : "quorum_restored",
                 "peer={} leader={} members={} peers_down=[{}]", deps_.self.value, leader_.value,
                 members.size(), fmt::join(down, ","));
    if (deps_.on_quorum_status) deps_.on_quorum_status(leader_known, lost);
}

void ReplicaControlLoop::log_lease_changes() {
    const bool valid = deps_.directory->lease().may_serve(UINT64_MAX, SystemClock::boot_now());
    if (has_lease_ && *has_lease_ != valid) {
        log_info("cluster", valid ? "read_lease_restored" : "read_lease_lost",
                 "peer={} leader={} replicas={}{}", deps_.self.value, leader_.value,
                 deps_.directory->local_shards().size(),
                 valid ? ""
                       : " reason=\"no leader has renewed the lease, so the local replicas cannot "
                         "confirm that they are in sync\"");
    }
    if (valid || has_lease_) has_lease_ = valid;
}

bool ReplicaControlLoop::is_partitioned() const {
    return quorum_lost_.load(std::memory_order_relaxed) &&
           !deps_.directory->lease().may_serve(deps_.directory->applied(), SystemClock::boot_now());
}

void ReplicaControlLoop::follow_leadership(const consensus::ConsensusStatus& status, TimePoint at) {
    if (!is_raft_leader(status)) {
        controller_.reset();
        return reject(std::exchange(pending_leases_, {}));
    }
    if (controller_ && term_ == status.term) return;
    term_ = status.term;
    const auto feature_version = deps_.consensus->published()->state.feature_version();
    const bool awaits_reports =
        feature_version >= meta::kFeatureVersionDegradedWrites &&
        (!leader_responded_at_ || at - *leader_responded_at_ >= kDegradedWritesPossibleAfter);
    controller_.emplace(at, deps_.controller, awaits_reports);
    elected_ = now();
    granted_.clear();
    leadership_confirmed_at_ = {};
    log_debug("cluster", "replica_controller_started", "term={} awaits_reports={}", term_,
              awaits_reports);
}

void ReplicaControlLoop::send_heartbeat(const consensus::ConsensusStatus& status) {
    auto& lease = deps_.directory->lease();
    auto& time = deps_.directory->time();
    auto heartbeat = lease.make_request(deps_.directory->reports(), status.term,
                                        deps_.directory->applied(), SystemClock::boot_now());
    heartbeat.has_timestamps = deps_.directory->has_timestamps();
    heartbeat.time = time.advertised(SystemClock::boot_now());
    if (status.leader == PeerId()) return lease.on_report_lost();
    heartbeat_->in_flight = true;
    auto on_response = [state = heartbeat_, &lease, &time](const Result<LeaseResponse>& response) {
        state->in_flight = false;
        if (!response.ok()) return lease.on_report_lost();
        state->leader_responded = true;
        time.observe(response->time, SystemClock::boot_now());
        if (response->grant) lease.on_grant(*response->grant, SystemClock::boot_now());
    };
    if (status.leader == deps_.self) return process_heartbeat(deps_.self, heartbeat, on_response);
    replica_calls::kHeartbeat.call(*deps_.calls, status.leader, heartbeat,
                                   Deadline::after(kControlCallTimeout), on_response);
}

void ReplicaControlLoop::process_heartbeat(PeerId from, const PeerHeartbeat& heartbeat,
                                           Reply<LeaseResponse> reply) {
    if (!controller_ || heartbeat.lease.peer != from ||
        pending_leases_.size() >= kPendingRequestsMax)
        return reply(not_leader_error());
    if (controller_->on_report(from, heartbeat, table(), now())) poll_faster();
    deps_.directory->time().observe(heartbeat.time, SystemClock::boot_now());
    pending_leases_.push_back({from, heartbeat.lease, heartbeat.has_timestamps, std::move(reply)});
    begin_round();
}

/// Requests that arrive during a round wait for the next one, because a grant needs a read barrier
/// that began after its request arrived.
void ReplicaControlLoop::begin_round() {
    if (in_round_ || pending_leases_.empty()) return;
    const auto at = now();
    // The next request from any peer starts the round.
    if (at - round_began_ < kLeaseRoundInterval && !is_polling_faster(at)) return;
    round_began_ = at;
    in_round_ = true;
    auto requests = std::make_shared<std::vector<PendingLease>>(std::exchange(pending_leases_, {}));
    deps_.consensus->barrier(Deadline::after(kControlCallTimeout),
                             [this, requests, term = term_](const Result<std::uint64_t>& index) {
                                 const bool posted = post([this, requests, term, index] {
                                     in_round_ = false;
                                     end_round(term, index, std::move(*requests));
                                     begin_round();
                                 });
                                 if (posted) return;
                                 // The queue is full. The next heartbeat starts another round.
                                 in_round_ = false;
                                 reject(std::move(*requests));
                             });
}

void ReplicaControlLoop::end_round(std::uint64_t term, const Result<std::uint64_t>& index,
                                   std::vector<PendingLease> requests) {
    // If the term is the same at both ends, this peer was leader throughout the round.
    const auto status = deps_.consensus->status();
    const bool still_leader =
        controller_ && term_ == term && is_raft_leader(status) && status.term == term;
    if (!still_leader || !index.ok()) return reject(std::move(requests));
    leadership_confirmed_at_ = now();
    const auto published = deps_.consensus->published();
    // The status may lag behind the published index, which local_lease_remaining() relies on.
    const auto commit = std::max({*index, status.commit, published->index});
    const auto& members = published->state.peers();
    for (auto& pending : requests) {
        LeaseResponse response;
        response.has_timestamps = pending.has_timestamps;
        if (pending.has_timestamps) response.time = deps_.directory->time().now();
        if (members.contains(pending.from))
            response.grant = controller_->grant(pending.request, commit, now());
        if (response.grant) granted_[pending.from] = now();
        pending.reply(response);
    }
}

void ReplicaControlLoop::lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply) {
    const auto leader = deps_.consensus->status().leader;
    if (leader == deps_.self) return local_lease_remaining(peer, index, std::move(reply));
    replica_calls::kLeaseRemaining.call(
        *deps_.calls, leader, {peer, index}, Deadline::after(kControlCallTimeout),
        [reply = std::move(reply)](const Result<NumberResponse>& ms) mutable {
            if (!ms.ok()) return reply(ms.error());
            reply(Duration(
                std::chrono::milliseconds(std::min<std::uint64_t>(ms->value, UINT32_MAX))));
        });
}

/// Once the entry is applied here, every later grant requires it, so only earlier grants count.
void ReplicaControlLoop::local_lease_remaining(PeerId peer, std::uint64_t index,
                                               Reply<Duration> reply) {
    const auto shared = std::make_shared<Reply<Duration>>(std::move(reply));
    const auto respond = [this, peer, shared] {
        const auto status = deps_.consensus->status();
        if (!controller_ || !is_raft_leader(status) || status.term != term_)
            return (*shared)(not_leader_error());
        // The previous leader may have granted a lease just before the election.
        const auto last = granted_.contains(peer) ? granted_.at(peer) : elected_;
        (*shared)(std::max(last + replication::kLeaseDurationWithDrift - now(), Duration::zero()));
    };
    deps_.consensus->wait_applied(index, Deadline::after(kControlCallTimeout),
                                  [this, shared, respond](const Result<std::uint64_t>& applied) {
                                      if (!applied.ok() || !post(respond))
                                          (*shared)(not_leader_error());
                                  });
}

void ReplicaControlLoop::propose(const ShardChange& change) {
    const auto outbox = outbox_.lock();
    if (outbox->size() >= kOutboxMax) return;
    if (outbox->empty()) post([this] { flush(); });
    outbox->push_back(change);
}

void ReplicaControlLoop::flush() {
    auto changes = std::exchange(*outbox_.lock(), {});
    if (changes.empty()) return;
    if (controller_) return process_proposals(changes);
    const auto leader = deps_.consensus->status().leader;
    if (leader == PeerId() || leader == deps_.self) return;
    replica_calls::kPropose.call(
        *deps_.calls, leader, {std::move(changes)}, Deadline::after(kControlCallTimeout),
        [](const Result<NoFields>& done) {
            ignore_result(done, "the replica repeats its proposal until it is applied");
        });
}

void ReplicaControlLoop::process_proposals(const std::vector<ShardChange>& changes) {
    if (!controller_) return;
    controller_->on_proposals(changes, table());
    control();
}

const ReplicaSetTable& ReplicaControlLoop::table() {
    const auto published = deps_.consensus->published();
    if (table_source_ == published) return table_;
    const bool same =
        table_source_ && &table_source_->state.collections() == &published->state.collections();
    if (!same) {
        table_.sets.clear();
        names_.clear();
        for (const auto& [name, record] : published->state.collections()) {
            names_[record->uid] = name;
            for (const auto& placement : record->shards)
                table_.sets.emplace(
                    GlobalShardId{record->uid, record->incarnation, placement.shard},
                    placement.set);
        }
    }
    table_source_ = published;
    table_.index = published->index;
    return table_;
}

void ReplicaControlLoop::control() {
    if (!controller_ || now() - leadership_confirmed_at_ > kLeadershipProofTtl) return;
    resolve_unknown_outcomes();
    for (;;) {
        const auto changes = controller_->next(table(), connection_refused_, now());
        if (changes.empty()) return;
        propose_entry(changes);
    }
}

/// REQUIRES: table_ is the one for which the controller chose the changes.
void ReplicaControlLoop::propose_entry(const std::vector<ShardChange>& changes) {
    meta::ChangeReplicas entry;
    entry.lease_term = term_;
    for (const auto& [shard, change] : changes) {
        const auto& set = table_.sets.at(shard);
        const auto event = describe_failover_event(
            set, change, controller_->views_of(shard, set, connection_refused_, now()),
            deps_.controller.limits);
        log_info("cluster", event.name, "collection={:?} shard={} {}", names_[shard.uid],
                 shard.shard.value, event.fields);
        entry.changes.push_back({names_[shard.uid], shard.incarnation, shard.shard, change});
    }
    deps_.consensus->propose(
        std::move(entry), Deadline::after(kSetChangeTimeout),
        [this, changes, term = term_](const Result<bool>& done) {
            post([this, changes, term, done] { end_entry(term, changes, done); });
        });
}

void ReplicaControlLoop::balance() {
    const auto at = now();
    if (!controller_ || at - leadership_confirmed_at_ > kLeadershipProofTtl ||
        at - last_rebalance_ < kRebalanceInterval)
        return;
    last_rebalance_ = at;
    std::map<PeerId, ShardChanges> by_primary;
    for (const auto& move : controller_->plan_rebalance(table(), connection_refused_, at)) {
        by_primary[move.from].changes.push_back(
            {move.shard, {.kind = replication::ChangeKind::kPromote, .peer = move.to}});
    }
    for (const auto& [peer, request] : by_primary) {
        if (peer == deps_.self) {
            deps_.directory->transfer_leadership(request.changes);
            continue;
        }
        replica_calls::kTransferLeadership.call(
            *deps_.calls, peer, request, Deadline::after(kControlCallTimeout),
            [](const Result<NoFields>& done) { ignore_result(done, "the balancer plans again"); });
    }
}

/// Once a no-op entry is applied, every earlier entry with an unknown outcome has either committed
/// or never will: those proposals ended before the no-op, so none can enter this leader's log
/// later.
void ReplicaControlLoop::resolve_unknown_outcomes() {
    auto numbers = controller_->unresolved_holds();
    if (numbers.empty() || resolving_.exchange(true)) return;
    deps_.consensus->propose(
        meta::NoOp{}, Deadline::after(kSetChangeTimeout),
        [this, numbers = std::move(numbers), term = term_](const Result<bool>& done) {
            const bool posted = post([this, numbers, term, known = done.ok()] {
                resolving_ = false;
                if (known && controller_ && term_ == term)
                    controller_->resolve_holds(numbers, table());
            });
            if (!posted) resolving_ = false;
        });
}

void ReplicaControlLoop::end_entry(std::uint64_t term, const std::vector<ShardChange>& changes,
                                   const Result<bool>& done) {
    if (!done.ok()) {
        for (const auto& [shard, change] : changes)
            log_info("cluster", "replica_set_change_unconfirmed",
                     "collection={:?} shard={} peer={} error={:?}", names_[shard.uid],
                     shard.shard.value, change.peer.value, done.error().message);
    }
    if (!controller_ || term_ != term) return;
    if (done.ok()) {
        const auto adopted = std::count_if(changes.begin(), changes.end(), [](const auto& item) {
            return item.change.kind == replication::ChangeKind::kForcePromote &&
                   item.change.epoch_floor != Epoch(0);
        });
        if (adopted > 0)
            counter("qdrantd_cluster_adoptions_total",
                    "Shards whose degraded primary was adopted as the regular primary.")
                .add(static_cast<std::uint64_t>(adopted));
        controller_->on_applied(changes, table());
    } else {
        controller_->outcome_unknown(changes);
    }
    control();
}

}  // namespace qdrantd::cluster
