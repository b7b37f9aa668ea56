// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>

#include <algorithm>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/replication/describe.hpp>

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

Error not_leader_error() {
    return {ErrorCode::kUnavailable, "this peer is not the consensus leader"};
}

bool is_raft_leader(const consensus::ConsensusStatus& status) {
    return status.role == raft::Role::kLeader;
}

}  // namespace

ReplicaControlLoop::ReplicaControlLoop(const Dependencies& dependencies)
    : deps_(dependencies), pool_({.name = "replicas", .threads = 1, .queue_capacity = 10'000}) {}

void ReplicaControlLoop::start() {
    poll_faster();
    schedule();
}

void ReplicaControlLoop::stop() {
    if (stopped_.exchange(true)) return;
    {
        const std::lock_guard lock(mutex_);
        Timer::instance().cancel(timer_);
    }
    pool_.stop();
    for (auto& pending : pending_leases_)
        pending.reply(not_leader_error());
    pending_leases_.clear();
}

bool ReplicaControlLoop::post(Task task) { return !stopped_ && pool_.post(std::move(task)).ok(); }

void ReplicaControlLoop::poll_faster() {
    const std::lock_guard lock(mutex_);
    const auto at = now();
    const bool slow = at - fast_polling_ >= kFastPollPeriod;
    fast_polling_ = at;
    // If the timer has already fired, its task sets the next timer.
    if (slow && Timer::instance().cancel(timer_)) set_timer(at);
}

bool ReplicaControlLoop::is_polling_faster(TimePoint at) {
    const std::lock_guard lock(mutex_);
    return at - fast_polling_ < kFastPollPeriod;
}

void ReplicaControlLoop::begin_shutdown() {
    deps_.directory->lease().begin_shutdown();
    poll_faster();
}

void ReplicaControlLoop::schedule() {
    const std::lock_guard lock(mutex_);
    set_timer(now());
}

/// Requires the mutex.
void ReplicaControlLoop::set_timer(TimePoint at) {
    if (stopped_) return;
    const bool polls_faster = at - fast_polling_ < kFastPollPeriod;
    const Duration pause =
        polls_faster
            ? std::clamp<Duration>(kFastPollDutyFactor * step_duration_.load(),
                                   kFastPollIntervalMin, replication::kLeaseRenewalInterval)
            : replication::kLeaseRenewalInterval;
    // A tick is skipped if the queue is full.
    timer_ = Timer::instance().after(pause, [this, polls_faster] {
        post([this, polls_faster] {
            if (!polls_faster || now() - last_tick_ >= replication::kLeaseRenewalInterval -
                                                           kFastPollIntervalMin / 2) {
                tick();
            } else {
                step();
            }
        });
        schedule();
    });
}

void ReplicaControlLoop::step() {
    const auto begin = now();
    const auto status = deps_.consensus->status();
    follow_leadership(status, begin);
    if (!*reported_) report(status);
    control();
    step_duration_ = now() - begin;
}

void ReplicaControlLoop::tick() {
    const auto status = deps_.consensus->status();
    const auto at = now();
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
    follow_leadership(status, at);
    report(status);
    if (deps_.on_tick) deps_.on_tick();
    flush();
    control();
    balance();
}

void ReplicaControlLoop::update_quorum_status(TimePoint at) {
    const auto published = deps_.consensus->published();
    const auto& members = published->state.peers();
    const auto refusing = std::count_if(members.begin(), members.end(), [this](const auto& member) {
        return member.first != deps_.self && deps_.calls->connection_refused(member.first);
    });
    const bool majority_down = static_cast<std::size_t>(refusing) * 2 >= members.size();
    const bool leader_known = leader_responded_->exchange(false);
    if (leader_known) leader_responded_at_ = at;
    deps_.directory->set_feature_version(published->state.feature_version());
    const bool lost = quorum_loss_.tick(leader_known, refusing > 0 && majority_down);
    if (quorum_lost_.exchange(lost) != lost)
        log_info("cluster", lost ? "quorum_lost" : "quorum_restored", "refusing={}", refusing);
    if (deps_.on_quorum_status) deps_.on_quorum_status(leader_known, lost);
}

bool ReplicaControlLoop::cut_off() const {
    return quorum_lost_.load(std::memory_order_relaxed) &&
           !deps_.directory->lease().may_serve(deps_.directory->applied(), SystemClock::boot_now());
}

void ReplicaControlLoop::follow_leadership(const consensus::ConsensusStatus& status, TimePoint at) {
    if (!is_raft_leader(status)) {
        controller_.reset();
        for (auto& pending : std::exchange(pending_leases_, {}))
            pending.reply(not_leader_error());
        return;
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

void ReplicaControlLoop::report(const consensus::ConsensusStatus& status) {
    auto& lease = deps_.directory->lease();
    auto& time = deps_.directory->time();
    auto heartbeat = lease.make_request(deps_.directory->reports(), status.term,
                                        deps_.directory->applied(), SystemClock::boot_now());
    heartbeat.has_timestamps = deps_.directory->has_timestamps();
    heartbeat.time = time.advertised(SystemClock::boot_now());
    if (status.leader == PeerId()) {
        lease.on_report_lost();
        return;
    }
    *reported_ = true;
    Reply<std::string> on_response = [reported = reported_, leader_responded = leader_responded_,
                                      &lease, &time](const Result<std::string>& bytes) {
        *reported = false;
        const auto response =
            bytes.ok() ? decode_lease_response(*bytes) : Result<LeaseResponse>(bytes.error());
        if (!response.ok()) return lease.on_report_lost();
        *leader_responded = true;
        time.observe(response->time, SystemClock::boot_now());
        if (response->grant) lease.on_grant(*response->grant, SystemClock::boot_now());
    };
    if (status.leader == deps_.self) {
        process_report(deps_.self, heartbeat, std::move(on_response));
    } else {
        deps_.calls->call(status.leader, CallKind::kReport,
                          encode(heartbeat, heartbeat.has_timestamps),
                          Deadline::after(kControlCallTimeout), std::move(on_response));
    }
}

void ReplicaControlLoop::handle_report(PeerId from, const std::string& body,
                                       Reply<std::string> reply) {
    auto heartbeat = decode_peer_heartbeat(body);
    if (!heartbeat.ok()) return reply(std::move(heartbeat).error());
    auto shared_reply = std::make_shared<Reply<std::string>>(std::move(reply));
    const bool posted = post([this, from, shared_reply, heartbeat = std::move(*heartbeat)] {
        process_report(from, heartbeat, std::move(*shared_reply));
    });
    if (!posted) (*shared_reply)(not_leader_error());
}

void ReplicaControlLoop::process_report(PeerId from, const PeerHeartbeat& heartbeat,
                                        Reply<std::string> reply) {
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
                                 for (auto& pending : *requests)
                                     pending.reply(not_leader_error());
                             });
}

void ReplicaControlLoop::end_round(std::uint64_t term, const Result<std::uint64_t>& index,
                                   std::vector<PendingLease> requests) {
    // If the term is the same at both ends, this peer was leader throughout the round.
    const auto status = deps_.consensus->status();
    const bool still_leader =
        controller_ && term_ == term && is_raft_leader(status) && status.term == term;
    if (!still_leader || !index.ok()) {
        for (auto& pending : requests)
            pending.reply(not_leader_error());
        return;
    }
    leadership_confirmed_at_ = now();
    const auto published = deps_.consensus->published();
    // The status may lag behind the published index, which handle_lease_remaining() relies on.
    const auto commit = std::max({*index, status.commit, published->index});
    const auto& members = published->state.peers();
    for (auto& pending : requests) {
        LeaseResponse response;
        response.time = deps_.directory->time().now();
        if (members.contains(pending.from))
            response.grant = controller_->grant(pending.request, commit, now());
        if (response.grant) granted_[pending.from] = now();
        pending.reply(encode(response, pending.has_timestamps));
    }
}

void ReplicaControlLoop::lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply) {
    std::string body;
    ByteWriter out(body);
    out.u64(peer.value);
    out.varint(index);
    Reply<std::string> decode =
        [reply = std::move(reply)](const Result<std::string>& response) mutable {
            const auto ms = response.ok() ? decode_number_response(*response)
                                          : Result<std::uint64_t>(response.error());
            if (!ms.ok()) return reply(ms.error());
            reply(Duration(std::chrono::milliseconds(std::min<std::uint64_t>(*ms, UINT32_MAX))));
        };
    const auto leader = deps_.consensus->status().leader;
    if (leader == deps_.self) return handle_lease_remaining(body, std::move(decode));
    deps_.calls->call(leader, CallKind::kLeaseRemaining, std::move(body),
                      Deadline::after(kControlCallTimeout), std::move(decode));
}

/// Once the entry is applied here, every later grant requires it, so only earlier grants count.
void ReplicaControlLoop::handle_lease_remaining(const std::string& body, Reply<std::string> reply) {
    ByteReader in(body);
    const PeerId peer(in.u64());
    const auto index = in.varint();
    if (!in.ok())
        return reply(Error{ErrorCode::kFormat, "malformed lease query from another peer"});
    const auto shared_reply = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto respond = [this, peer, shared_reply] {
        const auto status = deps_.consensus->status();
        if (!controller_ || !is_raft_leader(status) || status.term != term_)
            return (*shared_reply)(not_leader_error());
        // The previous leader may have granted a lease just before the election.
        const auto last = granted_.contains(peer) ? granted_.at(peer) : elected_;
        const auto left =
            std::max(last + replication::kLeaseDurationWithDrift - now(), Duration::zero());
        (*shared_reply)(encode_number_response(static_cast<std::uint64_t>(
            std::chrono::ceil<std::chrono::milliseconds>(left).count())));
    };
    deps_.consensus->wait_applied(
        index, Deadline::after(kControlCallTimeout),
        [this, shared_reply, respond](const Result<std::uint64_t>& applied) {
            if (!applied.ok() || !post(respond)) (*shared_reply)(not_leader_error());
        });
}

void ReplicaControlLoop::propose(const ShardChange& change) {
    bool first = false;
    {
        const std::lock_guard lock(mutex_);
        if (outbox_.size() >= kOutboxMax) return;
        first = outbox_.empty();
        outbox_.push_back(change);
    }
    if (first) post([this] { flush(); });
}

void ReplicaControlLoop::flush() {
    std::vector<ShardChange> changes;
    {
        const std::lock_guard lock(mutex_);
        changes.swap(outbox_);
    }
    if (changes.empty()) return;
    if (controller_) {
        process_proposals(changes);
        return;
    }
    const auto leader = deps_.consensus->status().leader;
    if (leader == PeerId() || leader == deps_.self) return;
    deps_.calls->call(leader, CallKind::kPropose, encode(changes),
                      Deadline::after(kControlCallTimeout), [](const Result<std::string>& done) {
                          ignore_result(done,
                                        "the replica repeats its proposal until it is applied");
                      });
}

void ReplicaControlLoop::handle_proposals(PeerId /*from*/, const std::string& body,
                                          Reply<std::string> reply) {
    auto changes = decode_shard_changes(body);
    if (!changes.ok()) return reply(std::move(changes).error());
    post([this, changes = std::move(*changes)] { process_proposals(changes); });
    reply(std::string());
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
    const auto connection_refused = [this](PeerId peer) {
        return peer != deps_.self && deps_.calls->connection_refused(peer);
    };
    resolve_unknown_outcomes();
    for (;;) {
        const auto changes = controller_->next(table(), connection_refused, now());
        if (changes.empty()) return;
        meta::ChangeReplicas entry;
        entry.lease_term = term_;
        for (const auto& [shard, change] : changes) {
            log_info("cluster", "replica_set_change", "collection={:?} shard={} change=\"{}\"",
                     names_[shard.uid], shard.shard.value, replication::describe(change));
            entry.changes.push_back({names_[shard.uid], shard.incarnation, shard.shard, change});
        }
        deps_.consensus->propose(
            std::move(entry), Deadline::after(kSetChangeTimeout),
            [this, changes, term = term_](const Result<bool>& done) {
                if (!done.ok())
                    log_info("cluster", "replica_set_change_unconfirmed", "error={:?}",
                             done.error().message);
                post([this, changes, term, known = done.ok()] { end_entry(term, changes, known); });
            });
    }
}

void ReplicaControlLoop::balance() {
    const auto at = now();
    if (!controller_ || at - leadership_confirmed_at_ > kLeadershipProofTtl ||
        at - last_rebalance_ < kRebalanceInterval)
        return;
    last_rebalance_ = at;
    const auto connection_refused = [this](PeerId peer) {
        return peer != deps_.self && deps_.calls->connection_refused(peer);
    };
    std::map<PeerId, std::vector<ShardChange>> by_peer;
    for (const auto& step : controller_->plan_rebalance(table(), connection_refused, at)) {
        ShardChange wanted{step.shard, {}};
        wanted.change.kind = replication::ChangeKind::kPromote;
        wanted.change.peer = step.to;
        by_peer[step.from].push_back(wanted);
    }
    for (const auto& [peer, wanted] : by_peer) {
        if (peer == deps_.self) {
            deps_.directory->transfer_leadership(wanted);
            continue;
        }
        deps_.calls->call(peer, CallKind::kTransferLeadership, encode(wanted),
                          Deadline::after(kControlCallTimeout),
                          [](const Result<std::string>& response) {
                              ignore_result(response, "the balancer plans again");
                          });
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
                                   bool known) {
    if (!controller_ || term_ != term) return;
    if (known) {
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
