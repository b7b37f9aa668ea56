// SPDX-License-Identifier: Apache-2.0
#include "cluster/routing/routed_read.hpp"

#include <algorithm>
#include <array>
#include <mutex>
#include <set>

#include <fmt/core.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::cluster {

namespace {

using collection::ShardResponse;
using replication::ReplicaState;

constexpr Duration kSuspicionPeriod = std::chrono::seconds(3);
/// Why an in-sync replica on a partitioned peer cannot serve a read.
constexpr std::string_view kUncommittedTailText =
    "the replica's log has writes that may have been acknowledged but that no majority has "
    "confirmed";
constexpr std::string_view kNoQuorumForReadText =
    "no majority of the cluster's peers is reachable to confirm that the result includes every "
    "write";
/// How long after its start a read keeps waiting for a moving shard.
constexpr Duration kShardMoveWaitMax = std::chrono::seconds(2);

/// When a read may use a replica that cannot prove that it has every acknowledged write.
enum class StaleReadPolicy : std::uint8_t {
    kNever,
    kWhenPartitioned,  // while this peer is partitioned from the majority
    kAfterFirstRound,  // for results that are estimates anyway
};

enum class ReadPlan : std::uint8_t {
    kInSync,            // the in-sync replicas
    kResponsiveInSync,  // the in-sync replicas that have not failed recently
    kStale,             // all replicas, the in-sync ones first
};

/// The outcome of the attempts of one read.
struct ReadFailures {
    std::set<PeerId> attempted;
    std::map<PeerId, std::string> failures;  // the latest failure of each replica
    std::optional<Error> last;
};

/// Returns the replicas to try, in order: the local one, the primary, then the others. A non-zero
/// `affinity` sets the order instead (see collection::ReadOptions).
std::vector<PeerId> plan_read(ReplicaRouter::Shared& shared, ReadPlan plan, std::uint64_t affinity,
                              TimePoint now) {
    const auto& deps = shared.deps;
    const auto set = deps.set();
    std::vector<PeerId> members;
    std::vector<PeerId> others;  // lagging replicas, the last resort
    for (const auto& replica : set->replicas) {
        if (replica.state == ReplicaState::kDropped || replica.state == ReplicaState::kListener)
            continue;
        (replica.in_sync ? members : others).push_back(replica.peer);
    }
    std::erase_if(members, [&](PeerId peer) { return is_unresponsive(deps, peer); });
    std::erase_if(others, [&](PeerId peer) { return is_unresponsive(deps, peer); });
    std::map<PeerId, TimePoint> suspects;
    if (set->replicas.size() > 1) suspects = *shared.suspects.read();
    const auto is_bad = [&](PeerId peer) {
        const auto entry = suspects.find(peer);
        return (entry != suspects.end() && entry->second > now) || deps.connection_refused(peer);
    };
    // A replica whose index is still catching up searches slowly.
    enum class Health : std::uint8_t { kGood, kSlow, kBad };
    using Rank = std::pair<Health, std::uint64_t>;
    const auto rank = [&](PeerId peer) -> Rank {
        auto health =
            set->find(peer)->state == ReplicaState::kActive ? Health::kGood : Health::kSlow;
        if (peer != deps.self && is_bad(peer)) health = Health::kBad;
        if (affinity != 0) return {health, checksum64(std::to_string(peer.value), affinity)};
        if (peer == deps.self) return {health, 0};
        return {health, peer == set->primary ? 1 : 2};
    };
    const auto by_rank = [&](PeerId a, PeerId b) { return rank(a) < rank(b); };
    std::stable_sort(members.begin(), members.end(), by_rank);
    if (plan == ReadPlan::kResponsiveInSync)
        std::erase_if(members, [&](PeerId peer) { return peer != deps.self && is_bad(peer); });
    if (plan != ReadPlan::kStale) return members;
    std::stable_sort(others.begin(), others.end(), by_rank);
    members.insert(members.end(), others.begin(), others.end());
    return members;
}

/// Moves the primary ahead of the local replica if the local replica would have to wait for entries
/// to commit, which a primary seldom does. If it returns true, the read counts in
/// Shared::redirected_reads until it finishes. That count is capped, because under load spreading
/// the work matters more than the latency of one read.
bool redirect_to_primary(ReplicaRouter::Shared& shared, std::vector<PeerId>& plan, TimePoint now) {
    const auto& deps = shared.deps;
    const auto set = deps.set();
    if (plan.size() < 2 || plan[0] != deps.self || plan[1] != set->primary) return false;
    // The primary may rank second only because no better replica exists.
    if (set->find(plan[1])->state != ReplicaState::kActive || deps.connection_refused(plan[1]))
        return false;
    {
        const auto suspects = shared.suspects.read();
        const auto entry = suspects->find(plan[1]);
        if (entry != suspects->end() && entry->second > now) return false;
    }
    const auto local = deps.replica_on(deps.self);
    if (!local || !local->has_unapplied_entries()) return false;
    if (++shared.redirected_reads > kRedirectedReadsMax) {
        --shared.redirected_reads;
        return false;
    }
    std::swap(plan[0], plan[1]);
    return true;
}

/// Whether the replica was reached and may succeed later.
bool may_catch_up(const Error& error) { return error.code == ErrorCode::kPreconditionFailed; }

/// Whether the shard is leaving or arriving at the peer and one side has not applied that change
/// yet, or the shard's files are being swapped.
bool is_shard_moving(const Error& error) {
    return error.code == ErrorCode::kUnavailable &&
           (error.reason == ErrorReason::kShardNotOnPeer ||
            error.reason == ErrorReason::kCollectionClosing);
}

/// Adds the in-sync replicas that were skipped or did not respond because their peer is
/// unresponsive.
void record_unresponsive_peers(const ReplicaRouter::Dependencies& deps, ReadFailures& read) {
    for (const auto& replica : deps.set()->replicas) {
        if (!replica.in_sync || !is_unresponsive(deps, replica.peer)) continue;
        read.attempted.insert(replica.peer);
        read.failures[replica.peer] = "the peer is not responding";
        if (!read.last) read.last = Error{ErrorCode::kUnavailable, read.failures[replica.peer]};
    }
}

/// Builds the error that the caller sees.
Error read_error(const ReplicaRouter::Shared& shared, const ReadFailures& read) {
    const auto& last = read.last;
    if (last && !may_catch_up(*last)) {
        auto error = *last;
        error.message = fmt::format("{} of {} read operations failed:", read.failures.size(),
                                    read.attempted.size());
        for (const auto& [peer, failure] : read.failures)
            error.message += fmt::format("\n  peer {}: {}", peer.value, failure);
        return error;
    }
    const auto& deps = shared.deps;
    if (last)
        return {ErrorCode::kUnavailable,
                fmt::format("shard {}: {}", deps.shard.value, last->message)};
    return {
        ErrorCode::kInternal,
        fmt::format("The replica set for shard {} on peer {} does not have enough active replicas",
                    deps.shard.value, deps.self.value)};
}

/// Records that `peer` failed or was slow, so that it is tried last for a while.
void suspect(ReplicaRouter::Shared& shared, PeerId peer, TimePoint now) {
    (*shared.suspects.lock())[peer] = now + kSuspicionPeriod;
}

class RoutedRead : public std::enable_shared_from_this<RoutedRead> {
  public:
    RoutedRead(std::shared_ptr<ReplicaRouter::Shared> shared, collection::ReadOptions options,
               StaleReadPolicy stale, collection::SharedRequest request, Reply<ShardResponse> reply)
        : shared_(std::move(shared)),
          options_(std::move(options)),
          stale_(options_.stale_allowed ? stale : StaleReadPolicy::kNever),
          request_(std::move(request)),
          started_at_(now()),
          reply_(std::move(reply)) {}

