// SPDX-License-Identifier: Apache-2.0
// One read on its way through the copies of a shard. Those in sync are asked for an answer that has
// every acknowledged write, round after round: during a takeover none of them can give it for a
// while. Only a peer that is cut off from the majority answers from what is there. How to use:
// RoutedRead<T>::start(). Thread safety: replies come on any thread. Ownership: kept alive by its
// tries and its timers. Errors: of the request itself at once; kUnavailable where no copy can be
// reached, or none showed in time what it has; where copies failed and no proof was asked for
// kInternal. Source: docs/replication.md.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <qdrantd/cluster/routing/replica_router.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/base/concurrency/timer.hpp>

namespace qdrantd::cluster {

/// When copies are asked that cannot show that they have every acknowledged write.
enum class StaleReadPolicy : std::uint8_t {
    kNever,
    kWhenPartitioned,         // while this peer is cut off from the majority
    kAfterFirstRound,  // for what is an estimate anyway
};

enum class ReadPlan : std::uint8_t {
    kInSync,      // copies in sync
    kResponsiveInSync,  // those of them that answered lately
    kStale,      // all copies, those in sync first
};
/// The copies to be asked, in their order: the one here first, then the primary's, then others; or
/// as `affinity` says (collection::ReadOptions).
std::vector<PeerId> plan_read(ReplicaRouter::Shared& shared, ReadPlan plan, std::uint64_t affinity,
                              TimePoint now);
/// Puts the primary in front of the copy here where that would wait for what others confirm, which
/// a primary seldom does. True: counted in Shared::redirected_reads until the read ends. So many at most:
/// under load it is better to spread the work than to answer early.
bool redirect_to_primary(ReplicaRouter::Shared& shared, std::vector<PeerId>& plan, TimePoint now);
inline constexpr std::uint32_t kRedirectedReadsMax = 4;
/// Whether another copy may do better.
bool is_replica_specific(const Error& error);
/// Whether the copy was reached, and may do better later.
bool may_catch_up(const Error& error);
/// Whether the shard left the peer, or comes to it: one of the two peers has yet to hear of it. Or
/// its files are being exchanged.
bool is_shard_moving(const Error& error);
/// Of a copy in sync on a peer that is cut off.
inline constexpr std::string_view kUncommittedTailText =
    "it has logged writes that may be acknowledged, and that no majority confirms";
inline constexpr std::string_view kNoQuorumForReadText =
    "no majority of the cluster's peers is there to show that an answer has every write";
/// How long after its begin a read waits for that.
inline constexpr Duration kShardMoveWaitMax = std::chrono::seconds(2);
/// `peer` did not answer well: it is asked last for a while.
void suspect(ReplicaRouter::Shared& shared, PeerId peer, TimePoint now);
/// What became of the tries of one read.
struct ReadFailures {
    std::set<PeerId> asked;
    std::map<PeerId, std::string> failures;  // the last one of each copy
    std::optional<Error> last;
};
/// Adds the members that were not asked, or did not answer, because they are silent.
void record_unresponsive_peers(const ReplicaRouter::Dependencies& deps, ReadFailures& read);
/// What the caller is told.
Error read_error(const ReplicaRouter::Shared& shared, const ReadFailures& read);

template <typename T>
class RoutedRead : public std::enable_shared_from_this<RoutedRead<T>> {
  public:
    using Sender = std::function<void(collection::ShardClient&, collection::ReadOptions, Reply<T>)>;

    static void start(std::shared_ptr<ReplicaRouter::Shared> shared,
                      collection::ReadOptions options, StaleReadPolicy stale, Sender ask, Reply<T> reply) {
        const auto pass = shared->enter();
        if (!pass) return reply(InFlightRequests::stopping());
        // One copy that serves alone is no proof of what others may have.
        if (stale == StaleReadPolicy::kWhenPartitioned && !options.stale_allowed && shared->deps.cut_off())
            return reply(Error{ErrorCode::kUnavailable, std::string(kNoQuorumForReadText)});
        reply = shared->deps.open->track(std::move(reply));
        const auto read = std::make_shared<RoutedRead>(std::move(shared), options, stale,
                                                       std::move(ask), std::move(reply));
        read->begin_round(true);
        for (std::uint32_t i = 0; i < options.fan_out && read->has_more(); ++i)
            read->next();
    }

