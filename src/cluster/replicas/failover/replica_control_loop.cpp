// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>

#include <algorithm>

#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/meta/feature_version.hpp>
#include <qdrantd/replication/describe.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kOutboxMax = 4096;
constexpr std::size_t kPendingRequestsMax = 1024;
constexpr auto kCallTime = std::chrono::seconds(1);
constexpr auto kEntryTime = std::chrono::seconds(5);
/// Beyond this a leader does not decide who is silent: it may be the one that is cut off.
constexpr auto kProofLasts = std::chrono::milliseconds(1500);
constexpr auto kMajorityToldEvery = std::chrono::seconds(2);
constexpr auto kBalanceEvery = std::chrono::seconds(1);
/// Peers ask for leases at times of their own. One round is for all that asked meanwhile, which
/// takes half of the messages, and leaves a lease that was asked for in time half a second.
constexpr auto kRoundEvery = replication::kLeaseRenewalInterval / 2;
/// Without a majority for so long, a copy may have taken writes alone.
constexpr auto kMayStandIn = std::chrono::seconds(3);
/// A peer that did nothing for so long was stopped.
constexpr auto kAway = std::chrono::seconds(1);
/// For so long after a copy came back, or was changed, its next change is looked for more often.
constexpr auto kHurry = std::chrono::seconds(2);
constexpr Duration kStepEvery = std::chrono::milliseconds(5);
/// Or so many times as long as a step takes, where there are many shards.
constexpr int kPauseOfStep = 4;

TimePoint now() { return SystemClock::instance().now(); }

Error not_leading() { return {ErrorCode::kUnavailable, "this peer does not lead the consensus"}; }

bool leads(const consensus::ConsensusStatus& status) { return status.role == raft::Role::kLeader; }

}  // namespace