    void start() {
        begin_round(true);
        for (std::uint32_t i = 0; i < options_.fan_out && has_more(); ++i)
            next();
    }

  private:
    struct Attempt {
        std::size_t number = 0;
        PeerId peer;
        bool stale = false;
    };
    enum class NextAction : std::uint8_t { kSend, kWait, kEnd };

    static TimePoint now() { return SystemClock::instance().now(); }

    /// Whether an in-sync replica is left to try in this round.
    bool has_more() {
        const std::lock_guard lock(mutex_);
        return reply_ && !in_stale_round_ && !plan_.empty();
    }

    /// `first` is true for the initial round, when no other thread knows this read yet.
    void begin_round(bool first = false) {
        const auto pass = shared_->enter();
        if (!pass) return finish(InFlightRequests::stopping());
        auto plan =
            plan_read(*shared_, is_partitioned() ? ReadPlan::kResponsiveInSync : ReadPlan::kInSync,
                      options_.affinity, now());
        // A partitioned peer should not wait for another peer.
        const bool redirected = first && options_.affinity == 0 && !is_partitioned() &&
                                redirect_to_primary(*shared_, plan, now());
        {
            const std::lock_guard lock(mutex_);
            redirected_ = redirected_ || redirected;
            plan_ = std::move(plan);
            retry_may_succeed_ = false;
            awaiting_degraded_primary_ = false;
        }
        next();
    }