    RoutedRead(std::shared_ptr<ReplicaRouter::Shared> shared,
               const collection::ReadOptions& options, StaleReadPolicy stale, Sender ask, Reply<T> reply)
        : shared_(std::move(shared)),
          options_(options),
          stale_(options.stale_allowed ? stale : StaleReadPolicy::kNever),
          sender_(std::move(ask)),
          started_at_(now()),
          reply_(std::move(reply)) {}

  private:
    struct Attempt {
        std::size_t number = 0;
        PeerId peer;
        bool stale = false;
    };
    enum class NextAction : std::uint8_t { kSend, kWait, kEnd };

    static TimePoint now() { return SystemClock::instance().now(); }

    /// A copy in sync that was not asked yet.
    bool has_more() {
        const std::lock_guard lock(mutex_);
        return reply_ && !in_stale_round_ && !plan_.empty();
    }

    /// `first`: nobody else knows the read yet.
    void begin_round(bool first = false) {
        const auto pass = shared_->enter();
        if (!pass) return finish(InFlightRequests::stopping());
        auto plan = plan_read(*shared_, cut_off() ? ReadPlan::kResponsiveInSync : ReadPlan::kInSync,
                              options_.affinity, now());
        // One that is cut off had better not wait for another.
        const bool redirected_reads =
            first && options_.affinity == 0 && !cut_off() && redirect_to_primary(*shared_, plan, now());
        {
            const std::lock_guard lock(mutex_);
            redirected_ = redirected_ || redirected_reads;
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
            Attempt one;
            const auto then = choose(one);
            if (then == NextAction::kWait) return;
            if (then == NextAction::kEnd) return finish(last_error());
            const bool lacks = one.stale && stale_ == StaleReadPolicy::kWhenPartitioned &&
                               one.peer == shared_->deps.self && shared_->deps.has_uncommitted_tail();
            const auto client = lacks ? nullptr : shared_->deps.replica_on(one.peer);
            if (client) return ask(*client, one);
            const std::lock_guard lock(mutex_);
            close(one.number);
            if (!lacks) continue;
            attempts_.last = Error{ErrorCode::kPreconditionFailed, std::string(kUncommittedTailText)};
            attempts_.failures[one.peer] = attempts_.last->message;
            shared_->deps.on_commit_stalled();
            // Where it may take them over, it shows them in the next round.
            if (shared_->deps.why_no_degraded_primary()) continue;
            in_stale_round_ = false;
            retry_may_succeed_ = awaiting_degraded_primary_ = true;
            plan_.clear();
        }
    }

    NextAction choose(Attempt& one) {
        const std::lock_guard lock(mutex_);
        if (!reply_) return NextAction::kWait;
        for (;;) {
            while (!plan_.empty()) {
                one = {attempts_started_, plan_.front(), in_stale_round_};
                plan_.erase(plan_.begin());
                if (!in_stale_round_ && asked(one.peer)) continue;  // its answer may still come
                ++attempts_started_;
                in_flight_attempts_.push_back(one);
                attempts_.asked.insert(one.peer);
                return NextAction::kSend;
            }
            if (in_stale_round_ || awaiting_degraded_primary_ || !(stale_ == StaleReadPolicy::kAfterFirstRound || cut_off())) break;
            in_stale_round_ = true;
            // An answer that lacks acknowledged writes is worse than none, but for estimates.
            const auto plan = stale_ == StaleReadPolicy::kAfterFirstRound ? ReadPlan::kStale : ReadPlan::kInSync;
            plan_ = plan_read(*shared_, plan, options_.affinity, now());
        }
        if (schedule_next_round()) return NextAction::kWait;
        if (!responses_may_arrive()) return NextAction::kEnd;
        schedule_recheck();
        return NextAction::kWait;
    }

