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
#include <qdrantd/common/metrics.hpp>
#include <qdrantd/common/timer.hpp>

namespace qdrantd::cluster {

/// When copies are asked that cannot show that they have every acknowledged write.
enum class Stale : std::uint8_t {
    kNever,
    kCutOff,         // while this peer is cut off from the majority
    kAfterOneRound,  // for what is an estimate anyway
};

enum class ReadPlan : std::uint8_t {
    kProof,      // copies in sync
    kProofSoon,  // those of them that answered lately
    kStale,      // all copies, those in sync first
};
/// The copies to be asked, in their order: the one here first, then the primary's, then others; or
/// as `affinity` says (collection::ReadOptions).
std::vector<PeerId> plan_read(ReplicaRouter::Shared& shared, ReadPlan plan, std::uint64_t affinity,
                              TimePoint now);
/// Puts the primary in front of the copy here where that would wait for what others confirm, which
/// a primary seldom does. True: counted in Shared::passed_on until the read ends. So many at most:
/// under load it is better to spread the work than to answer early.
bool pass_on(ReplicaRouter::Shared& shared, std::vector<PeerId>& plan, TimePoint now);
inline constexpr std::uint32_t kPassedOnMax = 4;
/// Whether another copy may do better.
bool is_of_copy(const Error& error);
/// Whether the copy was reached, and may do better later.
bool may_settle(const Error& error);
/// Whether the shard left the peer, or comes to it: one of the two peers has yet to hear of it. Or
/// its files are being exchanged.
bool is_elsewhere(const Error& error);
/// Of a copy in sync on a peer that is cut off.
inline constexpr std::string_view kLacks =
    "it has logged writes that may be acknowledged, and that no majority confirms";
inline constexpr std::string_view kNoProof =
    "no majority of the cluster's peers is there to show that an answer has every write";
/// How long after its begin a read waits for that.
inline constexpr Duration kElsewhereMax = std::chrono::seconds(2);
/// `peer` did not answer well: it is asked last for a while.
void suspect(ReplicaRouter::Shared& shared, PeerId peer, TimePoint now);
/// What became of the tries of one read.
struct FailedRead {
    std::set<PeerId> asked;
    std::map<PeerId, std::string> failures;  // the last one of each copy
    std::optional<Error> last;
};
/// Adds the members that were not asked, or did not answer, because they are silent.
void note_silent(const ReplicaRouter::Parts& parts, FailedRead& read);
/// What the caller is told.
Error read_error(const ReplicaRouter::Shared& shared, const FailedRead& read);

template <typename T>
class RoutedRead : public std::enable_shared_from_this<RoutedRead<T>> {
  public:
    using Ask = std::function<void(collection::ShardClient&, collection::ReadOptions, Reply<T>)>;

    static void start(std::shared_ptr<ReplicaRouter::Shared> shared,
                      collection::ReadOptions options, Stale stale, Ask ask, Reply<T> reply) {
        const auto pass = shared->enter();
        if (!pass) return reply(OpenRequests::stopping());
        // One copy that serves alone is no proof of what others may have.
        if (stale == Stale::kCutOff && !options.stale_allowed && shared->parts.cut_off())
            return reply(Error{ErrorCode::kUnavailable, std::string(kNoProof)});
        reply = shared->parts.open->hold(std::move(reply));
        const auto read = std::make_shared<RoutedRead>(std::move(shared), options, stale,
                                                       std::move(ask), std::move(reply));
        read->begin_round(true);
        for (std::uint32_t i = 0; i < options.fan_out && read->has_more(); ++i)
            read->next();
    }

    RoutedRead(std::shared_ptr<ReplicaRouter::Shared> shared,
               const collection::ReadOptions& options, Stale stale, Ask ask, Reply<T> reply)
        : shared_(std::move(shared)),
          options_(options),
          stale_(options.stale_allowed ? stale : Stale::kNever),
          ask_(std::move(ask)),
          began_(now()),
          reply_(std::move(reply)) {}

  private:
    struct Try {
        std::size_t number = 0;
        PeerId peer;
        bool stale = false;
    };
    enum class Then : std::uint8_t { kAsk, kWait, kEnd };

    static TimePoint now() { return SystemClock::instance().now(); }

    /// A copy in sync that was not asked yet.
    bool has_more() {
        const std::lock_guard lock(mutex_);
        return reply_ && !in_stale_ && !plan_.empty();
    }