    void next() {
        const auto pass = shared_->enter();
        if (!pass) return finish(InFlightRequests::stopping());
        for (;;) {
            Attempt attempt;
            const auto action = choose(attempt);
            if (action == NextAction::kWait) return;
            if (action == NextAction::kEnd) return finish(last_error());
            const bool has_tail = attempt.stale && stale_ == StaleReadPolicy::kWhenPartitioned &&
                                  attempt.peer == shared_->deps.self &&
                                  shared_->deps.has_uncommitted_tail();
            const auto client = has_tail ? nullptr : shared_->deps.replica_on(attempt.peer);
            if (client) return send(*client, attempt);
            const std::lock_guard lock(mutex_);
            remove_attempt(attempt.number);
            if (!has_tail) continue;
            attempts_.last =
                Error{ErrorCode::kPreconditionFailed, std::string(kUncommittedTailText)};
            attempts_.failures[attempt.peer] = attempts_.last->message;
            shared_->deps.on_commit_stalled();
            // If the replica can become degraded primary, it serves its tail in the next round.
            if (shared_->deps.why_no_degraded_primary()) continue;
            in_stale_round_ = false;
            retry_may_succeed_ = awaiting_degraded_primary_ = true;
            plan_.clear();
        }
    }

    NextAction choose(Attempt& attempt) {
        const std::lock_guard lock(mutex_);
        if (!reply_) return NextAction::kWait;
        for (;;) {
            while (!plan_.empty()) {
                attempt = {attempts_started_, plan_.front(), in_stale_round_};
                plan_.erase(plan_.begin());
                if (!in_stale_round_ && is_in_flight(attempt.peer))
                    continue;  // its response may still arrive
                ++attempts_started_;
                in_flight_attempts_.push_back(attempt);
                attempts_.attempted.insert(attempt.peer);
                return NextAction::kSend;
            }
            if (in_stale_round_ || awaiting_degraded_primary_ ||
                !(stale_ == StaleReadPolicy::kAfterFirstRound || is_partitioned()))
                break;
            in_stale_round_ = true;
            // Except for estimates, a result that lacks acknowledged writes is worse than none.
            const auto plan =
                stale_ == StaleReadPolicy::kAfterFirstRound ? ReadPlan::kStale : ReadPlan::kInSync;
            plan_ = plan_read(*shared_, plan, options_.affinity, now());
        }
        if (schedule_next_round()) return NextAction::kWait;
        if (!responses_may_arrive()) return NextAction::kEnd;
        schedule_recheck();
        return NextAction::kWait;
    }

    [[nodiscard]] bool is_partitioned() const {
        return stale_ == StaleReadPolicy::kWhenPartitioned && shared_->deps.is_partitioned();
    }
    [[nodiscard]] bool is_in_flight(PeerId peer) const {
        return std::any_of(in_flight_attempts_.begin(), in_flight_attempts_.end(),
                           [&](const Attempt& attempt) { return attempt.peer == peer; });
    }
    /// False if nothing is in flight, or if all in-sync replicas and all tried peers are
    /// unreachable.
    [[nodiscard]] bool responses_may_arrive() const {
        if (in_flight_attempts_.empty()) return false;
        const auto& deps = shared_->deps;
        return std::any_of(
                   in_flight_attempts_.begin(), in_flight_attempts_.end(),
                   [&](const Attempt& attempt) { return !is_unreachable(deps, attempt.peer); }) ||
               !all_unreachable_error(deps);
    }
    /// Checks again later, because the peers with attempts in flight may become unresponsive.
    void schedule_recheck() {
        if (std::exchange(recheck_scheduled_, true)) return;
        auto recheck = [weak = weak_from_this()] {
            const auto self = weak.lock();
            if (!self) return;
            {
                const std::lock_guard lock(self->mutex_);
                self->recheck_scheduled_ = false;
            }
            self->next();
        };
        recheck_timer_ =
            Timer::instance().after(shared_->deps.read_hedge_delay, std::move(recheck));
    }
    void remove_attempt(std::size_t number) {
        std::erase_if(in_flight_attempts_,
                      [&](const Attempt& attempt) { return attempt.number == number; });
    }