    [[nodiscard]] bool cut_off() const {
        return stale_ == StaleReadPolicy::kWhenPartitioned && shared_->deps.cut_off();
    }
    [[nodiscard]] bool asked(PeerId peer) const {
        return std::any_of(in_flight_attempts_.begin(), in_flight_attempts_.end(),
                           [&](const Attempt& one) { return one.peer == peer; });
    }
    /// Not where everybody is away, those that were asked included.
    [[nodiscard]] bool responses_may_arrive() const {
        if (in_flight_attempts_.empty()) return false;
        const auto& deps = shared_->deps;
        return std::any_of(in_flight_attempts_.begin(), in_flight_attempts_.end(),
                           [&](const Attempt& one) { return !is_unreachable(deps, one.peer); }) ||
               !all_unreachable_error(deps);
    }
    /// Those that were asked may fall silent.
    void schedule_recheck() {
        if (std::exchange(recheck_scheduled_, true)) return;
        recheck_timer_ =
            Timer::instance().after(shared_->deps.read_hedge_delay, [held = this->weak_from_this()] {
                const auto self = held.lock();
                if (!self) return;
                {
                    const std::lock_guard lock(self->mutex_);
                    self->recheck_scheduled_ = false;
                }
                self->next();
            });
    }
    void close(std::size_t number) {
        std::erase_if(in_flight_attempts_, [&](const Attempt& one) { return one.number == number; });
    }

    /// Whether there is another round, which then is on its way. Copies that cannot be reached are
    /// not waited for.
    bool schedule_next_round() {
        if (waiting_) return true;
        const bool may = stale_ == StaleReadPolicy::kWhenPartitioned && !in_stale_round_ && (retry_may_succeed_ || responses_may_arrive());
        if (!may || options_.deadline.passed()) return false;
        if (now() - started_at_ >= shared_->deps.read_retry_timeout) return false;
        waiting_ = true;
        round_timer_ =
            Timer::instance().after(std::min(backoff_, options_.deadline.left()),
                                    [self = this->shared_from_this()] { self->on_backoff_elapsed(); });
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
            const auto posted = shared_->deps.retries->post(
                [self = this->shared_from_this()] { self->begin_round(); });
            if (posted.ok() || responses_may_arrive()) return;
        }
        finish(last_error());
    }

    void ask(collection::ShardClient& client, const Attempt& one) {
        auto options = options_;
        options.stale_allowed = one.stale;
        if (one.stale)
            counter("qdrantd_cluster_stale_reads_total",
                    "Reads of shards that were tried without a proof of the newest state.")
                .add();
        // Of several copies that are asked, the one whose answer counts tells what it did.
        if (options.report) {
            options.report =
                std::make_shared<model::StageReport>(std::string(), 0, options_.report->detailed());
        }
        arm_hedge_timer(one);
        sender_(client, options,
             [self = this->shared_from_this(), one, report = options.report](Result<T> result) {
                 self->on_response(one, std::move(result), report.get());
             });
    }

    void on_response(const Attempt& one, Result<T> result, const model::StageReport* report) {
        const bool rejected = options_.room && options_.room->rejected();
        // A read that the client cancelled says nothing about the health of the replica.
        if (result.ok() || rejected || options_.deadline.cancelled() || !is_replica_specific(result.error()))
            return finish(std::move(result), report);
        const bool later = may_catch_up(result.error()) ||
                           (is_shard_moving(result.error()) && now() - started_at_ < kShardMoveWaitMax);
        if (one.peer != shared_->deps.self && !later) suspect(*shared_, one.peer, now());
        {
            const std::lock_guard lock(mutex_);
            close(one.number);
            retry_may_succeed_ = retry_may_succeed_ || later;
            attempts_.failures[one.peer] = result.error().message;
            attempts_.last = std::move(result).error();
            if (!reply_) return;
        }
        if (options_.deadline.passed()) return finish(last_error());
        next();
    }