    /// `first`: nobody else knows the read yet.
    void begin_round(bool first = false) {
        const auto pass = shared_->enter();
        if (!pass) return finish(OpenRequests::stopping());
        auto plan = plan_read(*shared_, cut_off() ? ReadPlan::kProofSoon : ReadPlan::kProof,
                              options_.affinity, now());
        // One that is cut off had better not wait for another.
        const bool passed_on =
            first && options_.affinity == 0 && !cut_off() && pass_on(*shared_, plan, now());
        {
            const std::lock_guard lock(mutex_);
            passed_on_ = passed_on_ || passed_on;
            plan_ = std::move(plan);
            hope_ = false;
            comes_ = false;
        }
        next();
    }

    void next() {
        const auto pass = shared_->enter();
        if (!pass) return finish(OpenRequests::stopping());
        for (;;) {
            Try one;
            const auto then = choose(one);
            if (then == Then::kWait) return;
            if (then == Then::kEnd) return finish(last_error());
            const bool lacks = one.stale && stale_ == Stale::kCutOff &&
                               one.peer == shared_->parts.self && shared_->parts.lacks_here();
            const auto client = lacks ? nullptr : shared_->parts.copy_on(one.peer);
            if (client) return ask(*client, one);
            const std::lock_guard lock(mutex_);
            close(one.number);
            if (!lacks) continue;
            tries_.last = Error{ErrorCode::kPreconditionFailed, std::string(kLacks)};
            tries_.failures[one.peer] = tries_.last->message;
            shared_->parts.unconfirmed();
            // Where it may take them over, it shows them in the next round.
            if (shared_->parts.why_no_stand_in()) continue;
            in_stale_ = false;
            hope_ = comes_ = true;
            plan_.clear();
        }
    }

    Then choose(Try& one) {
        const std::lock_guard lock(mutex_);
        if (!reply_) return Then::kWait;
        for (;;) {
            while (!plan_.empty()) {
                one = {begun_, plan_.front(), in_stale_};
                plan_.erase(plan_.begin());
                if (!in_stale_ && asked(one.peer)) continue;  // its answer may still come
                ++begun_;
                open_.push_back(one);
                tries_.asked.insert(one.peer);
                return Then::kAsk;
            }
            if (in_stale_ || comes_ || !(stale_ == Stale::kAfterOneRound || cut_off())) break;
            in_stale_ = true;
            // An answer that lacks acknowledged writes is worse than none, but for estimates.
            const auto plan = stale_ == Stale::kAfterOneRound ? ReadPlan::kStale : ReadPlan::kProof;
            plan_ = plan_read(*shared_, plan, options_.affinity, now());
        }
        if (waits_for_a_round()) return Then::kWait;
        if (!answers_may_come()) return Then::kEnd;
        look_later();
        return Then::kWait;
    }

    [[nodiscard]] bool cut_off() const {
        return stale_ == Stale::kCutOff && shared_->parts.cut_off();
    }
    [[nodiscard]] bool asked(PeerId peer) const {
        return std::any_of(open_.begin(), open_.end(),
                           [&](const Try& one) { return one.peer == peer; });
    }
    /// Not where everybody is away, those that were asked included.
    [[nodiscard]] bool answers_may_come() const {
        if (open_.empty()) return false;
        const auto& parts = shared_->parts;
        return std::any_of(open_.begin(), open_.end(),
                           [&](const Try& one) { return !is_away(parts, one.peer); }) ||
               !all_away(parts);
    }
    /// Those that were asked may fall silent.
    void look_later() {
        if (std::exchange(looking_, true)) return;
        look_timer_ =
            Timer::instance().after(shared_->parts.read_patience, [held = this->weak_from_this()] {
                const auto self = held.lock();
                if (!self) return;
                {
                    const std::lock_guard lock(self->mutex_);
                    self->looking_ = false;
                }
                self->next();
            });
    }
    void close(std::size_t number) {
        std::erase_if(open_, [&](const Try& one) { return one.number == number; });
    }

    /// Whether there is another round, which then is on its way. Copies that cannot be reached are
    /// not waited for.
    bool waits_for_a_round() {
        if (waiting_) return true;
        const bool may = stale_ == Stale::kCutOff && !in_stale_ && (hope_ || answers_may_come());
        if (!may || options_.deadline.passed()) return false;
        if (now() - began_ >= shared_->parts.read_rounds) return false;
        waiting_ = true;
        round_timer_ =
            Timer::instance().after(std::min(pause_, options_.deadline.left()),
                                    [self = this->shared_from_this()] { self->on_pause_over(); });
        pause_ = std::min(pause_ * 2, shared_->parts.read_pause_max);
        return true;
    }

    void on_pause_over() {
        const auto pass = shared_->enter();
        if (!pass) return finish(OpenRequests::stopping());
        {
            const std::lock_guard lock(mutex_);
            if (!reply_) return;
            waiting_ = false;
            const auto posted = shared_->parts.retries->post(
                [self = this->shared_from_this()] { self->begin_round(); });
            if (posted.ok() || answers_may_come()) return;
        }
        finish(last_error());
    }