    /// Schedules another round and returns true, unless a retry is pointless. Unreachable replicas
    /// are not waited for.
    bool schedule_next_round() {
        if (waiting_) return true;
        const bool may_retry = stale_ == StaleReadPolicy::kWhenPartitioned && !in_stale_round_ &&
                               (retry_may_succeed_ || responses_may_arrive());
        if (!may_retry || options_.deadline.passed()) return false;
        if (now() - started_at_ >= shared_->deps.read_retry_timeout) return false;
        waiting_ = true;
        round_timer_ =
            Timer::instance().after(std::min(backoff_, options_.deadline.left()),
                                    [self = shared_from_this()] { self->on_backoff_elapsed(); });
        backoff_ = std::min(backoff_ * 2, shared_->deps.read_backoff_max);
        return true;
    }

    void on_backoff_elapsed() {
        const auto pass = shared_->enter();
        if (!pass) return finish(InFlightRequests::stopping());
        {
            const std::lock_guard lock(mutex_);
            if (!reply_) return;
            waiting_ = false;
            const auto posted =
                shared_->deps.retries->post([self = shared_from_this()] { self->begin_round(); });
            if (posted.ok() || responses_may_arrive()) return;
        }
        finish(last_error());
    }

    void send(collection::ShardClient& client, const Attempt& attempt) {
        auto options = options_;
        options.stale_allowed = attempt.stale;
        if (attempt.stale)
            counter("qdrantd_cluster_stale_reads_total",
                    "Shard read attempts that were allowed to return stale data.")
                .add();
        // Each attempt has its own report, so that only the winning replica's work is reported.
        if (options.report) {
            options.report =
                std::make_shared<model::StageReport>(std::string(), 0, options_.report->detailed());
        }
        arm_hedge_timer(attempt);
        auto report = options.report;
        client.read(request_, std::move(options),
                    [self = shared_from_this(), attempt,
                     report = std::move(report)](Result<ShardResponse> result) {
                        self->on_response(attempt, std::move(result), report.get());
                    });
    }

    void on_response(const Attempt& attempt, Result<ShardResponse> result,
                     const model::StageReport* report) {
        const bool rejected = options_.reservation && options_.reservation->rejected();
        // A read that the client cancelled says nothing about the health of the replica.
        if (result.ok() || rejected || options_.deadline.cancelled() ||
            !is_replica_specific(result.error()))
            return finish(std::move(result), report);
        const bool may_succeed_later =
            may_catch_up(result.error()) ||
            (is_shard_moving(result.error()) && now() - started_at_ < kShardMoveWaitMax);
        if (attempt.peer != shared_->deps.self && !may_succeed_later)
            suspect(*shared_, attempt.peer, now());
        {
            const std::lock_guard lock(mutex_);
            remove_attempt(attempt.number);
            retry_may_succeed_ = retry_may_succeed_ || may_succeed_later;
            attempts_.failures[attempt.peer] = result.error().message;
            // A last retry that ran out of time must not hide why the earlier attempts failed.
            const bool keeps_cause = result.error().code == ErrorCode::kTimeout &&
                                     options_.deadline.passed() && attempts_.last &&
                                     may_catch_up(*attempts_.last);
            if (!keeps_cause) attempts_.last = std::move(result).error();
            if (!reply_) return;
        }
        if (options_.deadline.passed()) return finish(last_error());
        next();
    }

    /// How long one attempt runs alone. Other replicas must get a chance before the deadline.
    [[nodiscard]] Duration hedge_delay() const {
        constexpr Duration kHedgeDelayMin = std::chrono::milliseconds(100);
        return std::min(shared_->deps.read_hedge_delay,
                        std::max<Duration>(kHedgeDelayMin, options_.deadline.left() / 2));
    }

    /// Starts another attempt if this one is slow: a paused or partitioned peer may never respond.
    void arm_hedge_timer(const Attempt& attempt) {
        const auto delay = options_.fan_out_delay;
        if (attempt.peer == shared_->deps.self && !delay) return;
        const auto wait = delay.value_or(hedge_delay());
        // Missing a delay that the collection or the caller chose does not show that a peer is
        // down.
        const bool marks_suspect = !delay && wait >= shared_->deps.read_hedge_delay;
        const std::lock_guard lock(mutex_);
        hedge_timer_ = Timer::instance().after(wait, [weak = weak_from_this(), attempt,
                                                      marks_suspect] {
            const auto self = weak.lock();
            const auto pass = self ? self->shared_->enter() : Gate::Pass();
            if (!pass) return;
            {
                const std::lock_guard timer_lock(self->mutex_);
                const bool in_flight = std::any_of(
                    self->in_flight_attempts_.begin(), self->in_flight_attempts_.end(),
                    [&](const Attempt& other) { return other.number == attempt.number; });
                if (!self->reply_ || !in_flight || self->attempts_started_ != attempt.number + 1)
                    return;
            }
            if (marks_suspect) suspect(*self->shared_, attempt.peer, now());
            ignore_result(self->shared_->deps.retries->post([self] { self->next(); }),
                          "the first attempt continues");
        });
    }

