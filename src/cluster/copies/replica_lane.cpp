// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/replica_lane.hpp>

#include <algorithm>

#include <qdrantd/cluster/calls/shard_call.hpp>
#include <qdrantd/common/bytes.hpp>
#include <qdrantd/common/log.hpp>
#include <qdrantd/common/metrics.hpp>
#include <qdrantd/meta/metadata_level.hpp>
#include <qdrantd/replication/describe.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kOutboxMax = 4096;
constexpr std::size_t kAskedMax = 1024;
constexpr auto kCallTime = std::chrono::seconds(1);
constexpr auto kEntryTime = std::chrono::seconds(5);
/// Beyond this a leader does not decide who is silent: it may be the one that is cut off.
constexpr auto kProofLasts = std::chrono::milliseconds(1500);
constexpr auto kMajorityToldEvery = std::chrono::seconds(2);
constexpr auto kBalanceEvery = std::chrono::seconds(1);
/// Peers ask for leases at times of their own. One round is for all that asked meanwhile, which
/// takes half of the messages, and leaves a lease that was asked for in time half a second.
constexpr auto kRoundEvery = replication::kAskEvery / 2;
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

ReplicaLane::ReplicaLane(const Parts& parts)
    : parts_(parts), pool_({.name = "replicas", .threads = 1, .queue_capacity = 10'000}) {}

void ReplicaLane::start() {
    hurry();
    schedule();
}

void ReplicaLane::stop() {
    if (stopped_.exchange(true)) return;
    {
        const std::lock_guard lock(mutex_);
        Timer::instance().cancel(timer_);
    }
    pool_.stop();
    for (auto& one : asked_)
        one.reply(not_leading());
    asked_.clear();
}

bool ReplicaLane::post(Task task) { return !stopped_ && pool_.post(std::move(task)).ok(); }

void ReplicaLane::hurry() {
    const std::lock_guard lock(mutex_);
    const auto at = now();
    const bool slow = at - hurried_ >= kHurry;
    hurried_ = at;
    // Where the timer has begun its task, that sets the next one.
    if (slow && Timer::instance().cancel(timer_)) set_timer(at);
}

bool ReplicaLane::is_hurried(TimePoint at) {
    const std::lock_guard lock(mutex_);
    return at - hurried_ < kHurry;
}

void ReplicaLane::leave() {
    parts_.directory->lease().leave();
    hurry();
}

void ReplicaLane::schedule() {
    const std::lock_guard lock(mutex_);
    set_timer(now());
}

/// With the lock held.
void ReplicaLane::set_timer(TimePoint at) {
    if (stopped_) return;
    const bool hurries = at - hurried_ < kHurry;
    const Duration pause = hurries ? std::clamp<Duration>(kPauseOfStep * step_took_.load(),
                                                          kStepEvery, replication::kAskEvery)
                                   : replication::kAskEvery;
    // A turn that finds the lane full is left out.
    timer_ = Timer::instance().after(pause, [this, hurries] {
        post([this, hurries] {
            if (!hurries || now() - turned_ >= replication::kAskEvery - kStepEvery / 2) {
                turn();
            } else {
                step();
            }
        });
        schedule();
    });
}

void ReplicaLane::step() {
    const auto begin = now();
    const auto status = parts_.consensus->status();
    follow_leadership(status, begin);
    if (!*reported_) report(status);
    control();
    step_took_ = now() - begin;
}

void ReplicaLane::turn() {
    const auto status = parts_.consensus->status();
    const auto at = now();
    const bool majority = status.leader != PeerId();
    // This peer was stopped or cut off: its copies have something to catch up with. A new leader
    // has to hear of them, and one that is lost is followed by another soon.
    const bool other_leader = std::exchange(leader_, status.leader) != status.leader;
    if (at - turned_ >= kAway || other_leader) hurry();
    turned_ = at;
    if (majority_.exchange(majority) != majority || at - majority_told_ >= kMajorityToldEvery) {
        majority_told_ = at;
        parts_.directory->majority_seen(majority);
    }
    look_for_majority(at);
    follow_leadership(status, at);
    report(status);
    if (parts_.at_turn) parts_.at_turn();
    flush();
    control();
    balance();
}

void ReplicaLane::look_for_majority(TimePoint at) {
    const auto published = parts_.consensus->published();
    const auto& members = published->state.peers();
    const auto refusing = std::count_if(members.begin(), members.end(), [this](const auto& member) {
        return member.first != parts_.self && parts_.calls->refuses(member.first);
    });
    const bool most_refuse = static_cast<std::size_t>(refusing) * 2 >= members.size();
    const bool led = led_->exchange(false);
    if (led) led_at_ = at;
    parts_.directory->follow_level(published->state.level());
    const bool alone = alone_.turn(led, refusing > 0 && most_refuse);
    if (cut_off_.exchange(alone) != alone)
        log_info("cluster", alone ? "cut_off_from_majority" : "majority_is_back", "refusing={}",
                 refusing);
    if (parts_.on_majority) parts_.on_majority(led, alone);
}

bool ReplicaLane::cut_off() const {
    return cut_off_.load(std::memory_order_relaxed) &&
           !parts_.directory->lease().may_serve(parts_.directory->applied(),
                                                SystemClock::boot_now());
}

void ReplicaLane::follow_leadership(const consensus::ConsensusStatus& status, TimePoint at) {
    if (!leads(status)) {
        controller_.reset();
        for (auto& one : std::exchange(asked_, {}))
            one.reply(not_leading());
        return;
    }
    if (controller_ && term_ == status.term) return;
    term_ = status.term;
    const auto level = parts_.consensus->published()->state.level();
    const bool hears_first =
        level >= meta::kLevelOfStandIns && (!led_at_ || at - *led_at_ >= kMayStandIn);
    controller_.emplace(at, parts_.controller, hears_first);
    elected_ = now();
    granted_.clear();
    proved_ = {};
    log_debug("cluster", "controls_replicas", "term={} hears_first={}", term_, hears_first);
}

void ReplicaLane::report(const consensus::ConsensusStatus& status) {
    auto& lease = parts_.directory->lease();
    auto& time = parts_.directory->time();
    auto standing = lease.ask(parts_.directory->reports(), status.term, parts_.directory->applied(),
                              SystemClock::boot_now());
    standing.timed = parts_.directory->timed();
    standing.time = time.told(SystemClock::boot_now());
    if (status.leader == PeerId()) {
        lease.lost();
        return;
    }
    *reported_ = true;
    Reply<std::string> on_answer = [reported = reported_, led = led_, &lease,
                                    &time](const Result<std::string>& answer) {
        *reported = false;
        const auto told =
            answer.ok() ? decode_lease_answer(*answer) : Result<LeaseAnswer>(answer.error());
        if (!told.ok()) return lease.lost();
        *led = true;
        time.heard(told->time, SystemClock::boot_now());
        if (told->grant) lease.on_grant(*told->grant, SystemClock::boot_now());
    };
    if (status.leader == parts_.self) {
        take_report(parts_.self, standing, std::move(on_answer));
    } else {
        parts_.calls->call(status.leader, CallKind::kReport, encode(standing, standing.timed),
                           Deadline::after(kCallTime), std::move(on_answer));
    }
}

void ReplicaLane::answer_report(PeerId from, const std::string& body, Reply<std::string> reply) {
    auto standing = decode_standing(body);
    if (!standing.ok()) return reply(std::move(standing).error());
    auto held = std::make_shared<Reply<std::string>>(std::move(reply));
    const bool posted = post([this, from, held, standing = std::move(*standing)] {
        take_report(from, standing, std::move(*held));
    });
    if (!posted) (*held)(not_leading());
}

void ReplicaLane::take_report(PeerId from, const PeerStanding& standing, Reply<std::string> reply) {
    if (!controller_ || standing.lease.peer != from || asked_.size() >= kAskedMax)
        return reply(not_leading());
    if (controller_->on_report(from, standing, table(), now())) hurry();
    parts_.directory->time().heard(standing.time, SystemClock::boot_now());
    asked_.push_back({from, standing.lease, standing.timed, std::move(reply)});
    begin_round();
}

/// Requests that come during a round wait for the next one: a grant needs a round that began after
/// its request came.
void ReplicaLane::begin_round() {
    if (in_round_ || asked_.empty()) return;
    const auto at = now();
    // The next request, of whomever, begins it.
    if (at - round_began_ < kRoundEvery && !is_hurried(at)) return;
    round_began_ = at;
    in_round_ = true;
    auto asked = std::make_shared<std::vector<Asked>>(std::exchange(asked_, {}));
    parts_.consensus->barrier(Deadline::after(kCallTime),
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

void ReplicaLane::end_round(std::uint64_t term, const Result<std::uint64_t>& index,
                            std::vector<Asked> asked) {
    // The same term at both ends: this peer led throughout, so the round was its own.
    const auto status = parts_.consensus->status();
    const bool led = controller_ && term_ == term && leads(status) && status.term == term;
    if (!led || !index.ok()) {
        for (auto& one : asked)
            one.reply(not_leading());
        return;
    }
    proved_ = now();
    const auto published = parts_.consensus->published();
    // The status may lag behind the published index, which answer_lease_remaining() relies on.
    const auto commit = std::max({*index, status.commit, published->index});
    const auto& members = published->state.peers();
    for (auto& one : asked) {
        LeaseAnswer answer;
        answer.time = parts_.directory->time().now();
        if (members.contains(one.from))
            answer.grant = controller_->grant(one.request, commit, now());
        if (answer.grant) granted_[one.from] = now();
        one.reply(encode(answer, one.timed));
    }
}

void ReplicaLane::lease_remaining(PeerId peer, std::uint64_t index, Reply<Duration> reply) {
    std::string body;
    ByteWriter out(body);
    out.u64(peer.value);
    out.varint(index);
    Reply<std::string> decode = [reply =
                                     std::move(reply)](const Result<std::string>& answer) mutable {
        const auto ms = answer.ok() ? read_number(*answer) : Result<std::uint64_t>(answer.error());
        if (!ms.ok()) return reply(ms.error());
        reply(Duration(std::chrono::milliseconds(std::min<std::uint64_t>(*ms, UINT32_MAX))));
    };
    const auto leader = parts_.consensus->status().leader;
    if (leader == parts_.self) return answer_lease_remaining(body, std::move(decode));
    parts_.calls->call(leader, CallKind::kLeaseRemaining, std::move(body),
                       Deadline::after(kCallTime), std::move(decode));
}

/// Once the entry is applied here, every later grant requires it, so only earlier grants count.
void ReplicaLane::answer_lease_remaining(const std::string& body, Reply<std::string> reply) {
    ByteReader in(body);
    const PeerId peer(in.u64());
    const auto index = in.varint();
    if (!in.ok())
        return reply(Error{ErrorCode::kFormat, "malformed lease query from another peer"});
    const auto held = std::make_shared<Reply<std::string>>(std::move(reply));
    const auto answer = [this, peer, held] {
        const auto status = parts_.consensus->status();
        if (!controller_ || !leads(status) || status.term != term_) return (*held)(not_leading());
        // The previous leader may have granted a lease just before the election.
        const auto last = granted_.contains(peer) ? granted_.at(peer) : elected_;
        const auto left = std::max(last + replication::kLeaseOutside - now(), Duration::zero());
        (*held)(number_bytes(static_cast<std::uint64_t>(
            std::chrono::ceil<std::chrono::milliseconds>(left).count())));
    };
    parts_.consensus->wait_applied(index, Deadline::after(kCallTime),
                                   [this, held, answer](const Result<std::uint64_t>& applied) {
                                       if (!applied.ok() || !post(answer)) (*held)(not_leading());
                                   });
}

void ReplicaLane::propose(const ShardChange& change) {
    bool first = false;
    {
        const std::lock_guard lock(mutex_);
        if (outbox_.size() >= kOutboxMax) return;
        first = outbox_.empty();
        outbox_.push_back(change);
    }
    if (first) post([this] { flush(); });
}

void ReplicaLane::flush() {
    std::vector<ShardChange> changes;
    {
        const std::lock_guard lock(mutex_);
        changes.swap(outbox_);
    }
    if (changes.empty()) return;
    if (controller_) {
        take_proposals(changes);
        return;
    }
    const auto leader = parts_.consensus->status().leader;
    if (leader == PeerId() || leader == parts_.self) return;
    parts_.calls->call(leader, CallKind::kPropose, encode(changes), Deadline::after(kCallTime),
                       [](const Result<std::string>& done) {
                           ignore_result(done, "a copy repeats it until it is done");
                       });
}

void ReplicaLane::answer_proposals(PeerId /*from*/, const std::string& body,
                                   Reply<std::string> reply) {
    auto changes = decode_shard_changes(body);
    if (!changes.ok()) return reply(std::move(changes).error());
    post([this, changes = std::move(*changes)] { take_proposals(changes); });
    reply(std::string());
}

void ReplicaLane::take_proposals(const std::vector<ShardChange>& changes) {
    if (!controller_) return;
    controller_->on_proposals(changes, table());
    control();
}

const SetTable& ReplicaLane::table() {
    const auto published = parts_.consensus->published();
    if (tabled_ == published) return table_;
    const bool same = tabled_ && &tabled_->state.collections() == &published->state.collections();
    if (!same) {
        table_.sets.clear();
        names_.clear();
        for (const auto& [name, record] : published->state.collections()) {
            names_[record->uid] = name;
            for (const auto& placement : record->shards)
                table_.sets.emplace(ShardName{record->uid, record->incarnation, placement.shard},
                                    placement.set);
        }
    }
    tabled_ = published;
    table_.index = published->index;
    return table_;
}

void ReplicaLane::control() {
    if (!controller_ || now() - proved_ > kProofLasts) return;
    const auto refuses = [this](PeerId peer) {
        return peer != parts_.self && parts_.calls->refuses(peer);
    };
    clear_doubts();
    for (;;) {
        const auto changes = controller_->next(table(), refuses, now());
        if (changes.empty()) return;
        meta::ChangeReplicas entry;
        entry.lease_term = term_;
        for (const auto& [shard, change] : changes) {
            log_info("cluster", "set_change", "collection={:?} shard={} change=\"{}\"",
                     names_[shard.uid], shard.shard.value, replication::describe(change));
            entry.changes.push_back({names_[shard.uid], shard.incarnation, shard.shard, change});
        }
        parts_.consensus->propose(
            std::move(entry), Deadline::after(kEntryTime),
            [this, changes, term = term_](const Result<bool>& done) {
                if (!done.ok())
                    log_info("cluster", "set_change_unknown", "error={:?}", done.error().message);
                post([this, changes, term, known = done.ok()] { end_entry(term, changes, known); });
            });
    }
}

void ReplicaLane::balance() {
    const auto at = now();
    if (!controller_ || at - proved_ > kProofLasts || at - balanced_ < kBalanceEvery) return;
    balanced_ = at;
    const auto refuses = [this](PeerId peer) {
        return peer != parts_.self && parts_.calls->refuses(peer);
    };
    std::map<PeerId, std::vector<ShardChange>> by_peer;
    for (const auto& step : controller_->hand_backs(table(), refuses, at)) {
        ShardChange wanted{step.shard, {}};
        wanted.change.kind = replication::ChangeKind::kPromote;
        wanted.change.peer = step.to;
        by_peer[step.from].push_back(wanted);
    }
    for (const auto& [peer, wanted] : by_peer) {
        if (peer == parts_.self) {
            parts_.directory->hand_over(wanted);
            continue;
        }
        parts_.calls->call(
            peer, CallKind::kHandOver, encode(wanted), Deadline::after(kCallTime),
            [](const Result<std::string>& begun) { ignore_result(begun, "looked at again"); });
    }
}

/// An entry behind those in doubt tells whether they came. They ended before it is proposed, so
/// that none of them can get into this leader's log after it.
void ReplicaLane::clear_doubts() {
    auto numbers = controller_->doubtful();
    if (numbers.empty() || clearing_.exchange(true)) return;
    parts_.consensus->propose(
        meta::Nothing{}, Deadline::after(kEntryTime),
        [this, numbers = std::move(numbers), term = term_](const Result<bool>& done) {
            const bool posted = post([this, numbers, term, known = done.ok()] {
                clearing_ = false;
                if (known && controller_ && term_ == term) controller_->passed(numbers, table());
            });
            if (!posted) clearing_ = false;
        });
}

void ReplicaLane::end_entry(std::uint64_t term, const std::vector<ShardChange>& changes,
                            bool known) {
    if (!controller_ || term_ != term) return;
    if (known) {
        const auto adopted = std::count_if(changes.begin(), changes.end(), [](const auto& one) {
            return one.change.kind == replication::ChangeKind::kForcePromote &&
                   one.change.above != Epoch(0);
        });
        if (adopted > 0)
            counter("qdrantd_cluster_adoptions_total",
                    "Shards whose line is what one copy took without a majority.")
                .add(static_cast<std::uint64_t>(adopted));
        controller_->settled(changes, table());
    } else {
        controller_->in_doubt(changes);
    }
    control();
}

}  // namespace qdrantd::cluster