ReplicaControlLoop::ReplicaControlLoop(const Dependencies& parts)
    : deps_(parts), pool_({.name = "replicas", .threads = 1, .queue_capacity = 10'000}) {}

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
    for (auto& one : pending_leases_)
        one.reply(not_leading());
    pending_leases_.clear();
}

bool ReplicaControlLoop::post(Task task) { return !stopped_ && pool_.post(std::move(task)).ok(); }

void ReplicaControlLoop::poll_faster() {
    const std::lock_guard lock(mutex_);
    const auto at = now();
    const bool slow = at - fast_polling_ >= kHurry;
    fast_polling_ = at;
    // Where the timer has begun its task, that sets the next one.
    if (slow && Timer::instance().cancel(timer_)) set_timer(at);
}

bool ReplicaControlLoop::is_polling_faster(TimePoint at) {
    const std::lock_guard lock(mutex_);
    return at - fast_polling_ < kHurry;
}

void ReplicaControlLoop::begin_shutdown() {
    deps_.directory->lease().begin_shutdown();
    poll_faster();
}

void ReplicaControlLoop::schedule() {
    const std::lock_guard lock(mutex_);
    set_timer(now());
}

/// With the lock held.
void ReplicaControlLoop::set_timer(TimePoint at) {
    if (stopped_) return;
    const bool hurries = at - fast_polling_ < kHurry;
    const Duration pause = hurries ? std::clamp<Duration>(kPauseOfStep * step_duration_.load(),
                                                          kStepEvery, replication::kLeaseRenewalInterval)
                                   : replication::kLeaseRenewalInterval;
    // A turn that finds the lane full is left out.
    timer_ = Timer::instance().after(pause, [this, hurries] {
        post([this, hurries] {
            if (!hurries || now() - last_tick_ >= replication::kLeaseRenewalInterval - kStepEvery / 2) {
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
    // This peer was stopped or cut off: its copies have something to catch up with. A new leader
    // has to hear of them, and one that is lost is followed by another soon.
    const bool other_leader = std::exchange(leader_, status.leader) != status.leader;
    if (at - last_tick_ >= kAway || other_leader) poll_faster();
    last_tick_ = at;
    if (quorum_available_.exchange(majority) != majority || at - quorum_reported_at_ >= kMajorityToldEvery) {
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
    const bool most_refuse = static_cast<std::size_t>(refusing) * 2 >= members.size();
    const bool leader_known = leader_responded_->exchange(false);
    if (leader_known) leader_responded_at_ = at;
    deps_.directory->set_feature_version(published->state.feature_version());
    const bool alone = quorum_loss_.tick(leader_known, refusing > 0 && most_refuse);
    if (quorum_lost_.exchange(alone) != alone)
        log_info("cluster", alone ? "cut_off_from_majority" : "majority_is_back", "refusing={}",
                 refusing);
    if (deps_.on_quorum_status) deps_.on_quorum_status(leader_known, alone);
}

bool ReplicaControlLoop::cut_off() const {
    return quorum_lost_.load(std::memory_order_relaxed) &&
           !deps_.directory->lease().may_serve(deps_.directory->applied(),
                                                SystemClock::boot_now());
}

void ReplicaControlLoop::follow_leadership(const consensus::ConsensusStatus& status, TimePoint at) {
    if (!leads(status)) {
        controller_.reset();
        for (auto& one : std::exchange(pending_leases_, {}))
            one.reply(not_leading());
        return;
    }
    if (controller_ && term_ == status.term) return;
    term_ = status.term;
    const auto feature_version = deps_.consensus->published()->state.feature_version();
    const bool awaits_reports =
        feature_version >= meta::kFeatureVersionDegradedWrites && (!leader_responded_at_ || at - *leader_responded_at_ >= kMayStandIn);
    controller_.emplace(at, deps_.controller, awaits_reports);
    elected_ = now();
    granted_.clear();
    leadership_confirmed_at_ = {};
    log_debug("cluster", "controls_replicas", "term={} hears_first={}", term_, awaits_reports);
}

void ReplicaControlLoop::report(const consensus::ConsensusStatus& status) {
    auto& lease = deps_.directory->lease();
    auto& time = deps_.directory->time();
    auto standing = lease.make_request(deps_.directory->reports(), status.term, deps_.directory->applied(),
                              SystemClock::boot_now());
    standing.has_timestamps = deps_.directory->has_timestamps();
    standing.time = time.advertised(SystemClock::boot_now());
    if (status.leader == PeerId()) {
        lease.on_report_lost();
        return;
    }
    *reported_ = true;
    Reply<std::string> on_answer = [reported = reported_, leader_known = leader_responded_, &lease,
                                    &time](const Result<std::string>& answer) {
        *reported = false;
        const auto advertised =
            answer.ok() ? decode_lease_response(*answer) : Result<LeaseResponse>(answer.error());
        if (!advertised.ok()) return lease.on_report_lost();
        *leader_known = true;
        time.observe(advertised->time, SystemClock::boot_now());
        if (advertised->grant) lease.on_grant(*advertised->grant, SystemClock::boot_now());
    };
    if (status.leader == deps_.self) {
        process_report(deps_.self, standing, std::move(on_answer));
    } else {
        deps_.calls->call(status.leader, CallKind::kReport, encode(standing, standing.has_timestamps),
                           Deadline::after(kCallTime), std::move(on_answer));
    }
}

void ReplicaControlLoop::handle_report(PeerId from, const std::string& body, Reply<std::string> reply) {
    auto standing = decode_peer_heartbeat(body);
    if (!standing.ok()) return reply(std::move(standing).error());
    auto held = std::make_shared<Reply<std::string>>(std::move(reply));
    const bool posted = post([this, from, held, standing = std::move(*standing)] {
        process_report(from, standing, std::move(*held));
    });
    if (!posted) (*held)(not_leading());
}

void ReplicaControlLoop::process_report(PeerId from, const PeerHeartbeat& standing, Reply<std::string> reply) {
    if (!controller_ || standing.lease.peer != from || pending_leases_.size() >= kPendingRequestsMax)
        return reply(not_leading());
    if (controller_->on_report(from, standing, table(), now())) poll_faster();
    deps_.directory->time().observe(standing.time, SystemClock::boot_now());
    pending_leases_.push_back({from, standing.lease, standing.has_timestamps, std::move(reply)});
    begin_round();
}

/// Requests that come during a round wait for the next one: a grant needs a round that began after
/// its request came.
void ReplicaControlLoop::begin_round() {
    if (in_round_ || pending_leases_.empty()) return;
    const auto at = now();
    // The next request, of whomever, begins it.
    if (at - round_began_ < kRoundEvery && !is_polling_faster(at)) return;
    round_began_ = at;
    in_round_ = true;
    auto asked = std::make_shared<std::vector<PendingLease>>(std::exchange(pending_leases_, {}));
    deps_.consensus->barrier(Deadline::after(kCallTime),
                              [this, asked, term = term_](const Result<std::uint64_t>& index) {
                                  const bool posted = post([this, asked, term, index] {
                                      in_round_ = false;
                                      end_round(term, index, std::move(*asked));
                                      begin_round();
                                  });
                                  if (posted) return;
                                  // The lane is full: the next report begins another round.
                                  in_round_ = false;
                                  for (auto& one : *asked)
                                      one.reply(not_leading());
                              });
}

void ReplicaControlLoop::end_round(std::uint64_t term, const Result<std::uint64_t>& index,
                            std::vector<PendingLease> asked) {
    // The same term at both ends: this peer led throughout, so the round was its own.
    const auto status = deps_.consensus->status();
    const bool leader_known = controller_ && term_ == term && leads(status) && status.term == term;
    if (!leader_known || !index.ok()) {
        for (auto& one : asked)
            one.reply(not_leading());
        return;
    }
    leadership_confirmed_at_ = now();
    const auto published = deps_.consensus->published();
    // The status may lag behind the published index, which handle_lease_remaining() relies on.
    const auto commit = std::max({*index, status.commit, published->index});
    const auto& members = published->state.peers();
    for (auto& one : asked) {
        LeaseResponse answer;
        answer.time = deps_.directory->time().now();
        if (members.contains(one.from))
            answer.grant = controller_->grant(one.request, commit, now());
        if (answer.grant) granted_[one.from] = now();
        one.reply(encode(answer, one.has_timestamps));
    }
}

void ReplicaControlLoop::lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply) {
    std::string body;
    ByteWriter out(body);
    out.u64(peer.value);
    out.varint(index);
    Reply<std::string> decode = [reply =
                                     std::move(reply)](const Result<std::string>& answer) mutable {
        const auto ms = answer.ok() ? decode_number_response(*answer) : Result<std::uint64_t>(answer.error());
        if (!ms.ok()) return reply(ms.error());
        reply(Duration(std::chrono::milliseconds(std::min<std::uint64_t>(*ms, UINT32_MAX))));
    };
    const auto leader = deps_.consensus->status().leader;
    if (leader == deps_.self) return handle_lease_remaining(body, std::move(decode));
    deps_.calls->call(leader, CallKind::kLeaseRemaining, std::move(body),
                       Deadline::after(kCallTime), std::move(decode));
}

/// Once the entry is applied here, every later grant requires it, so only earlier grants count.
void ReplicaControlLoop::handle_lease_remaining(const std::string& body, Reply<std::string> reply) {
    ByteReader in(body);
    const PeerId peer(in.u64());
    const auto index = in.varint();
    if (!in.ok())
        return reply(Error{ErrorCode::kFormat, "malformed lease query from another peer"});
    const auto held = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto answer = [this, peer, held] {
        const auto status = deps_.consensus->status();
        if (!controller_ || !leads(status) || status.term != term_) return (*held)(not_leading());
        // The previous leader may have granted a lease just before the election.
        const auto last = granted_.contains(peer) ? granted_.at(peer) : elected_;
        const auto left = std::max(last + replication::kLeaseDurationWithDrift - now(), Duration::zero());
        (*held)(encode_number_response(static_cast<std::uint64_t>(
            std::chrono::ceil<std::chrono::milliseconds>(left).count())));
    };
    deps_.consensus->wait_applied(index, Deadline::after(kCallTime),
                                   [this, held, answer](const Result<std::uint64_t>& applied) {
                                       if (!applied.ok() || !post(answer)) (*held)(not_leading());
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
    deps_.calls->call(leader, CallKind::kPropose, encode(changes), Deadline::after(kCallTime),
                       [](const Result<std::string>& done) {
                           ignore_result(done, "a copy repeats it until it is done");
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
    const bool same = table_source_ && &table_source_->state.collections() == &published->state.collections();
    if (!same) {
        table_.sets.clear();
        names_.clear();
        for (const auto& [name, record] : published->state.collections()) {
            names_[record->uid] = name;
            for (const auto& placement : record->shards)
                table_.sets.emplace(GlobalShardId{record->uid, record->incarnation, placement.shard},
                                    placement.set);
        }
    }
    table_source_ = published;
    table_.index = published->index;
    return table_;
}

void ReplicaControlLoop::control() {
    if (!controller_ || now() - leadership_confirmed_at_ > kProofLasts) return;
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
            log_info("cluster", "set_change", "collection={:?} shard={} change=\"{}\"",
                     names_[shard.uid], shard.shard.value, replication::describe(change));
            entry.changes.push_back({names_[shard.uid], shard.incarnation, shard.shard, change});
        }
        deps_.consensus->propose(
            std::move(entry), Deadline::after(kEntryTime),
            [this, changes, term = term_](const Result<bool>& done) {
                if (!done.ok())
                    log_info("cluster", "set_change_unknown", "error={:?}", done.error().message);
                post([this, changes, term, known = done.ok()] { end_entry(term, changes, known); });
            });
    }
}

void ReplicaControlLoop::balance() {
    const auto at = now();
    if (!controller_ || at - leadership_confirmed_at_ > kProofLasts || at - last_rebalance_ < kBalanceEvery) return;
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
        deps_.calls->call(
            peer, CallKind::kTransferLeadership, encode(wanted), Deadline::after(kCallTime),
            [](const Result<std::string>& begun) { ignore_result(begun, "looked at again"); });
    }
}

/// An entry behind those in doubt tells whether they came. They ended before it is proposed, so
/// that none of them can get into this leader's log after it.
void ReplicaControlLoop::resolve_unknown_outcomes() {
    auto numbers = controller_->unresolved_holds();
    if (numbers.empty() || resolving_.exchange(true)) return;
    deps_.consensus->propose(
        meta::NoOp{}, Deadline::after(kEntryTime),
        [this, numbers = std::move(numbers), term = term_](const Result<bool>& done) {
            const bool posted = post([this, numbers, term, known = done.ok()] {
                resolving_ = false;
                if (known && controller_ && term_ == term) controller_->resolve_holds(numbers, table());
            });
            if (!posted) resolving_ = false;
        });
}

void ReplicaControlLoop::end_entry(std::uint64_t term, const std::vector<ShardChange>& changes,
                            bool known) {
    if (!controller_ || term_ != term) return;
    if (known) {
        const auto adopted = std::count_if(changes.begin(), changes.end(), [](const auto& one) {
            return one.change.kind == replication::ChangeKind::kForcePromote &&
                   one.change.epoch_floor != Epoch(0);
        });
        if (adopted > 0)
            counter("qdrantd_cluster_adoptions_total",
                    "Shards whose line is what one copy took without a majority.")
                .add(static_cast<std::uint64_t>(adopted));
        controller_->on_applied(changes, table());
    } else {
        controller_->outcome_unknown(changes);
    }
    control();
}

}  // namespace qdrantd::cluster