    Error last_error() {
        const std::lock_guard lock(mutex_);
        record_unresponsive_peers(shared_->deps, attempts_);
        auto error = read_error(*shared_, attempts_);
        // By default, the public API reports failed replicas as a service error. A caller that asks
        // for consistency or an estimate, or that hits overload, is told to retry instead.
        const bool failed =
            attempts_.last && !may_catch_up(*attempts_.last) && !error.retry_after_sec;
        if (stale_ == StaleReadPolicy::kWhenPartitioned && failed &&
            error.code == ErrorCode::kUnavailable)
            error.code = ErrorCode::kInternal;
        return error;
    }

    void finish(Result<ShardResponse> result, const model::StageReport* report = nullptr) {
        Reply<ShardResponse> reply;
        std::array<Timer::Ticket, 3> timers;
        {
            const std::lock_guard lock(mutex_);
            reply = std::exchange(reply_, {});
            if (std::exchange(redirected_, false)) --shared_->redirected_reads;
            timers = {hedge_timer_, round_timer_, recheck_timer_};
        }
        if (!reply) return;
        for (const auto& timer : timers) {
            if (timer.second != 0) Timer::instance().cancel(timer);
        }
        if (report != nullptr) {
            for (auto& shard : report->shards())
                options_.report->add(std::move(shard));
        }
        reply(std::move(result));
    }

    const std::shared_ptr<ReplicaRouter::Shared> shared_;
    const collection::ReadOptions options_;
    const StaleReadPolicy stale_;
    const collection::SharedRequest request_;
    const TimePoint started_at_;

    std::mutex mutex_;
    Reply<ShardResponse> reply_;  // empty once finished
    std::vector<PeerId> plan_;    // not yet tried in this round
    /// Set in the last round, which accepts stale results.
    bool in_stale_round_ = false;
    /// A replica was reached in this round and may succeed later.
    bool retry_may_succeed_ = false;
    /// The local replica may soon serve its tail as degraded primary.
    bool awaiting_degraded_primary_ = false;
    bool waiting_ = false;  // for the next round
    bool recheck_scheduled_ = false;
    bool redirected_ = false;  // to the primary
    std::size_t attempts_started_ = 0;
    std::vector<Attempt> in_flight_attempts_;
    ReadFailures attempts_;
    Duration backoff_ = std::chrono::milliseconds(10);
    Timer::Ticket hedge_timer_{};
    Timer::Ticket round_timer_{};
    Timer::Ticket recheck_timer_{};
};

}  // namespace

bool is_replica_specific(const Error& error) {
    return error.code == ErrorCode::kUnavailable || error.code == ErrorCode::kTimeout ||
           error.code == ErrorCode::kIo || error.code == ErrorCode::kChecksum ||
           error.code == ErrorCode::kInternal || error.code == ErrorCode::kCancelled ||
           error.code == ErrorCode::kPreconditionFailed;
}

void route_read(std::shared_ptr<ReplicaRouter::Shared> shared, collection::SharedRequest request,
                collection::ReadOptions options, Reply<ShardResponse> reply) {
    const auto pass = shared->enter();
    if (!pass) return reply(InFlightRequests::stopping());
    const bool is_estimate = std::holds_alternative<collection::InfoRequest>(*request) ||
                             std::holds_alternative<collection::SizesRequest>(*request);
    // A partitioned replica cannot prove that the others have no newer writes.
    if (!is_estimate && !options.stale_allowed && shared->deps.is_partitioned())
        return reply(Error{ErrorCode::kUnavailable, std::string(kNoQuorumForReadText)});
    reply = shared->deps.in_flight->track(std::move(reply));
    const auto stale =
        is_estimate ? StaleReadPolicy::kAfterFirstRound : StaleReadPolicy::kWhenPartitioned;
    std::make_shared<RoutedRead>(std::move(shared), std::move(options), stale, std::move(request),
                                 std::move(reply))
        ->start();
}

}  // namespace qdrantd::cluster