    /// How long one try goes on alone: others shall have their chance before the deadline.
    [[nodiscard]] Duration hedge_delay() const {
        constexpr Duration kLeast = std::chrono::milliseconds(100);
        return std::min(shared_->deps.read_hedge_delay,
                        std::max<Duration>(kLeast, options_.deadline.left() / 2));
    }

    /// A peer that is stopped or cut off may not answer for long.
    void arm_hedge_timer(const Attempt& one) {
        const auto delay = options_.fan_out_delay;
        if (one.peer == shared_->deps.self && !delay) return;
        const auto wait = delay.value_or(hedge_delay());
        // To be slower than the collection or the caller asks for is no sign that a peer is gone.
        const bool tells = !delay && wait >= shared_->deps.read_hedge_delay;
        const std::lock_guard lock(mutex_);
        timer_ = Timer::instance().after(wait, [held = this->weak_from_this(), one, tells] {
            const auto self = held.lock();
            const auto pass = self ? self->shared_->enter() : Gate::Pass();
            if (!pass) return;
            {
                const std::lock_guard again(self->mutex_);
                const bool open =
                    std::any_of(self->in_flight_attempts_.begin(), self->in_flight_attempts_.end(),
                                [&](const Attempt& other) { return other.number == one.number; });
                if (!self->reply_ || !open || self->attempts_started_ != one.number + 1) return;
            }
            if (tells) suspect(*self->shared_, one.peer, now());
            // Lost when the pool refuses: the first try goes on.
            ignore_result(self->shared_->deps.retries->post([self] { self->next(); }),
                          "the first try goes on");
        });
    }

    Error last_error() {
        const std::lock_guard lock(mutex_);
        record_unresponsive_peers(shared_->deps, attempts_);
        auto error = read_error(*shared_, attempts_);
        // By default the public API calls copies that fail a failure of the service. Who asks for
        // proof or an estimate, or comes at a busy time, is told to come later.
        const bool failed = attempts_.last && !may_catch_up(*attempts_.last) && !error.retry_after_sec;
        if (stale_ == StaleReadPolicy::kWhenPartitioned && failed && error.code == ErrorCode::kUnavailable)
            error.code = ErrorCode::kInternal;
        return error;
    }

    void finish(Result<T> result, const model::StageReport* report = nullptr) {
        Reply<T> reply;
        Timer::Ticket timers[3];
        {
            const std::lock_guard lock(mutex_);
            reply = std::exchange(reply_, {});
            if (std::exchange(redirected_, false)) --shared_->redirected_reads;
            timers[0] = timer_;
            timers[1] = round_timer_;
            timers[2] = recheck_timer_;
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
    const Sender sender_;
    const TimePoint started_at_;

    std::mutex mutex_;
    Reply<T> reply_;            // empty once answered
    std::vector<PeerId> plan_;  // not yet asked in this round
    bool in_stale_round_ = false;     // the last round: of copies that show nothing
    bool retry_may_succeed_ = false;         // a copy was reached in this round, and may do better later
    bool awaiting_degraded_primary_ = false;        // the copy here may soon show what it has without a majority
    bool waiting_ = false;      // for the next round
    bool recheck_scheduled_ = false;      // again, soon
    bool redirected_ = false;    // to the primary
    std::size_t attempts_started_ = 0;
    std::vector<Attempt> in_flight_attempts_;
    ReadFailures attempts_;
    Duration backoff_ = std::chrono::milliseconds(10);
    Timer::Ticket timer_{};
    Timer::Ticket round_timer_{};
    Timer::Ticket recheck_timer_{};
};

}  // namespace qdrantd::cluster