    void ask(collection::ShardClient& client, const Try& one) {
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
        watch(one);
        ask_(client, options,
             [self = this->shared_from_this(), one, report = options.report](Result<T> result) {
                 self->answered(one, std::move(result), report.get());
             });
    }

    void answered(const Try& one, Result<T> result, const model::StageReport* report) {
        const bool refused = options_.room && options_.room->refused();
        // A read that the client cancelled says nothing about the health of the replica.
        if (result.ok() || refused || options_.deadline.cancelled() || !is_of_copy(result.error()))
            return finish(std::move(result), report);
        const bool later = may_settle(result.error()) ||
                           (is_elsewhere(result.error()) && now() - began_ < kElsewhereMax);
        if (one.peer != shared_->parts.self && !later) suspect(*shared_, one.peer, now());
        {
            const std::lock_guard lock(mutex_);
            close(one.number);
            hope_ = hope_ || later;
            tries_.failures[one.peer] = result.error().message;
            tries_.last = std::move(result).error();
            if (!reply_) return;
        }
        if (options_.deadline.passed()) return finish(last_error());
        next();
    }

    /// How long one try goes on alone: others shall have their chance before the deadline.
    [[nodiscard]] Duration patience() const {
        constexpr Duration kLeast = std::chrono::milliseconds(100);
        return std::min(shared_->parts.read_patience,
                        std::max<Duration>(kLeast, options_.deadline.left() / 2));
    }

    /// A peer that is stopped or cut off may not answer for long.
    void watch(const Try& one) {
        const auto delay = options_.fan_out_delay;
        if (one.peer == shared_->parts.self && !delay) return;
        const auto wait = delay.value_or(patience());
        // To be slower than the collection or the caller asks for is no sign that a peer is gone.
        const bool tells = !delay && wait >= shared_->parts.read_patience;
        const std::lock_guard lock(mutex_);
        timer_ = Timer::instance().after(wait, [held = this->weak_from_this(), one, tells] {
            const auto self = held.lock();
            const auto pass = self ? self->shared_->enter() : Gate::Pass();
            if (!pass) return;
            {
                const std::lock_guard again(self->mutex_);
                const bool open =
                    std::any_of(self->open_.begin(), self->open_.end(),
                                [&](const Try& other) { return other.number == one.number; });
                if (!self->reply_ || !open || self->begun_ != one.number + 1) return;
            }
            if (tells) suspect(*self->shared_, one.peer, now());
            // Lost when the pool refuses: the first try goes on.
            ignore_result(self->shared_->parts.retries->post([self] { self->next(); }),
                          "the first try goes on");
        });
    }

    Error last_error() {
        const std::lock_guard lock(mutex_);
        note_silent(shared_->parts, tries_);
        auto error = read_error(*shared_, tries_);
        // By default the public API calls copies that fail a failure of the service. Who asks for
        // proof or an estimate, or comes at a busy time, is told to come later.
        const bool failed = tries_.last && !may_settle(*tries_.last) && !error.retry_after_sec;
        if (stale_ == Stale::kCutOff && failed && error.code == ErrorCode::kUnavailable)
            error.code = ErrorCode::kInternal;
        return error;
    }

    void finish(Result<T> result, const model::StageReport* report = nullptr) {
        Reply<T> reply;
        Timer::Ticket timers[3];
        {
            const std::lock_guard lock(mutex_);
            reply = std::exchange(reply_, {});
            if (std::exchange(passed_on_, false)) --shared_->passed_on;
            timers[0] = timer_;
            timers[1] = round_timer_;
            timers[2] = look_timer_;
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
    const Stale stale_;
    const Ask ask_;
    const TimePoint began_;

    std::mutex mutex_;
    Reply<T> reply_;            // empty once answered
    std::vector<PeerId> plan_;  // not yet asked in this round
    bool in_stale_ = false;     // the last round: of copies that show nothing
    bool hope_ = false;         // a copy was reached in this round, and may do better later
    bool comes_ = false;        // the copy here may soon show what it has without a majority
    bool waiting_ = false;      // for the next round
    bool looking_ = false;      // again, soon
    bool passed_on_ = false;    // to the primary
    std::size_t begun_ = 0;
    std::vector<Try> open_;
    FailedRead tries_;
    Duration pause_ = std::chrono::milliseconds(10);
    Timer::Ticket timer_{};
    Timer::Ticket round_timer_{};
    Timer::Ticket look_timer_{};
};

}  // namespace qdrantd::cluster
